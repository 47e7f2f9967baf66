/** The append form and its curl equivalent. */

/** @import { ResponseError } from '../../data/api.js' */
/** @import { WriteConcern } from '../../data/responses.d.ts' */
import { NotSentError } from '../../data/api.js';
import { append, refreshAppends } from '../../data/appends.js';
import {
  health,
  isConnected,
  knownQuorum,
  mayAppend,
  nodesFor,
  onCluster,
} from '../../data/cluster.js';
import { endpointUrl } from '../../data/endpoint.js';
import { attemptWrite } from '../../data/outcome.js';
import { defaultW } from '../../data/setup.js';
import { untilLogSampled } from '../../data/streams-log.js';
import { parseTags } from '../../data/tag-filter.js';
import { copyButton } from '../commands.js';
import { formatCurl } from '../curl.js';
import { byId, inputById, onSubmit, setData, setNote, setText } from '../dom.js';
import { showWriteFailure } from '../forbidden.js';
import { counted, number, shortened } from '../format.js';
import { isAppendBlocked, startStreamsWarning } from './streams-warning.js';
import { followEnd } from './table.js';

/** Nodes accept bodies up to 16 MiB by default. A browser could not even build much larger ones. */
const SENT_LENGTH_MAX = 64 * 1024 * 1024;
/** The displayed length of the command. The full command is copied. */
const CURL_SHOWN_MAX = 400;
/** On touch devices Enter inserts a newline, because there is no Shift+Enter. */
const hasNoShift = matchMedia('(pointer: coarse)');

/** The log length required by the next append; null for any. @type {number | null} */
let expectedLength = null;

export function startComposer() {
  const text = inputById('text');
  onSubmit('composer', submitForm);
  text.addEventListener('keydown', (event) => {
    const isNewLine = event.shiftKey || event.isComposing || hasNoShift.matches;
    if (event.key !== 'Enter' || (isNewLine && !event.ctrlKey && !event.metaKey)) return;
    event.preventDefault();
    if (!event.repeat) byId('append').click();
  });
  inputById('expected').addEventListener('change', expectLength);
  byId('composer').addEventListener('input', () => {
    // The note refers to the previous values.
    showFormNote('good', '');
    showForm();
  });
  byId('w').addEventListener('change', () => setData(byId('w'), 'chosen', inputById('w').value));
  byId('curl-copy').append(' ', copyButton(curlOfForm, 'the command'));
  byId('more-open').addEventListener('click', toggleOptions);
  startStreamsWarning('composer', 'Allow appends anyway, and show their curl command', () => {
    showFormNote('good', '');
    showAppendControls();
    refreshAppends();
  });
  onCluster(() => {
    updateWriteConcernOptions();
    showForm();
    showAppendControls();
    refreshAppends();
  });
}

/** Closing the options resets them, so that no hidden option applies to an append. */
function toggleOptions() {
  const options = byId('more');
  options.hidden = !options.hidden;
  byId('more-open').setAttribute('aria-expanded', String(!options.hidden));
  if (!options.hidden) return;
  for (const select of options.querySelectorAll('select')) select.selectedIndex = 0;
  for (const box of options.querySelectorAll('input')) box.checked = false;
  expectLength();
}

function showAppendControls() {
  const isBlocked = isAppendBlocked('composer');
  // A secondary of a fixed master does not forward appends.
  inputById('append').disabled = isBlocked || (isConnected && !mayAppend());
  byId('curl-copy').hidden = isBlocked;
}

function formValues() {
  return {
    text: inputById('text').value,
    tags: parseTags(inputById('tags').value),
    count: Number(inputById('count').value),
    w: parseWriteConcern(inputById('w').value),
    wait: inputById('wait').value,
  };
}

/**
 * Builds `count` numbered copies of a message, or the plain message if `count` is 1.
 * @param {string} text @param {number} count
 */
function buildCopies(text, count) {
  const before = text === '' ? '' : `${text} `;
  return count === 1 ? [text] : Array.from({ length: count }, (_, i) => `${before}${i + 1}`);
}

/**
 * Pins the expected length to the current log length if the box is checked, and clears it
 * otherwise.
 */
