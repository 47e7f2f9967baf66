/** Helpers for the document. Text is inserted as text, never as HTML. */

import { throttled } from '../data/pace.js';

/** @param {string} id */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`there is no #${id}`);
  return found;
}

/** @param {string} id */
export function inputById(id) {
  return /** @type {HTMLInputElement} */ (byId(id));
}

/**
 * A new element.
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {string | Record<string, string | number>} attributes a text is its class
 * @param {...(Node | string)} children
 */
export function element(name, attributes, ...children) {
  const made = document.createElement(name);
  if (typeof attributes === 'object') setAttributes(made, attributes);
  else if (attributes !== '') made.className = attributes;
  made.append(...children);
  return made;
}

/** @template {Element} Made @param {Made} node @param {Record<string, string | number>} attributes */
export function setAttributes(node, attributes) {
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, String(value));
  return node;
}

/** Handles a form in place of the browser. @param {string} id @param {() => void} act */
export function onSubmit(id, act) {
  byId(id).addEventListener('submit', (event) => {
    event.preventDefault();
    act();
  });
}

/** Sets the text if it has changed, because each change costs a layout. @param {Node} node @param {string} text */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** @param {HTMLElement} node @param {string} name @param {string} value */
export function setData(node, name, value) {
  if (node.dataset[name] !== value) node.dataset[name] = value;
}

/**
 * Lets a node have these children. Those that keep their order stay where they are, so that a selection, the focus or a hand
 * on a slider survives. @param {Element} node @param {Element[]} children
 */
export function setChildren(node, children) {
  for (const one of [...node.children]) if (!children.includes(one)) one.remove();
  for (const [index, one] of children.entries()) {
    const there = node.children[index] ?? null;
    if (there !== one) node.insertBefore(one, there);
  }
}

/** @type {string[]} */
const announcements = [];
const announceAll = throttled(300, () => {
  setText(byId('announcer'), announcements.splice(0).join(' '));
});

/** Announces the text to screen readers, together with other texts of the moment. @param {string} text */
export function announce(text) {
  announcements.push(text);
  announceAll();
}

/** A small button. @param {string} words @param {() => void} onClick @param {string} [label] its name, if the words alone say too little */
export function smallButton(words, onClick, label = '') {
  const button = element('button', { class: 'quiet small', type: 'button' }, words);
  if (label !== '') button.setAttribute('aria-label', label);
  button.addEventListener('click', onClick);
  return button;
}
