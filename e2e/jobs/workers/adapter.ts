/** What the JavaScript client, the Python client and the command each provide to run `scenarios.ts`. */
import type { TestContext } from 'node:test';
import type { CommandRun } from '../../../harness/support/command.ts';

export type WorkerKind = 'typescript' | 'python' | 'command';

/**
 * The text of a message says what its handler does. A handler succeeds on any other text.
 *
 * | text | the handler |
 * |---|---|
 * | `fail` | throws an error with the message `no luck`, or exits with 3 |
 * | `fail-with-cause` | throws `no luck`, with the code `E_LUCK` and a cause with the message `bad day` |
 * | `fail-permanently` | fails permanently, with the reason `no such user` |
 * | `snooze MS` | snoozes for that many ms |
 * | `crash` | sends SIGKILL to the worker's process |
 * | `suspend` | sends SIGSTOP to the worker's process, and succeeds once that is resumed |
 * | `late-result` | waits for the file `<notes>.go`, and then returns or appends a result with the tag `result` |
 * | `exit` | calls `process.exit(3)` or `sys.exit(3)`, or exits with 127 |
 * | `hang` | never returns, and ignores its cancellation |
 * | `return-entry` | returns its argument |
 * | `return JSON` | returns that value |
 */
export type Behaviour =
  | 'succeed'
  | 'fail'
  | 'fail-with-cause'
  | 'fail-permanently'
  | `snooze ${number}`
  | 'crash'
  | 'suspend'
  | 'late-result'
  | 'exit'
  | 'hang'
  | 'return-entry'
  | `return ${string}`;

/** The options of `consume` that scenarios use. An adapter passes only those that are present. */
export interface WorkerSettings {
  readonly tags?: readonly string[];
  readonly orderBy?: string;
  readonly ackTimeoutMs?: number;
  readonly maxAttempts?: number;
  readonly delayMs?: number;
  readonly retryMs?: number;
  readonly maxPerMinute?: number;
  readonly maxPerKeyPerMinute?: number;
  readonly holdRetention?: boolean;
  readonly handlerTimeoutMs?: number;
}

export interface Adapter {
  readonly kind: WorkerKind;
  /**
   * Starts a process with one worker of the consumer `jobs`. It prints warnings to stderr, and on
   * SIGTERM stops gracefully and exits with 0. Its handler first appends the message's seq as a line to
   * the file `notes`, and then follows the `Behaviour`.
   */
  start(t: TestContext, url: string, settings: WorkerSettings, notes: string): CommandRun;
}
