/**
 * Shares the event loop between readers and all other work. However many readers there are, they
 * run for about `READS_TURN_MS` when input has woken them, and for as long again from this queue,
 * in each turn of the event loop.
 */
import { READS_TURN_MS } from './limits.ts';

/** The readers that wait for a later turn, oldest first. */
const waiting: (() => void)[] = [];
/** When the readers' time ends; null until a reader runs in this turn. */
let endsAt: number | null = null;
let isScheduled = false;

/** Whether a reader may do a step of work now. Otherwise it must call `yieldToOthers` first. */
export function hasReadTime(): boolean {
  const now = performance.now();
  endsAt ??= now + READS_TURN_MS;
  schedule();
  return now < endsAt;
}

/** Resolves after pending input was handled, and after the readers that have waited longer. */
export function yieldToOthers(): Promise<void> {
  schedule();
  return new Promise((resolve) => waiting.push(resolve));
}

function schedule(): void {
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(resumeWaiting);
}

async function resumeWaiting(): Promise<void> {
  const count = waiting.length;
  let resumed = 0;
  endsAt = performance.now() + READS_TURN_MS;
  while (resumed < count && (resumed === 0 || performance.now() < endsAt)) {
    (waiting[resumed++] as () => void)();
    // Lets that reader do its step.
    await null;
  }
  waiting.splice(0, resumed);
  endsAt = null;
  isScheduled = false;
  if (waiting.length > 0) schedule();
}