function expectLength() {
  expectedLength = inputById('expected').checked ? (health?.length ?? 0) : null;
  showForm();
}

/** Updates the derived parts of the form: the expected length and the curl command. */
function showForm() {
  setText(byId('curl'), shortened(curlOfForm(CURL_SHOWN_MAX), CURL_SHOWN_MAX));
  setText(byId('expected-length'), counted(expectedLength ?? health?.length ?? 0, 'message'));
}

async function submitForm() {
  const { text, tags, count, w, wait } = formValues();
  const input = inputById('text');
  input.focus();
  if (text === '') return;
  if (text.length * count > SENT_LENGTH_MAX) {
    showFormNote('bad', 'Nothing was appended. The request is too large for a node.');
    return;
  }
  input.value = '';
  followEnd(tags);
  showFormNote('good', '');
  showForm();
  const content = { messages: buildCopies(text, count), tags, w, expectedLength };
  const outcome = await attemptWrite(async () => {
    await untilLogSampled();
    if (isAppendBlocked('composer')) throw new NotSentError(409, 'See the warning above.');
    // The user may be typing the next message by the time of a rejection.
    return append(content, wait === '' ? null : Number(wait), () => input.value === '');
  });
  // `append` throws only a rejection. The list above the form shows every other failure.
  if (outcome.status !== 'done') {
    const { message, status, logLength } = /** @type {ResponseError} */ (outcome.error);
    showWriteFailure(byId('composer-note'), `Nothing was appended. ${message}`, outcome);
    if (input.value === '') input.value = text;
    // The user now knows of the conflict, so expect the new length. `health` may still have the old one.
    if (status === 412 && expectedLength !== null) expectedLength = logLength ?? expectedLength;
  } else if (outcome.value.seq > 0) {
    if (expectedLength !== null) expectedLength = outcome.value.seq;
    if (count > 1) showFormNote('good', `Appended ${number(count)} messages.`);
  }
  showForm();
}

/** @param {'good' | 'bad'} kind @param {string} text */
function showFormNote(kind, text) {
  setNote(byId('composer-note'), text, kind);
}

/**
 * The curl command for the current form values. @param {number} [lengthMax] approximate length
 * limit
 */
function curlOfForm(lengthMax = Number.POSITIVE_INFINITY) {
  const { text, tags, count, w, wait } = formValues();
  const fitting = Math.max(2, Math.ceil(lengthMax / (text.length + 1)));
  const messages = buildCopies(text.slice(0, lengthMax), Math.min(count, fitting));
  return formatCurl(endpointUrl, messages, w, wait, expectedLength, tags);
}

/** Lists one option per node count. Two of them are sent as `majority` and `all`. */
function updateWriteConcernOptions() {
  const select = inputById('w');
  // The secondary of a fixed master does not report the cluster size.
  const nodes = knownQuorum?.nodes ?? 0;
  if (select.dataset.nodes === String(nodes)) return;
  select.dataset.nodes = String(nodes);
  if (nodes === 0) return select.replaceChildren(new Option('w unknown', defaultW));
  const byDefault = nodesFor(parseWriteConcern(defaultW));
  // Keep the user's choice across membership changes where possible.
  const { chosen } = select.dataset;
  const selected = chosen === undefined ? byDefault : nodesFor(parseWriteConcern(chosen));
  const options = Array.from({ length: nodes }, (_, index) => {
    const w = index + 1;
    const [value, name] = writeConcernOption(w, nodes);
    return new Option(`w=${w}${name}`, value, false, w === Math.min(selected, nodes));
  });
  select.replaceChildren(...options.reverse());
}

/**
 * The option value and label for a write concern of `w` nodes. @param {number} w @param {number}
 * nodes
 */
function writeConcernOption(w, nodes) {
  if (w === nodes) return ['all', nodes === 1 ? '' : ' all nodes'];
  if (w === nodesFor('majority')) return ['majority', ' majority'];
  return [String(w), w === 1 ? ' master only' : ''];
}

/** @param {string} text @returns {WriteConcern} */
function parseWriteConcern(text) {
  return text === 'all' || text === 'majority' ? text : Number(text);
}
