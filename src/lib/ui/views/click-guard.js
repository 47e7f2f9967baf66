/** Ignores a click that was meant for what was under the pointer a moment ago. */

/** A second click within this time, in ms, is part of a double click. Most systems use 500. */
const DOUBLE_CLICK_MS = 600;
/** A pointer that moves further than this, in px, aims at a new target. */
const DOUBLE_CLICK_DISTANCE = 16;
/** Clicking these twice is harmless, and may be intended. */
const REPEATABLE_CONTROLS = '[aria-expanded], [data-repeatable]';

/** The position at which clicks are ignored for now. @type {MouseEvent | null} */
let holdPosition = null;
/** @type {MouseEvent | null} */
let lastPointerMove = null;
/** The control at its position, which ignores clicks. @type {Element | null} */
let heldControl = null;
let holdTimer = 0;
let holdFrame = 0;

/** @param {MouseEvent | null} position */
function findGuardedControl(position) {
  const hit = position && document.elementFromPoint(position.clientX, position.clientY);
  const found = hit?.closest('button, a, label');
  return found && !found.matches(REPEATABLE_CONTROLS) ? found : null;
}

/** Marks the control that a second click would hit. It may change with each frame. */
function updateHold() {
  const control = findGuardedControl(holdPosition);
  if (control !== heldControl) {
    heldControl?.removeAttribute('aria-disabled');
    control?.setAttribute('aria-disabled', 'true');
    heldControl = control;
  }
  cancelAnimationFrame(holdFrame);
  if (holdPosition !== null) holdFrame = requestAnimationFrame(updateHold);
}

/** @param {MouseEvent | null} click null ends the hold */
function setHold(click) {
  holdPosition = click;
  clearTimeout(holdTimer);
  if (click !== null) holdTimer = window.setTimeout(() => setHold(null), DOUBLE_CLICK_MS);
  updateHold();
}

/** @param {MouseEvent} event */
function guardClick(event) {
  const target = /** @type {Element} */ (event.target);
  updateHold();
  if (heldControl?.contains(target)) {
    event.preventDefault();
    event.stopPropagation();
    return;
  }
  // A click by a key has no position, and a label passes its click on to its field.
  setHold(event.detail === 0 || target.closest('label') ? null : event);
}

/** @param {PointerEvent} event */
function guardMove(event) {
  lastPointerMove = event;
  if (holdPosition === null) return;
  const { clientX, clientY } = event;
  const distance = Math.hypot(clientX - holdPosition.clientX, clientY - holdPosition.clientY);
  if (distance > DOUBLE_CLICK_DISTANCE) setHold(null);
}

/** @param {KeyboardEvent} event */
function guardKey(event) {
  setHold(null);
  const isOnControl = event.target instanceof Element && event.target.matches('button, a');
  if (isOnControl && event.key === 'Enter' && event.repeat) event.preventDefault();
}

/** Runs a redraw. If that replaces the control under the pointer, the new one briefly ignores clicks. @param {() => void} redraw */
export function guardRedraw(redraw) {
  const before = findGuardedControl(lastPointerMove);
  redraw();
  if (before !== null && findGuardedControl(lastPointerMove) !== before) setHold(lastPointerMove);
}

/**
 * Makes a double click, a double tap or a held Enter one action. A click can change its button, or
 * move another one to its place. So the control under the pointer is briefly `aria-disabled`, and
 * ignores clicks. Typing, or moving the pointer away, ends this at once.
 */
export function guardDoubleClicks() {
  addEventListener('click', guardClick, { capture: true });
  addEventListener('pointermove', guardMove, { capture: true });
  addEventListener('keydown', guardKey, { capture: true });
  addEventListener('input', () => setHold(null), { capture: true });
}
