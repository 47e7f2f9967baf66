/** Renders a message as a table row, and in full in the panel. */

/** @import { ShownNode } from '../data/cluster.js' */
/** @import { LoadedText } from '../data/texts.js' */
import { call } from '../data/api.js';
import { ownAppends } from '../data/appends.js';
import { mastersByEpoch, STATE_WORDS, shownNodes, stateAt } from '../data/cluster.js';
import { texts } from '../data/texts.js';
import { appendWords } from './appends.js';
import { copyButton } from './commands.js';
import { element, setAttributes, setData, setText } from './dom.js';
import { counted, number, whenOf } from './format.js';
import { openPanel } from './panel.js';

/** More characters than fit in any row. */
const PREVIEW_LENGTH = 300;

export class Row {
  root;
  seq;
  /** Opens the message. */
  button = element('button', { class: 'text', type: 'button', dir: 'auto' });
  #time = element('td', 'time');
  #epoch = element('span', 'tag');
  #note = element('span', 'append-status');
  /** @type {LoadedText | undefined} */
  #text;
  #wanted = '';

  /** @param {number} seq */
  constructor(seq) {
    this.seq = seq;
    const parts = element('div', '', this.#epoch, this.button, this.#note);
    const message = element('td', 'message', parts);
    this.root = element('tr', '', element('td', 'seq', number(seq)), this.#time, message);
  }

  /**
   * @param {ShownNode[]} nodes @param {LoadedText | undefined} text
   * @param {string} wanted the search term to highlight
   */
  show(nodes, text, wanted) {
    if (text !== this.#text || wanted !== this.#wanted || this.button.childNodes.length === 0) {
      [this.#text, this.#wanted] = [text, wanted];
      setText(this.#time, text === undefined ? '' : whenOf(text.at));
      this.button.replaceChildren(...(text === undefined ? ['…'] : preview(text, wanted)));
    }
    const { epoch = 0, firstSeq = 0 } = text?.epoch ?? {};
    const master = mastersByEpoch.get(epoch);
    const by = master === undefined ? '' : `: ${master}`;
    setText(this.#epoch, firstSeq === this.seq && firstSeq > 1 ? `epoch ${epoch}${by}` : '');
    const own = ownAppends.find(({ seq }) => seq === this.seq);
    setText(this.#note, own === undefined ? '' : appendWords(own));
    setData(this.root, 'state', own?.state ?? '');
    const { cells } = this.root;
    while (cells.length > 3 + nodes.length) this.root.deleteCell(-1);
    for (const [i, node] of nodes.entries()) {
      if (cells.length === 3 + i)
        this.root.append(element('td', 'node', element('i', { role: 'img' })));
      const [state, words] = stateOn(node, this.seq);
      const square = cells[3 + i].children[0];
      if (square.getAttribute('title') === words) continue;
      setAttributes(square, { 'data-shown': state, title: words, 'aria-label': words });
    }
  }
}

/** The state of a message on a node, and its label. @param {ShownNode} node @param {number} seq */
function stateOn({ id, ends, isSilent }, seq) {
  const state = stateAt(ends, seq, isSilent);
  return [state, `${id}: ${STATE_WORDS[state]}`];
}

/**
 * The start of a message on one line, with the search term highlighted.
 * @param {LoadedText} text @param {string} wanted
 */
function preview({ text, length }, wanted) {
  if (text.trim() === '') {
    const words = length === 0 ? 'empty' : `whitespace only: ${JSON.stringify(text.slice(0, 20))}`;
    return [element('span', 'muted', words)];
  }
  const line = text.slice(0, PREVIEW_LENGTH).replace(/\s*\n\s*/g, ' ↵ ');
  const at = wanted === '' ? -1 : line.toLowerCase().indexOf(wanted.toLowerCase());
  const end = at + wanted.length;
  if (at < 0) return [line];
  return [
    element('span', 'before', line.slice(0, at)),
    element('mark', '', line.slice(at, end)),
    element('span', 'after', line.slice(end)),
  ];
}

/** Indents JSON; returns any other text unchanged. @param {string} text */
function readable(text) {
  if (!/^\s*[[{]/.test(text)) return text;
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}

/**
 * Opens the panel with the full message and its state on each node.
 * @param {number} seq @param {...Element} more additional buttons
 */
export async function showMessage(seq, ...more) {
  const whole = element('bdi', '', '…');
  const about = element('p', 'muted');
  const tools = element('p', 'operations', ...more);
  const holders = element('ul', 'node-states');
  const refresh = () => {
    const words = shownNodes().map((node) => stateOn(node, seq)[1]);
    if (holders.textContent !== words.join('')) {
      holders.replaceChildren(...words.map((text) => element('li', '', text)));
    }
  };
  const box = element('pre', { tabindex: 0 }, whole);
  openPanel(`Message ${number(seq)}`, [box, tools, about, holders], refresh);
  try {
    const { message, time } = await (await call(`/messages/${seq}`)).json();
    setText(whole, message === '' ? '(empty)' : readable(message));
    const epoch = texts.get(seq)?.epoch?.epoch;
    const at = time === undefined ? '' : `, ${new Date(time).toLocaleString('en-GB')}`;
    const under = epoch === undefined ? '' : `, epoch ${epoch}`;
    setText(about, `${counted(message.length, 'character')}${at}${under}`);
    tools.append(copyButton(() => message, `message ${seq}`));
  } catch (error) {
    setText(whole, /** @type {Error} */ (error).message);
  }
}
