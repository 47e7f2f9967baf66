/** The data directory of an in-process node. Unlike a node's own storage, it never exits the process. */
import type { NodeConfig } from '../../../src/lib/server/runtime/config/config.ts';
import type { Logger } from '../../../src/lib/server/runtime/logging/logger.ts';
import { DISK, type Disk } from '../../../src/lib/server/storage/disk.ts';
import { openStorage, type Storage } from '../../../src/lib/server/storage/storage.ts';

/** Opens `DATA_DIR`; null if it is not set. A disk failure is logged as a defect, which fails the test. */
export async function openLocalStorage(
  { dataDir, fsync, membersText }: NodeConfig & { readonly membersText?: string },
  logger: Logger,
  onSynced: () => void,
): Promise<Storage | null> {
  if (dataDir === null) return null;
  let isClosed = false;
  const storage = await openStorage(dataDir, {
    fsync,
    members: membersText ?? null,
    disk: guardDisk(() => isClosed),
    onSynced,
    logEvent: (event) => logger.logEvent(event),
    onFailed: ({ stack }) => logger.error('defect', { stack }),
  });
  const close = async () => {
    await storage.close();
    isClosed = true;
  };
  return { ...storage, close };
}

/**
 * A late response from a peer can make a stopped node write, when its directory and its file
 * descriptors already belong to another node. This disk then fails every call but a close.
 */
function guardDisk(isClosed: () => boolean): Disk {
  return new Proxy({} as Disk, {
    get: (_, name: keyof Disk) => (isClosed() && !name.startsWith('close') ? failCall : DISK[name]),
  });
}

function failCall(...args: unknown[]): void {
  const error = Object.assign(new Error('the node has stopped'), { code: 'EIO', syscall: 'any' });
  const callback = args.at(-1);
  if (typeof callback !== 'function') throw error;
  process.nextTick(callback, error);
}
