/** Renders a message as a table row, and in full in the panel. */

/** @import { NodeView } from '../../data/cluster.js' */
/** @import { CachedMessage } from '../../data/message-cache.js' */
import { callApi, ResponseError } from '../../data/api.js';
import { mastersByEpoch, messageState, nodeViews, STATE_LABELS } from '../../data/cluster.js';
import { isDamaged, messageCache } from '../../data/message-cache.js';
import { sleep } from '../../data/throttle.js';
import { listFilterTags } from '../../data/writer.js';
import { copyButton } from '../commands.js';
import { showConsumerStates } from '../consumers/message-states.js';
import { element, setAttributes, setData, setText } from '../dom.js';
import { counted, formatTime, number } from '../format.js';
import { showExcerpt, showFullText } from '../message-text.js';
import { openPanel, uncoverLog } from '../panel.js';
import { rowStatus } from './appends.js';
import { createFilterButtons } from './filter-bar.js';

/** More characters than fit in any row. */
const PREVIEW_LENGTH = 300;
/** A row shows this many tags, and counts the others. */
const ROW_TAGS_MAX = 3;
/** The estimated width of a character of a tag. Measuring each row would force a layout. */
const TAG_CHARACTER_PX = 7;
/** The padding of a tag, and the gap to the next. */
const TAG_PADDING_PX = 20;
/** The pause before a failed read of rows or of a message is retried, in ms. */
export const REREAD_PAUSE_MS = 1000;

/** The seq of the message that was last opened in the panel. */
let openedSeq = 0;

export class Row {
  root;
  seq;
  /** The estimated width of the writer and the tags. */
  tagsPx = 0;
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
    const line = element('span', 'text-line', this.#epoch, this.button, this.#note);
    const message = element('td', 'message', element('div', '', line, this.#tags));
    this.root = element('tr', '', element('td', 'seq', number(seq)), this.#time, message);
  }

  /**
   * @param {NodeView[]} nodes @param {CachedMessage | undefined} text
   * @param {string} term the search term to highlight
   */
  show(nodes, text, term) {
    const placeholder = isDamaged(this.seq) ? 'damaged on this node; waiting for repair' : '…';
    if (text !== this.#text || term !== this.#term || placeholder !== this.#placeholder) {
      this.#text = text;
      this.#term = term;
      this.#placeholder = placeholder;
      setText(this.#time, text === undefined ? '' : formatTime(text.at));
      if (text === undefined) this.button.replaceChildren(element('span', 'muted', placeholder));
      else showExcerpt(this.button, text, PREVIEW_LENGTH, term);
      const tags = createFilterButtons((text?.tags ?? []).slice(0, ROW_TAGS_MAX), text?.by);
      // Keyboard users reach the tags in the panel, so that the table stays one tab stop.
      for (const tag of tags) tag.tabIndex = -1;
      this.#tags.replaceChildren(...tags);
      this.tagsPx = this.#tags.textContent.length * TAG_CHARACTER_PX + tags.length * TAG_PADDING_PX;
      const others = text?.tags.slice(ROW_TAGS_MAX) ?? [];
      if (others.length > 0)
        this.#tags.append(element('span', { title: others.join(', ') }, `+${others.length}`));
    }
    this.root.classList.toggle('opened', this.seq === openedSeq);
    const { epoch = 0, firstSeq = 0 } = text?.epoch ?? {};
    const master = mastersByEpoch.get(epoch);
    const by = master === undefined ? '' : `: ${master}`;
    setText(this.#epoch, firstSeq === this.seq && firstSeq > 1 ? `epoch ${epoch}${by}` : '');
    const [appendState, appendText] = rowStatus(this.seq);
    setText(this.#note, appendText);
    setData(this.root, 'state', appendState);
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
  const state = messageState(progress, seq, isUnreachable);
  return [state, `${id}: ${STATE_LABELS[state]}`];
}

/**
 * Opens the panel with the full message and its state on each node and in each consumer.
 * @param {number} seq @param {...Element} actions additional buttons
 */
export async function showMessage(seq, ...actions) {
  openedSeq = seq;
  const fullText = element('pre', { class: 'full-text', tabindex: 0, dir: 'auto' });
  const failure = element('p', { class: 'note', 'data-kind': 'bad' });
  fullText.append(element('span', 'muted', 'Loading…'));
  const tagList = element('p', 'chips');
  const about = element('p', 'note');
  const tools = element('p', 'operations', ...actions);
  const nodeStates = element('ul', 'node-states');
  const consumerStates = element('div', { class: 'message-states', hidden: '' });
  const refresh = () => {
    const states = nodeViews().map((node) => stateOn(node, seq));
    if (nodeStates.textContent === states.map(([, label]) => label).join('')) return;
    nodeStates.replaceChildren(
      ...states.map(([state, label]) =>
        element('li', '', element('i', { 'data-shown': state }), label),
      ),
    );
  };
  const content = [about, fullText, tools, tagList, nodeStates, consumerStates];
  openPanel(`Message ${number(seq)}`, content, refresh);
  const load = async () => {
    const { message, time, tags = [], by } = await (await callApi(`/messages/${seq}`)).json();
    tagList.append(...createFilterButtons(tags, by));
    for (const button of tagList.children) button.addEventListener('click', uncoverLog);
    showConsumerStates(consumerStates, seq, listFilterTags(tags, by));
    const epoch = messageCache.get(seq)?.epoch?.epoch;
    const at = time === undefined ? '' : ` · ${new Date(time).toLocaleString('en-GB')}`;
    const under = epoch === undefined ? '' : ` · epoch\u00a0${epoch}`;
    setText(about, `${counted(message.length, 'character')}${at}${under}`);
    const copy = copyButton(() => message, `message ${seq}`);
    tools.append(copy, ...showFullText(fullText, message));
    failure.replaceWith(fullText);
  };
  while (about.isConnected) {
    try {
      return await load();
    } catch (error) {
      // In the box, the error would look like the text of the message.
      fullText.replaceWith(failure);
      setText(failure, `Cannot load the message: ${/** @type {Error} */ (error).message}`);
      if (error instanceof ResponseError && error.problem === 'trimmed') return;
    }
    await sleep(REREAD_PAUSE_MS);
  }
}
