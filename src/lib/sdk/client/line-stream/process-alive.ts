/**
 * Whether something keeps this process alive anyway: a worker, a tail or a listening server. Only then may an idle
 * stream stay open, because an open request delays the exit of a script.
 */
import type { CancelScope } from '../cancel-scope.ts';

/** Listing the process's resources takes time, so the result is reused for this long per resource, in ms. */
const REUSE_MS_PER_RESOURCE = 0.1;
/** The longest reuse, in ms. */
const REUSE_MS_MAX = 1000;

/** The running workers and tails of all clients. */
let longCalls = 0;
let server = { isListening: false, checkedAt: 0, reuseMs: 0 };

/** Records a call that keeps the process alive until its scope ends. */
export function noteLongCall(scope: CancelScope): void {
  longCalls += 1;
  scope.onEnd(() => {
    longCalls -= 1;
  });
}

export function isProcessKeptAlive(): boolean {
  return longCalls > 0 || isServerListening();
}

function isServerListening(): boolean {
  const now = performance.now();
  // Tests may set the clock back.
  if (Math.abs(now - server.checkedAt) < server.reuseMs) return server.isListening;
  const resources = listResources();
  const reuseMs = Math.min(REUSE_MS_PER_RESOURCE * resources.length, REUSE_MS_MAX);
  server = { isListening: resources.includes('TCPServerWrap'), checkedAt: now, reuseMs };
  return server.isListening;
}

/** The types of the resources that keep the event loop alive; none in runtimes that do not report them. */
function listResources(): readonly string[] {
  try {
    return globalThis.process?.getActiveResourcesInfo?.() ?? [];
  } catch {
    // Edge runtimes have stubs that throw.
    return [];
  }
}
