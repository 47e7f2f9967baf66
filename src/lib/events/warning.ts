/** Emits a `ReplicatedLogWarning`, as the client does. */
export function emitWarning(text: string): void {
  // Browsers have no process.
  if (typeof globalThis.process?.emitWarning !== 'function') console.warn(text);
  else process.emitWarning(text, 'ReplicatedLogWarning');
}
