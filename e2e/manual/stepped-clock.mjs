/**
 * Preloaded into nodes whose retention is compressed to seconds, so that a stalled machine does not
 * cost a whole retention period. The test grants time in steps, through the file `STEP_FILE`. The
 * monotonic clock runs normally within a step, and slowly while the next step is overdue.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';

/** The clock never stops, because the test may be waiting for a node's timer. */
const OVERDUE_RATE = 0.1;

/** All processes share this clock. */
const readRealMs = () => Number(process.hrtime.bigint()) / 1e6;

function readSteppedMs({ realMs, steppedMs, lengthMs }) {
  const elapsedMs = readRealMs() - realMs;
  return steppedMs + Math.min(elapsedMs, lengthMs + (elapsedMs - lengthMs) * OVERDUE_RATE);
}

export class SteppedClock {
  #step = { realMs: readRealMs(), steppedMs: 0, lengthMs: 0 };
  #file;

  constructor(file) {
    this.#file = file;
  }

  now() {
    return readSteppedMs(this.#step);
  }

  /** Lets the clock run normally for `lengthMs` from now. */
  grant(lengthMs) {
    this.#step = { realMs: readRealMs(), steppedMs: this.now(), lengthMs };
    writeFileSync(`${this.#file}.new`, JSON.stringify(this.#step));
    renameSync(`${this.#file}.new`, this.#file);
  }
}

if (process.env.STEP_FILE !== undefined) {
  const readStep = () => JSON.parse(readFileSync(process.env.STEP_FILE, 'utf8'));
  let step = readStep();
  let nowMs = performance.now();
  const offsetMs = nowMs - readSteppedMs(step);
  setInterval(() => {
    step = readStep();
  }, 50).unref();
  performance.now = () => {
    nowMs = Math.max(nowMs, offsetMs + readSteppedMs(step));
    return nowMs;
  };
}
