/** Replaces the texts of chosen messages while a backup is copied. Everything else of an entry stays. */
import type { TableSnapshot } from '../server/consumers/table/table.ts';
import { joinMessages, packMessages, sliceMessages } from '../server/core/log/messages.ts';
import type { Frame } from '../server/core/rpc.ts';
import { dropErrors } from '../server/replication/backup-rules.ts';
import type { Directory } from '../server/storage/directory.ts';
import { BackupRejection } from './errors.ts';

/** Binds a backup to its replacements. A restore does not copy this file. */
const BINDING_NAME = 'replacements.json';
const FORMAT = 'replicated-log-replacements/1';

export interface Replacements {
  /** The new text of each message, by its seq. */
  readonly edits: ReadonlyMap<number, { readonly message: string }>;
  /** Identifies their file. */
  readonly sha256: string;
  /** Rejects unless the edits fit the cluster's messages. Called before a new backup is written. */
  check(signal: AbortSignal): Promise<void>;
}

/**
 * Throws a `BackupRejection` unless a backup was made with these replacements, or both have none. Any other
 * run would keep or copy old texts, and bring back the errors of the consumers.
 */
export function assertSameReplacements(directory: Directory, given: Replacements | null): void {
  const stored = directory.readText(BINDING_NAME);
  if (stored === (given && formatBinding(given))) return;
  const { path } = directory;
  if (given === null)
    throw new BackupRejection(`${path} was made with --replace, so each run needs the same file`);
  const made = stored === null ? 'without --replace' : 'with another file for --replace';
  throw new BackupRejection(`${path} was made ${made}; back up into a new directory`);
}

/** Durably records the replacements of a backup that has no log yet. Throws a `StorageError`. */
export function bindReplacements(directory: Directory, given: Replacements | null): void {
  if (given === null) assertSameReplacements(directory, null);
  else directory.writeText(BINDING_NAME, formatBinding(given));
}

function formatBinding({ sha256 }: Replacements): string {
  return JSON.stringify({ format: FORMAT, sha256 });
}

/** The frame with the new texts, and without the errors that its consumers have for those messages. */
export function applyReplacements(frame: Frame, { edits }: Replacements): Frame {
  const { messages, from } = frame;
  const table = frame.consumers as TableSnapshot | undefined;
  if (table !== undefined) return { ...frame, consumers: dropErrors(table, edits) };
  const texts = { bytes: messages.bytes, ends: messages.ends };
  const parts = [];
  let copied = 0;
  for (const index of texts.ends.keys()) {
    const edit = edits.get(from + index);
    if (edit === undefined) continue;
    parts.push(sliceMessages(texts, copied, index), packMessages([edit.message]));
    copied = index + 1;
  }
  if (parts.length === 0) return frame;
  const { bytes, ends } = joinMessages([...parts, sliceMessages(texts, copied)]);
  return { ...frame, messages: { ...messages, bytes, ends } };
}
