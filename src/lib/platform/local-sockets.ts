/**
 * Local sockets that are listed in a directory, whatever the length of its path. They are Unix
 * domain sockets, or on Windows named pipes.
 */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { PRIVATE_FILE_MODE } from './file-modes.ts';
import { IS_WINDOWS } from './os.ts';

/** The kernel's limit is 108 bytes on Linux and 104 elsewhere, including the terminating NUL. */
const SOCKET_PATH_BYTES_MAX = 103;

export interface SocketDirectory {
  /** The path for `listen` and `connect`. It is valid until `close`. */
  pathOf(name: string): string;
  /** Lists a listening socket in the directory, unless the OS has done so. */
  publish(name: string): void;
  /** Sockets that are listening stay open. */
  close(): void;
}

/** @param nameBytes the length of the longest name of a socket */
export function openSocketDirectory(directory: string, nameBytes: number): SocketDirectory {
  if (IS_WINDOWS) return openPipeDirectory(directory);
  const fits = (path: string) => Buffer.byteLength(path) + 1 + nameBytes <= SOCKET_PATH_BYTES_MAX;
  if (fits(directory)) return openAlias(directory, () => {});
  // Preferred to a symlink, because a container may have no writable temporary directory.
  if (fs.existsSync('/proc/self/fd')) {
    const fd = fs.openSync(directory, 'r');
    return openAlias(`/proc/self/fd/${fd}`, () => fs.closeSync(fd));
  }
  const name = `log-${randomBytes(8).toString('hex')}`;
  const link = [resolve(tmpdir(), name)].find(fits) ?? `/tmp/${name}`;
  fs.symlinkSync(resolve(directory), link);
  return openAlias(link, () => fs.unlinkSync(link));
}

function openAlias(alias: string, close: () => void): SocketDirectory {
  return { pathOf: (name) => `${alias}/${name}`, publish: () => {}, close };
}

/**
 * Pipes are not in the file system, so an empty file lists each. The pipe's name includes the
 * directory's inode, so that the file in a copy of the directory leads to no pipe.
 */
function openPipeDirectory(directory: string): SocketDirectory {
  const { ino } = fs.statSync(directory, { bigint: true });
  return {
    pathOf: (name) => `\\\\.\\pipe\\replicated-log-${ino}-${name}`,
    publish: (name) => fs.writeFileSync(resolve(directory, name), '', { mode: PRIVATE_FILE_MODE }),
    close: () => {},
  };
}
