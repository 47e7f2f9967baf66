/** Collects what the checks of a directory find, so that one bad file does not end the others. */
import { basename } from 'node:path';
import type { Directory } from '../directory.ts';
import { CorruptFileError, errorCode, isSystemError, StorageError } from '../disk.ts';

export interface Finding {
  /** The file's name. It has `*` for the first seq of a missing segment if that is unknown. */
  readonly file: string;
  readonly reason: string;
}

export class Findings {
  /** Corrupt, shortened and missing files. */
  readonly damaged: Finding[] = [];
  /** Files that could not be checked. */
  readonly unreadable: Finding[] = [];
  /** What a crash can leave, and a node cleans up at its start. */
  readonly notes: Finding[] = [];
  readonly #directory: Directory;

  constructor(directory: Directory) {
    this.#directory = directory;
  }

  get isClean(): boolean {
    return this.damaged.length === 0 && this.unreadable.length === 0;
  }

  addDamage(file: string, reason: string): void {
    addOnce(this.damaged, { file, reason });
  }

  addNote(file: string, reason: string): void {
    addOnce(this.notes, { file, reason });
  }

  /** Calls `read` with the open file. If that is corrupt or unreadable, records it and returns null. */
  check<Result>(file: string, read: (fd: number) => Result): Result | null {
    try {
      return this.#directory.withFile(file, read);
    } catch (error) {
      if (error instanceof CorruptFileError) this.addDamage(basename(error.path), error.problem);
      else if (isSystemError(error))
        addOnce(this.unreadable, { file, reason: `cannot be read: ${errorCode(error)}` });
      else if (error instanceof StorageError) {
        const reason = error.message.replace(`${this.#directory.pathOf(file)}: `, '');
        addOnce(this.unreadable, { file, reason });
      } else throw error;
      return null;
    }
  }
}

/** Keeps only a file's first finding, because later ones are usually its consequences. */
function addOnce(list: Finding[], finding: Finding): void {
  if (!list.some(({ file }) => file === finding.file)) list.push(finding);
}

/** No intact file has this many zeros in a row. */
const HOLE = Buffer.alloc(64);

/** Whether the bytes have a range that was never written, as a power failure can leave it. */
export function hasHole(bytes: Buffer): boolean {
  return bytes.includes(HOLE);
}
