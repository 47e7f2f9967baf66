/**
 * Loaded into a node before its program: lets its machine fail, as files in a directory say, which is in the query of
 * this module's URL (`?state=/tmp/...`).
 *
 *   full       how many bytes are left on the disk
 *   sync       the next sync fails, once; `unwritten` says then what has not reached the disk
 *   nameless   the name server does not answer
 *
 * The rest of the query (`&8081=23001`) leads connections from one port to another. So each way from node to node can have
 * a faulty proxy of its own, though all nodes have the same list of addresses.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';

const query = new URL(import.meta.url).searchParams;
const [full, sync, unwritten, nameless] = ['full', 'sync', 'unwritten', 'nameless'].map(
  (name) => `${query.get('state')}/${name}`,
);

function systemError(code, syscall) {
  return Object.assign(new Error(`${code}: played, ${syscall}`), { code, syscall });
}

// --- a disk that is full ---

const { writeSync, unlinkSync } = fs;

/** Bytes left on the disk; null if there are enough. */
function roomLeft() {
  return fs.existsSync(full) ? Number(fs.readFileSync(full, 'utf8')) : null;
}

/** Notes how many are left now, unless the disk has been given room meanwhile: then the file is gone, and stays so. */
function leave(room) {
  try {
    const fd = fs.openSync(full, 'r+');
    writeSync(fd, String(room).padEnd(20), 0);
    fs.closeSync(fd);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
}

fs.writeSync = function writeOnDisk(fd, bytes, offset, length, position) {
  const room = fs.fstatSync(fd).isFile() ? roomLeft() : null;
  if (room === null) return writeSync(fd, bytes, offset, length, position);
  if (room === 0) throw systemError('ENOSPC', 'write');
  const written = writeSync(fd, bytes, offset, Math.min(length, room), position);
  leave(room - written);
  return written;
};

fs.unlinkSync = function unlinkOnDisk(path) {
  const room = roomLeft();
  const freed = room === null ? 0 : fs.statSync(path).size;
  unlinkSync(path);
  if (room !== null) leave(room + freed);
};

// --- a sync that fails: the system tells it once, and takes what it remembers for written ---

/** How much of each file is on the disk, by its inode; all that this process finds. */
const synced = new Map();
const { DATA_DIR = '' } = process.env;
for (const name of fs.existsSync(DATA_DIR) ? fs.readdirSync(DATA_DIR) : []) {
  const { ino, size } = fs.statSync(`${DATA_DIR}/${name}`);
  synced.set(ino, size);
}

/** Whether this is to happen now, once. */
function isAsked(path) {
  if (!fs.existsSync(path)) return false;
  try {
    unlinkSync(path);
    return true;
  } catch {
    // It was taken back at this moment.
    return false;
  }
}

/** Notes what a sync has brought to the disk, or throws for it. */
function beginSync(fd) {
  const stats = fs.fstatSync(fd);
  const { ino, size } = stats;
  if (!stats.isFile() || !isAsked(sync)) return () => synced.set(ino, size);
  const path = fs.readlinkSync(`/proc/self/fd/${fd}`);
  fs.writeFileSync(unwritten, JSON.stringify({ path, ino, size: synced.get(ino) ?? 0 }));
  throw systemError('EIO', 'fdatasync');
}

for (const name of ['fdatasync', 'fsync']) {
  const [later, now] = [fs[name], fs[`${name}Sync`]];
  fs[`${name}Sync`] = function syncNow(fd) {
    const done = beginSync(fd);
    now(fd);
    done();
  };
  fs[name] = function syncLater(fd, callback) {
    try {
      const done = beginSync(fd);
      later(fd, (error) => {
        if (!error) done();
        callback(error);
      });
    } catch (error) {
      process.nextTick(callback, error);
    }
  };
}
syncBuiltinESMExports();

// --- detours, and a name server that does not answer ---

const { connect } = Socket.prototype;

Socket.prototype.connect = function connectOnMachine(...args) {
  // `net.connect` passes its arguments as one list.
  const [options] = Array.isArray(args[0]) ? args[0] : args;
  const detour = query.get(String(options?.port));
  if (detour !== null) options.port = Number(detour);
  if (fs.existsSync(nameless)) {
    options.host = 'a-node.invalid';
    options.lookup = (_name, _options, done) => done(systemError('EAI_AGAIN', 'getaddrinfo'));
  }
  return connect.apply(this, args);
};
