/**
 * Loaded into a node with `--import`. On exit it prints the longest event loop pause, both in total
 * and excluding time spent waiting for a core (from the main thread's `schedstat` on Linux).
 * On SIGUSR2 it prints the same, and begins a new period.
 */
import { existsSync, readFileSync, writeSync } from 'node:fs';

/** The sampling interval in ms. Shorter pauses are not detected. */
const SAMPLE_MS = Number(process.env.PAUSE_SAMPLE_MS ?? 5);
/** Skip startup: loading the modules is one long but harmless pause. */
const START_MS = 500;
const SCHEDSTAT = '/proc/self/schedstat';
const hasSchedstat = existsSync(SCHEDSTAT);

let last = 0;
let lastWaited = 0;
let maxMs = 0;
let ownMaxMs = 0;

/** The total time that the main thread has been runnable without a core, in ms. */
function waited(): number {
  return hasSchedstat ? Number(readFileSync(SCHEDSTAT, 'latin1').split(' ')[1]) / 1e6 : 0;
}

function sample(): void {
  const now = performance.now();
  const nowWaited = waited();
  if (last > 0) {
    const pause = now - last - SAMPLE_MS;
    maxMs = Math.max(maxMs, pause);
    ownMaxMs = Math.max(ownMaxMs, pause - (nowWaited - lastWaited));
  }
  [last, lastWaited] = [now, nowWaited];
}

function print(event: string): void {
  writeSync(1, `${JSON.stringify({ event, maxMs, ownMaxMs })}\n`);
}

setTimeout(() => setInterval(sample, SAMPLE_MS).unref(), START_MS).unref();
process.once('exit', () => print('event-loop'));
process.on('SIGUSR2', () => {
  // The signal may be handled before the timer that would detect the latest pause.
  if (last > 0) sample();
  print('event-loop-period');
  [maxMs, ownMaxMs] = [0, 0];
});
