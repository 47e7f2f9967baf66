/**
 * Preloaded into a node to simulate OS failures. Files in a state directory control the failures;
 * its path is in the query of this module's URL (`?state=/tmp/...`).
 *
 *   full       contains the number of free bytes on the disk
 *   sync       the next sync fails, once; `unwritten` then records what did not reach the disk
 *   remembered the same record after a restart, until the node has rewritten that file
 *   nameless   DNS lookups fail
 *   clock      contains the offset of the wall clock, in ms
 *
 * The rest of the query (`&8081=23001`) redirects connections from one port to another. This gives
 * each link its own faulty proxy, although all nodes have the same list of addresses.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';

const query = new URL(import.meta.url).searchParams;
const [full, sync, unwritten, remembered, nameless, clock] = [
  'full',
  'sync',
  'unwritten',
  'remembered',
  'nameless',
  'clock',
].map((name) => `${query.get('state')}/${name}`);

function systemError(code, syscall) {
  return Object.assign(new Error(`${code}: simulated, ${syscall}`), { code, syscall });
}

// --- full disk ---

const { writeSync, unlinkSync } = fs;

/** Free bytes on the disk; null if unlimited. */
function freeBytes() {
  try {
    return fs.existsSync(full) ? Number(fs.readFileSync(full, 'utf8')) : null;
  } catch (error) {
    // The fault has ended between the two calls.
    if (error.code === 'ENOENT') return null;
    throw error;
  }
}

/** Updates the free bytes, unless the fault has ended: the deleted file must not be recreated. */
function setFreeBytes(free) {
  try {
    const fd = fs.openSync(full, 'r+');
    writeSync(fd, String(free).padEnd(20), 0);
    fs.closeSync(fd);
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
}

/** The file whose sync failed in the previous incarnation, and how much of it is on the disk. */
let damaged = fs.existsSync(remembered) ? JSON.parse(fs.readFileSync(remembered, 'utf8')) : null;
if (damaged !== null) {
  const stats = fs.statSync(damaged.path, { throwIfNoEntry: false });
  if (stats !== undefined) recordRewrite(stats, 0, 0);
}

/** A rewrite of the bytes `from..to` makes their pages dirty again, so a power loss keeps them. */
function recordRewrite({ ino, size }, from, to) {
  if (ino !== damaged?.ino || from > damaged.size) return;
  damaged.size = Math.max(damaged.size, to);
  if (damaged.size < size) return;
  consumeTrigger(remembered);
  damaged = null;
}

// The disk is copy-on-write, like btrfs and ZFS: an overwrite needs space too.
fs.writeSync = function writeOnDisk(fd, bytes, offset, length, position) {
  const stats = fs.fstatSync(fd);
  const free = stats.isFile() ? freeBytes() : null;
  if (free === 0) throw systemError('ENOSPC', 'write');
  const written = writeSync(
    fd,
    bytes,
    offset,
    free === null ? length : Math.min(length, free),
    position,
  );
  if (free !== null) setFreeBytes(free - written);
  recordRewrite(stats, position, position + written);
  return written;
};

fs.unlinkSync = function unlinkOnDisk(path) {
  const free = freeBytes();
  const freed = free === null ? 0 : fs.statSync(path).size;
  unlinkSync(path);
  if (free !== null) setFreeBytes(free + freed);
};

// --- failed sync: the OS reports the error once, then treats the dirty pages as written ---

/** The synced size of each file, by inode. Files that exist at startup count as synced. */
const synced = new Map();
/** The number of each file's newest finished sync, by inode. */
const newestSyncs = new Map();
let syncsBegun = 0;
const { DATA_DIR = '' } = process.env;
for (const name of fs.existsSync(DATA_DIR) ? fs.readdirSync(DATA_DIR) : []) {
  const { ino, size } = fs.statSync(`${DATA_DIR}/${name}`);
  synced.set(ino, size);
}

/** Deletes a one-shot trigger file; returns whether it existed. */
function consumeTrigger(path) {
  if (!fs.existsSync(path)) return false;
  try {
    unlinkSync(path);
    return true;
  } catch {
    // The test removed the trigger concurrently.
    return false;
  }
}

/** Throws if this sync must fail; otherwise returns a function that records the synced size. */
function beginSync(fd) {
  const stats = fs.fstatSync(fd);
  const { ino, size } = stats;
  syncsBegun += 1;
  const number = syncsBegun;
  const recordSize = () => {
    // A blocking sync can overtake one in the background.
    if (number < (newestSyncs.get(ino) ?? 0)) return;
    newestSyncs.set(ino, number);
    synced.set(ino, size);
  };
  if (!stats.isFile() || !fs.existsSync(sync)) return recordSize;
  const path = fs.readlinkSync(`/proc/self/fd/${fd}`);
  // A node survives a failed repair, and a failed save of its consumers' progress, so the trigger
  // stays for the next sync of its log.
  if (/\/(repair\.ndjson\.new|consumers\.json[^/]*)$/.test(path))
    throw systemError('EIO', 'fdatasync');
  if (!consumeTrigger(sync)) return recordSize;
  fs.writeFileSync(unwritten, JSON.stringify({ path, ino, size: synced.get(ino) ?? 0 }));
  throw systemError('EIO', 'fdatasync');
}

for (const name of ['fdatasync', 'fsync']) {
  const later = fs[name];
  const now = fs[`${name}Sync`];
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

// --- clock skew: log lines keep the true time, because `new Date()` does not call `Date.now` ---

const { now: readTrueTime } = Date;

Date.now = function readSkewedTime() {
  return readTrueTime() + (fs.existsSync(clock) ? Number(fs.readFileSync(clock, 'utf8')) : 0);
};

// --- port redirects and DNS failure ---

const { connect } = Socket.prototype;

Socket.prototype.connect = function connectOnMachine(...args) {
  // `net.connect` passes its arguments as one array.
  const [options] = Array.isArray(args[0]) ? args[0] : args;
  const redirect = query.get(String(options?.port));
  if (redirect !== null) options.port = Number(redirect);
  if (fs.existsSync(nameless)) {
    options.host = 'a-node.invalid';
    options.lookup = (_name, _options, done) => done(systemError('EAI_AGAIN', 'getaddrinfo'));
  }
  return connect.apply(this, args);
};
