/** Shell commands with a copy button. */

import { isMember, startedBy } from '../data/setup.js';
import { element, setText, smallButton } from './dom.js';

/** How long a button shows the result of copying, in ms. */
const COPIED_MS = 1500;

/**
 * Creates a copy button.
 * @param {() => string} text @param {string} what names the copied text for screen readers
 */
export function copyButton(text, what) {
  const copy = async () => {
    setText(button, (await copyToClipboard(text())) ? 'Copied' : 'Copy failed');
    setTimeout(() => setText(button, 'Copy'), COPIED_MS);
  };
  const button = smallButton('Copy', copy, `Copy ${what}`);
  return button;
}

/** Renders a command with a copy button. @param {string} command */
export function copyableCommand(command) {
  const copy = copyButton(() => command, 'the command');
  return [element('span', 'command', element('code', '', command), copy)];
}

/**
 * Replaces a list of commands only if its text differs, so that a copy button keeps the focus.
 * @param {HTMLElement} list @param {HTMLElement[]} items
 */
export function showCommands(list, items) {
  const text = items.map(({ textContent }) => textContent).join();
  list.hidden = items.length === 0;
  if (list.dataset.of === text) return;
  list.dataset.of = text;
  list.replaceChildren(...items);
}

/** Returns false if the browser denies clipboard access. @param {string} text */
async function copyToClipboard(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Without HTTPS the Clipboard API is available only on localhost, so fall back to
    // `execCommand`.
    const field = element('textarea', 'hidden');
    field.value = text;
    document.body.append(field);
    const before = /** @type {HTMLElement | null} */ (document.activeElement);
    field.select();
    const isCopied = document.execCommand('copy');
    field.remove();
    before?.focus();
    return isCopied;
  }
}

/**
 * The shell command that stops or restarts a node; null if it is unknown how the nodes were
 * started.
 * @param {'stop' | 'start'} verb @param {string} id
 */
function runCommand(verb, id) {
  if (startedBy === 'make') return `make ${verb} NODE=${id}`;
  const file = isMember ? ' -f docker-compose.failover.yml' : '';
  // `start` fails for a node that has never run, as in the self-check.
  const action = verb === 'start' ? 'up -d --no-recreate' : verb;
  return startedBy === 'compose' ? `docker compose${file} ${action} ${id}` : null;
}

/**
 * Instructions to stop or start a node, to follow a colon: a copyable command, or plain text.
 * @param {'stop' | 'start'} verb @param {string} id
 * @param {boolean} [isManaged] false for a read replica, which make and Compose do not manage
 * @returns {(Node | string)[]}
 */
export function runInstructions(verb, id, isManaged = true) {
  const command = isManaged ? runCommand(verb, id) : null;
  if (command !== null) return copyableCommand(command);
  return [
    verb === 'stop'
      ? 'press Ctrl-C in its terminal, if it has its own, or stop its container.'
      : 'run its command in its terminal, or start its container.',
  ];
}
