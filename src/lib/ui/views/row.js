/** Renders a message as a table row, and in full in the panel. */

/** @import { NodeView } from '../data/cluster.js' */
/** @import { CachedMessage } from '../data/message-cache.js' */
import { callApi } from '../data/api.js';
import { trackedAppends } from '../data/appends.js';
import { mastersByEpoch, nodeViews, STATE_LABELS, stateAt } from '../data/cluster.js';
import { isDamaged, messageCache } from '../data/message-cache.js';
import { appendStatusText } from './appends.js';
import { copyButton } from './commands.js';
import { element, setAttributes, setData, setText } from './dom.js';
import { tagButton } from './filter-bar.js';
import { counted, formatTime, number } from './format.js';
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
  #tags = element('span', 'chips');
  #note = element('span', 'append-status');
  /** @type {CachedMessage | undefined} */
  #text;
  #term = '';
  /** Shown while the text is not loaded. */
  #placeholder = '';

  /** @param {number} seq */
  constructor(seq) {
    this.seq = seq;
    const parts = element('div', '', this.#epoch, this.button, this.#tags, this.#note);
    const message = element('td', 'message', parts);
    this.root = element('tr', '', element('td', 'seq', number(seq)), this.#time, message);
  }

  /**
   * @param {NodeView[]} nodes @param {CachedMessage | undefined} text
   * @param {string} term the search term to highlight
   */
  show(nodes, text, term) {
    const placeholder = isDamaged(this.seq) ? 'damaged on this node; waiting for repair' : '…';
    if (text !== this.#text || term !== this.#term || placeholder !== this.#placeholder) {
      [this.#text, this.#term, this.#placeholder] = [text, term, placeholder];
      setText(this.#time, text === undefined ? '' : formatTime(text.at));
      const parts =
        text === undefined ? [element('span', 'muted', placeholder)] : preview(text, term);
      this.button.replaceChildren(...parts);
      const tags = (text?.tags ?? []).map(tagButton);
      // Keyboard users reach the tags in the panel, so that the table stays one tab stop.
      for (const tag of tags) tag.tabIndex = -1;
      this.#tags.replaceChildren(...tags);
    }
    const { epoch = 0, firstSeq = 0 } = text?.epoch ?? {};
    const master = mastersByEpoch.get(epoch);
    const by = master === undefined ? '' : `: ${master}`;
    setText(this.#epoch, firstSeq === this.seq && firstSeq > 1 ? `epoch ${epoch}${by}` : '');
    const tracked = trackedAppends.find(({ seq }) => seq === this.seq);
    setText(this.#note, tracked === undefined ? '' : appendStatusText(tracked));
    setData(this.root, 'state', tracked?.state ?? '');
    const { cells } = this.root;
    while (cells.length > 3 + nodes.length) this.root.deleteCell(-1);
    for (const [i, node] of nodes.entries()) {
      if (cells.length === 3 + i)
        this.root.append(element('td', 'node', element('i', { role: 'img' })));
      const [state, label] = stateOn(node, this.seq);
      const square = cells[3 + i].children[0];
      if (square.getAttribute('title') === label) continue;
      setAttributes(square, { 'data-shown': state, title: label, 'aria-label': label });
    }
  }
}

/** The state of a message on a node, and its label. @param {NodeView} node @param {number} seq */
function stateOn({ id, progress, isUnreachable }, seq) {
  const state = stateAt(progress, seq, isUnreachable);
  return [state, `${id}: ${STATE_LABELS[state]}`];
}

/**
 * The start of a message on one line, with the search term highlighted.
 * @param {CachedMessage} text @param {string} term
 */
function preview({ text, length }, term) {
  if (text.trim() === '') {
    const placeholder =
      length === 0 ? 'empty' : `whitespace only: ${JSON.stringify(text.slice(0, 20))}`;
    return [element('span', 'muted', placeholder)];
  }
  const line = text.slice(0, PREVIEW_LENGTH).replace(/\s*\n\s*/g, ' ↵ ');
  const at = term === '' ? -1 : line.toLowerCase().indexOf(term.toLowerCase());
  const end = at + term.length;
  if (at < 0) return [line];
  return [
    element('span', 'before', line.slice(0, at)),
    element('mark', '', line.slice(at, end)),
    element('span', 'after', line.slice(end)),
  ];
}

/** Indents JSON; returns any other text unchanged. @param {string} text */
function prettyPrint(text) {
  if (!/^\s*[[{]/.test(text)) return text;
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}

/**
 * Opens the panel with the full message and its state on each node.
 * @param {number} seq @param {...Element} actions additional buttons
 */
export async function showMessage(seq, ...actions) {
  const fullText = element('bdi', '', '…');
  const tagList = element('p', 'chips');
  const about = element('p', 'muted');
  const tools = element('p', 'operations', ...actions);
  const nodeStates = element('ul', 'node-states');
  const refresh = () => {
    const labels = nodeViews().map((node) => stateOn(node, seq)[1]);
    if (nodeStates.textContent !== labels.join('')) {
      nodeStates.replaceChildren(...labels.map((text) => element('li', '', text)));
    }
  };
  const box = element('pre', { tabindex: 0 }, fullText);
  openPanel(`Message ${number(seq)}`, [box, tagList, tools, about, nodeStates], refresh);
  try {
    const { message, time, tags = [] } = await (await callApi(`/messages/${seq}`)).json();
    setText(fullText, message === '' ? '(empty)' : prettyPrint(message));
    tagList.append(...tags.map(tagButton));
    const epoch = messageCache.get(seq)?.epoch?.epoch;
    const at = time === undefined ? '' : `, ${new Date(time).toLocaleString('en-GB')}`;
    const under = epoch === undefined ? '' : `, epoch ${epoch}`;
    setText(about, `${counted(message.length, 'character')}${at}${under}`);
    tools.append(copyButton(() => message, `message ${seq}`));
  } catch (error) {
    setText(fullText, /** @type {Error} */ (error).message);
  }
}
