/** DOM helpers. Text is always inserted as text, never as HTML. */

import { throttled } from '../data/throttle.js';

/** @param {string} id */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`element #${id} not found`);
  return found;
}

/** @param {string} id */
export function inputById(id) {
  return /** @type {HTMLInputElement} */ (byId(id));
}

/**
 * Creates an element.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {string | Record<string, string | number>} attributes a string sets the class
 * @param {...(Node | string)} children
 */
export function element(name, attributes, ...children) {
  const created = document.createElement(name);
  if (typeof attributes === 'object') setAttributes(created, attributes);
  else if (attributes !== '') created.className = attributes;
  created.append(...children);
  return created;
}

/** @template {Element} Target @param {Target} node @param {Record<string, string | number>} attributes */
export function setAttributes(node, attributes) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, String(value));
  return node;
}

/** Replaces the default submit action of a form. @param {string} id @param {() => void} handler */
export function onSubmit(id, handler) {
  byId(id).addEventListener('submit', (event) => {
    event.preventDefault();
    handler();
  });
}

/**
 * Sets the text only if it differs, because each change triggers a layout.
 * @param {Node} node @param {string} text
 */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** @param {HTMLElement} node @param {string} name @param {string} value */
export function setData(node, name, value) {
  if (node.dataset[name] !== value) node.dataset[name] = value;
}

/** @param {HTMLElement} note @param {string} text @param {string} [kind] selects the colour */
export function setNote(note, text, kind = '') {
  setData(note, 'kind', kind);
  setText(note, text);
}

/**
 * Replaces the children of a node. Children already in position are not moved, which preserves the
 * selection, the focus and slider drags.
 * @param {Element} node @param {Element[]} children
 */
export function setChildren(node, children) {
  for (const child of [...node.children]) if (!children.includes(child)) child.remove();
  for (const [index, child] of children.entries()) {
    const current = node.children[index] ?? null;
    if (current !== child) node.insertBefore(child, current);
  }
}

/** @type {string[]} */
const announcements = [];
const announceAll = throttled(300, () => {
  setText(byId('announcer'), announcements.splice(0).join(' '));
});

/** Announces the text to screen readers, batched with other recent texts. @param {string} text */
export function announce(text) {
  announcements.push(text);
  announceAll();
}

/**
 * Creates a small button.
 * @param {string} text @param {() => void} onClick
 * @param {string} [label] the accessible name, if the text alone is ambiguous
 */
export function smallButton(text, onClick, label = '') {
  const button = element('button', { class: 'quiet small', type: 'button' }, text);
  if (label !== '') button.setAttribute('aria-label', label);
  button.addEventListener('click', onClick);
  return button;
}
