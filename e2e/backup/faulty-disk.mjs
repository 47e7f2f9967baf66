/**
 * Preloaded into a backup. The call number `FAULT_AT` that changes a file kills the process, or fails with
 * the code `FAULT`, as all later writes then do. A killed write is torn. Without a fault, the process
 * prints the number of calls when it exits.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import '../../harness/support/disk/small-disk.mjs';

const CALLS = [
  'writeSync',
  'renameSync',
  'unlinkSync',
  'ftruncateSync',
  'fdatasyncSync',
  'fsyncSync',
];
const { FAULT = 'kill', FAULT_AT } = process.env;
const { writeSync } = fs;
let calls = 0;

for (const name of CALLS) {
  const original = fs[name];
  fs[name] = (...args) => {
    const [fd, bytes, offset, length, position] = args;
    const isWrite = name === 'writeSync';
    if (isWrite && fd <= 2) return original(...args);
    calls += 1;
    if (!(calls >= Number(FAULT_AT))) return original(...args);
    if (FAULT !== 'kill') {
      if (!isWrite) return original(...args);
      throw Object.assign(new Error(`${FAULT}: simulated`), { code: FAULT, syscall: 'write' });
    }
    if (isWrite) writeSync(fd, bytes, offset, length >> 1, position);
    return process.kill(process.pid, 'SIGKILL');
  };
}
syncBuiltinESMExports();
if (FAULT_AT === undefined) process.on('exit', () => writeSync(2, `${calls}`));
