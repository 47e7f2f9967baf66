/** A modal dialog that confirms an action which cannot be undone. */

import { element } from './dom.js';

/**
 * Opens the dialog. Escape, "Cancel" and the back button close it, and the focus returns to its opener.
 * @param {string} title @param {(Node | string)[]} content @param {string} action the label of the button
 * @param {() => void} onConfirm the dialog stays open until the caller closes it
 */
export function openConfirmation(title, content, action, onConfirm) {
  const cancel = element('button', { class: 'quiet', type: 'button' }, 'Cancel');
  const submit = element('button', { class: 'danger', type: 'submit' }, action);
  const heading = element('h2', { id: 'dialog-title' }, title);
  const form = element('form', '', heading, ...content, element('p', 'operations', cancel, submit));
  const dialog = element('dialog', { class: 'card', 'aria-labelledby': heading.id }, form);
  const dismiss = () => dialog.close();
  cancel.addEventListener('click', dismiss);
  addEventListener('popstate', dismiss);
  // Only the button confirms. Enter in a field may be a repeat of the key that opened the dialog.
  form.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement) event.preventDefault();
  });
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    onConfirm();
  });
  dialog.addEventListener('close', () => {
    removeEventListener('popstate', dismiss);
    dialog.remove();
  });
  document.body.append(dialog);
  dialog.showModal();
  return { dialog, form, heading, submit };
}
