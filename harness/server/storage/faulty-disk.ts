/** Wraps a disk so that its nth call fails with a given error code. */
import type { Disk } from '../../../src/lib/server/storage/disk.ts';
import { failure } from './support.ts';

export const ERROR_CODES = ['EMFILE', 'EIO', 'EROFS', 'ENOSPC'] as const;
export type ErrorCode = (typeof ERROR_CODES)[number];

export interface Fault {
  /** The number of the call that fails, from 1. */
  readonly call: number;
  readonly code: ErrorCode;
  /** Whether later calls fail too, as far as this error affects them, until `heal`. */
  readonly isLasting: boolean;
}

const ASYNC_CALLS = new Set(['close', 'fdatasync', 'fsync', 'open', 'read', 'unlink']);

/** Whether a lasting error affects a call. */
function isAffected(code: ErrorCode, name: string, flags: unknown): boolean {
  const isOpen = name.startsWith('open');
  const needsSpace = /^(write|rename|link)/.test(name) || (isOpen && !`${flags}`.startsWith('r'));
  if (code === 'EMFILE') return isOpen;
  if (code === 'ENOSPC') return needsSpace;
  if (code === 'EIO') return true;
  return needsSpace || /^(unlink|ftruncate|f(data)?sync)/.test(name) || flags === 'r+';
}

export class FaultInjector {
  readonly #fault: Fault | null;
  #calls = 0;
  #isHealed = false;
  #isPaused = false;
  /** The name of the call that failed first; null until then. */
  failedCall: string | null = null;

  constructor(fault: Fault | null) {
    this.#fault = fault;
  }

  get calls(): number {
    return this.#calls;
  }

  get code(): ErrorCode | undefined {
    return this.#fault?.code;
  }

  /** Whether calls are failing, or one has failed since the last `heal`. */
  get isActive(): boolean {
    return this.failedCall !== null && !this.#isHealed;
  }

  /** Ends the fault, if it has begun. */
  heal(): void {
    this.#isHealed = this.failedCall !== null;
  }

  /** Runs the test's own checks, whose calls neither count nor fail. */
  without<Result>(check: () => Result): Result {
    this.#isPaused = true;
    try {
      return check();
    } finally {
      this.#isPaused = false;
    }
  }

  wrap(disk: Disk): Disk {
    const calls = Object.entries(disk as unknown as Record<string, (...all: unknown[]) => unknown>);
    const wrapped = calls.map(([name, call]) => {
      const faulty = (...args: unknown[]) => {
        const error = this.#nextError(name, args);
        if (error === null) return call(...args);
        // The OS frees a descriptor even if the close fails.
        if (name === 'closeSync') call(...args);
        if (!ASYNC_CALLS.has(name)) throw error;
        return setImmediate(args.at(-1) as (error: Error) => void, error);
      };
      return [name, faulty];
    });
    return Object.fromEntries(wrapped);
  }

  #nextError(name: string, args: readonly unknown[]): Error | null {
    if (this.#isPaused) return null;
    this.#calls += 1;
    if (this.#fault === null || this.#isHealed) return null;
    const { call, code, isLasting } = this.#fault;
    if (this.#calls === call) this.failedCall = `${name}(${args[0]})`;
    const fails =
      this.#calls === call || (this.#calls > call && isLasting && isAffected(code, name, args[1]));
    return fails ? failure(code) : null;
  }
}
