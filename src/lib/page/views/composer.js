/** The form for appends, and the same append as a command for a terminal. */

/** @import { Refused } from '../data/api.js' */
/** @import { WriteConcern } from '../data/answers.d.ts' */
import { append, followAppends } from '../data/appends.js';
import { hasContact, health, isWritable, mayAppend, nodesFor, onCluster } from '../data/cluster.js';
import { placeUrl } from '../data/place.js';
import { defaultW } from '../data/setup.js';
import { copyButton } from './commands.js';
import { curlOf } from './curl.js';
import { byId, inputById, onSubmit, setData, setText } from './dom.js';
import { counted, number, shortened } from './format.js';
import { modeOf } from './mode.js';
import { followEnd } from './table.js';

/** A node takes bodies up to 16 MiB by default; a browser could not even build much longer ones. */
const SENT_LENGTH_MAX = 64 * 1024 * 1024;
/** How much of the command is shown; all of it is copied. */
const CURL_SHOWN_MAX = 400;
/** Whether Enter begins a new line, because there is no Shift+Enter for that. */
const hasNoShift = matchMedia('(pointer: coarse)');

/** The mode in which the last append was refused; its note goes when the cluster takes appends again. */
let refusedIn = '';
/** How long the log must be for the next append; null: that does not matter. @type {number | null} */
let expectedLength = null;

export function startComposer() {
  const text = inputById('text');
  onSubmit('composer', compose);
  text.addEventListener('keydown', (event) => {
    const isNewLine = event.shiftKey || event.isComposing || hasNoShift.matches;
    if (event.key !== 'Enter' || (isNewLine && !event.ctrlKey && !event.metaKey)) return;
    event.preventDefault();
    // A second Enter must not append an empty message behind the first.
    if (text.value === '') note('good', 'To append an empty message, press the button.');
    else if (!event.repeat) compose();
  });
  inputById('expected').addEventListener('change', expectLength);
  byId('append').addEventListener('click', (event) => {
    // Neither must a double click.
    if (event.detail > 1 && text.value === '') event.preventDefault();
  });
  // The note is about the last message, not about the one that is being typed.
  text.addEventListener('input', () => note('good', ''));
  byId('composer').addEventListener('input', showForm);
  byId('w').addEventListener('change', () => setData(byId('w'), 'chosen', inputById('w').value));
  byId('curl-copy').append(' ', copyButton(curlOfForm, 'the command'));
  byId('more-open').addEventListener('click', () => {
    const isOpen = byId('more').hidden;
    byId('more').hidden = !isOpen;
    byId('more-open').setAttribute('aria-expanded', String(isOpen));
  });
  onCluster(() => {
    offerWriteConcerns();
    showForm();
    // A secondary of a fixed master passes nothing on.
    inputById('append').disabled = hasContact && !mayAppend();
    if (refusedIn !== '' && refusedIn !== modeOf().mode && isWritable()) note('good', '');
    followAppends();
  });
}

/** What the form says. */
function composed() {
  return {
    text: inputById('text').value,
    count: Number(inputById('count').value),
    w: writeConcern(inputById('w').value),
    wait: inputById('wait').value,
  };
}

/** The first messages of so many with this text. @param {string} text @param {number} count */
function copiesOf(text, count) {
  const before = text === '' ? '' : `${text} `;
  return count === 1 ? [text] : Array.from({ length: count }, (_, i) => `${before}${i + 1}`);
}

/** From now on the log must be as long as it is shown, if the box is ticked. */
function expectLength() {
  expectedLength = inputById('expected').checked ? (health?.length ?? 0) : null;
  showForm();
}

/** Shows what follows from the fields: the length that is expected, and the command. */
function showForm() {
  setText(byId('curl'), shortened(curlOfForm(CURL_SHOWN_MAX), CURL_SHOWN_MAX));
  setText(byId('expected-length'), counted(expectedLength ?? health?.length ?? 0, 'message'));
}

async function compose() {
  const { text, count, w, wait } = composed();
  if (text.length * count > SENT_LENGTH_MAX) {
    note('bad', 'Nothing was appended. That is more than a node takes at once.');
    return;
  }
  const input = inputById('text');
  input.value = '';
  input.focus();
  followEnd();
  note('good', '');
  showForm();
  try {
    const what = { messages: copiesOf(text, count), w, expectedLength };
    const own = await append(what, wait === '' ? null : Number(wait));
    if (own.seq === 0) return;
    if (expectedLength !== null) expectedLength = own.seq;
    if (count > 1) note('good', `${number(count)} messages are in the log.`);
  } catch (error) {
    const { message, status } = /** @type {Refused} */ (error);
    note('bad', `Nothing was appended. ${message}`);
    if (status === 503) refusedIn = modeOf().mode;
    if (input.value === '') input.value = text;
    // The reader sees now what has come in between.
    if (status === 412) expectLength();
  } finally {
    showForm();
  }
}

/** @param {'good' | 'bad'} kind @param {string} words */
function note(kind, words) {
  refusedIn = '';
  setData(byId('composer-note'), 'kind', kind);
  setText(byId('composer-note'), words);
}

/** The command that appends what is in the form. @param {number} [lengthMax] about how long it may be */
function curlOfForm(lengthMax = Number.POSITIVE_INFINITY) {
  const { text, count, w, wait } = composed();
  const fitting = Math.max(2, Math.ceil(lengthMax / (text.length + 1)));
  const messages = copiesOf(text.slice(0, lengthMax), Math.min(count, fitting));
  return curlOf(placeUrl, messages, w, wait, expectedLength);
}

/** Offers each number of nodes once; `majority` and `all` are the names of two of them. */
function offerWriteConcerns() {
  const select = inputById('w');
  const nodes = health?.quorum.nodes ?? 1;
  // Who takes no appends does not know how many nodes there are.
  if (select.dataset.nodes === String(nodes) || (hasContact && !mayAppend())) return;
  select.dataset.nodes = String(nodes);
  const byDefault = nodesFor(writeConcern(defaultW));
  // Members come and go, and what the reader has chosen stays as far as it is possible.
  const { chosen } = select.dataset;
  const selected = chosen === undefined ? byDefault : nodesFor(writeConcern(chosen));
  const options = Array.from({ length: nodes }, (_, index) => {
    const w = index + 1;
    const [value, name] = concernOf(w, nodes);
    return new Option(`w=${w}${name}`, value, false, w === Math.min(selected, nodes));
  });
  select.replaceChildren(...options.reverse());
}

/** How so many nodes are asked for, and what they are called. @param {number} w @param {number} nodes */
function concernOf(w, nodes) {
  if (w === nodes) return ['all', nodes === 1 ? '' : ' all nodes'];
  if (w === nodesFor('majority')) return ['majority', ' a majority'];
  return [String(w), w === 1 ? ' master alone' : ''];
}

/** @param {string} text @returns {WriteConcern} */
function writeConcern(text) {
  return text === 'all' || text === 'majority' ? text : Number(text);
}
