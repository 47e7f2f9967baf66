/** Error reporting of the CLI: messages on stderr, and exit codes for scripts. */

import { ConflictError, NoAnswerError, ProblemError } from '../../client.ts';
import { BackupRejection } from '../backup/errors.ts';
import { isRetryable } from '../sdk/client/errors.ts';
import { escapeControls, printableJson } from '../server/runtime/logging/printable.ts';
import { StorageError } from '../server/storage/disk.ts';

/** Exit codes. Those from 64 to 75 follow sysexits.h, as the nodes' codes do. */
export const EXIT = {
  done: 0,
  /** A node rejected the request permanently: 4xx, or the log is full. */
  rejected: 1,
  /** The command line is invalid. */
  usage: 64,
  /** The input is not valid text, or a line is too long. */
  badInput: 65,
  /** No node responds, or none can serve the request now. */
  unavailable: 69,
  /** A bug in the CLI. */
  internalError: 70,
  /** The condition of `--unless` or `--after` is not met. */
  conflict: 73,
  /** The output cannot be written. */
  output: 74,
  /** The messages are stored, but the write concern is not met yet. */
  pending: 75,
  /** The runtime cannot send requests, or open enough files. */
  environment: 78,
  /** The command of `consume` cannot be executed, or is not found, as in a shell. */
  notExecutable: 126,
  notFound: 127,
  /** Interrupted by Ctrl-C: 128 + SIGINT. */
  interrupted: 130,
  /** The reader of stdout has exited: 128 + SIGPIPE, as a shell reports it for other programs. */
  brokenPipe: 141,
  /** 128 + SIGTERM. */
  terminated: 143,
} as const;

/** Ends the command with this message and exit code. */
export class CommandError extends Error {
  readonly exitCode: number;

  constructor(message: string, exitCode: number) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** The command line is invalid. */
export class UsageError extends CommandError {
  constructor(message: string) {
    super(message, EXIT.usage);
  }
}

/** Writes a human-readable line to stderr. */
export function note(text: string): void {
  process.stderr.write(`replicated-log: ${escapeControls(text)}\n`);
}

/** Prints the error to stderr and returns its exit code. `details` are added to the JSON form. */
export function reportError(error: unknown, isJson: boolean, details: object = {}): number {
  const { message, stack, code } = error as NodeJS.ErrnoException;
  // A StorageError keeps its own exit code, whatever its cause.
  if (code === 'EMFILE' && !(error instanceof StorageError)) {
    const advised = new CommandError(`${message}; raise ulimit -n`, EXIT.environment);
    return reportError(advised, isJson, details);
  }
  const exitCode = chooseExitCode(error);
  const text =
    exitCode === EXIT.internalError ? `internal error (this is a bug): ${stack}` : message;
  if (!isJson) note(text);
  else
    process.stderr.write(
      `${printableJson({ error: text, ...pickErrorDetails(error), ...details })}\n`,
    );
  return exitCode;
}

function pickErrorDetails(error: unknown): object {
  if (!(error instanceof ProblemError)) return {};
  const { problem, status, fields } = error;
  return { problem, status, ...fields };
}

function chooseExitCode(error: unknown): number {
  if (error instanceof CommandError || error instanceof StorageError) return error.exitCode;
  if (error instanceof NoAnswerError) return EXIT.unavailable;
  if (error instanceof ConflictError) return EXIT.conflict;
  if (error instanceof BackupRejection) return EXIT.rejected;
  if (!(error instanceof ProblemError)) return EXIT.internalError;
  return isRetryable(error) ? EXIT.unavailable : EXIT.rejected;
}
