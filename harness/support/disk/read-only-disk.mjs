/**
 * Preloaded into a node, so that its file system turns read-only once the file `read-only` exists in
 * `DATA_DIR`, as ext4 does after an error.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { writeSync } = fs;

fs.writeSync = function writeUnlessReadOnly(fd, ...rest) {
  if (fd > 2 && fs.existsSync(`${process.env.DATA_DIR}/read-only`))
    throw Object.assign(new Error('EROFS: read-only file system, write'), { code: 'EROFS' });
  return writeSync(fd, ...rest);
};
syncBuiltinESMExports();
