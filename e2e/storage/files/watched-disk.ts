/** A disk that lists its calls, and fails those that a test selects. */
import { basename } from 'node:path';
import { quickDisk } from '../../../harness/server/storage/sealed-support.ts';
import { failure } from '../../../harness/server/storage/support.ts';
import type { Disk } from '../../../src/lib/server/storage/disk.ts';

export interface Call {
  readonly name: keyof Disk;
  readonly file: string;
  /** The length of a read or a write. */
  readonly bytes: number;
}

const NAMES: readonly (keyof Disk)[] = [
  'closeSync',
  'fdatasync',
  'fdatasyncSync',
  'fstatSync',
  'fsyncSync',
  'openSync',
  'read',
  'readSync',
  'renameSync',
  'unlink',
  'unlinkSync',
  'writeSync',
];

export class WatchedDisk {
  readonly disk = quickDisk();
  calls: Call[] = [];
  /** The name of each open file, by descriptor. */
  readonly openFiles = new Map<number, string>();
  /** Returns the error code for a call that must fail. */
  fail: (call: Call) => string | false = () => false;

  constructor() {
    for (const name of NAMES) {
      const real = this.disk[name] as (...args: unknown[]) => unknown;
      Object.assign(this.disk, { [name]: (...args: unknown[]) => this.#call(name, real, args) });
    }
  }

  /** Fails the call with this index among the next ones that `isCounted` selects. */
  failOnce(index: number, code: string, isCounted = (_: Call) => true): { hasFailed: boolean } {
    const outcome = { hasFailed: false };
    let left = index;
    this.fail = (call) => {
      if (!isCounted(call) || left-- !== 0) return false;
      outcome.hasFailed = true;
      return code;
    };
    return outcome;
  }

  #call(name: keyof Disk, real: (...args: unknown[]) => unknown, args: unknown[]): unknown {
    const [target, , , length] = args;
    const file = typeof target === 'number' ? this.openFiles.get(target) : basename(`${target}`);
    const call = { name, file: file ?? '', bytes: typeof length === 'number' ? length : 0 };
    this.calls.push(call);
    const code = this.fail(call);
    // Linux frees the descriptor even if the call fails.
    const result = code === false || name === 'closeSync' ? real(...args) : undefined;
    if (name === 'closeSync') this.openFiles.delete(target as number);
    if (code === false) {
      if (name === 'openSync') this.openFiles.set(result as number, call.file);
      return result;
    }
    const done = args.at(-1);
    if (typeof done !== 'function') throw failure(code);
    return setImmediate(() => done(failure(code)));
  }
}
