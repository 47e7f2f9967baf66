/**
 * Non-blocking output for log lines. Neither a stalled pipe nor Ctrl-S on a terminal may block the
 * node. Node and Bun write to terminals synchronously, so this module writes to the terminal itself
 * and queues what it does not accept.
 */
import { constants, openSync, writeSync } from 'node:fs';
import { errorCode } from '../../storage/disk.ts';

/**
 * Writes a line, and calls `onWritten` once the line has left this process or has been discarded.
 */
export type WriteLine = (line: string, onWritten: () => void) => void;

/** The delay before retrying a write to a blocked terminal. */
const RETRY_MS = 20;

/** Returns a non-blocking writer for stdout. */
export function stdoutWriter(): WriteLine {
  const terminal = process.stdout.isTTY ? openTerminal() : null;
  if (terminal !== null) return terminalWriter(terminal);
  return (line, onWritten) => process.stdout.write(line, onWritten);
}

/**
 * Reopens stdout's terminal. Setting O_NONBLOCK on the inherited descriptor would also affect the
 * shell that shares it.
 */
function openTerminal(): number | null {
  for (const path of ['/proc/self/fd/1', '/dev/tty']) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
    } catch {
      // The path does not exist, or belongs to another user (after `su`, for example).
    }
  }
  return null;
}

/** Writes as much as the terminal accepts immediately, and retries the rest. */
function terminalWriter(terminal: number): WriteLine {
  const queue: { bytes: Uint8Array; readonly onWritten: () => void }[] = [];
  const flush = () => {
    for (let [first] = queue; first !== undefined; [first] = queue) {
      try {
        first.bytes = first.bytes.subarray(writeSync(terminal, first.bytes));
      } catch (error) {
        if (errorCode(error) === 'EAGAIN') {
          setTimeout(flush, RETRY_MS);
          return;
        }
        // The terminal was closed.
        first.bytes = first.bytes.subarray(first.bytes.length);
      }
      if (first.bytes.length > 0) continue;
      // Dequeue after the callback, so that a line logged by the callback is queued instead of
      // re-entering `flush`.
      first.onWritten();
      queue.shift();
    }
  };
  return (line, onWritten) => {
    queue.push({ bytes: Buffer.from(line), onWritten });
    if (queue.length === 1) flush();
  };
}
