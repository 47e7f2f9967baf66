/**
 * Preloaded into a node, so that its file system appears to have 4 MiB. The node then seals a
 * segment after 256 KiB instead of 16 MiB. Writes are not limited.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const DISK_BYTES = 4 * 1024 * 1024;
const { statfsSync } = fs;

fs.statfsSync = function statSmallDisk(path) {
  const stats = statfsSync(path);
  return { ...stats, blocks: DISK_BYTES / (stats.frsize || stats.bsize) };
};
syncBuiltinESMExports();
