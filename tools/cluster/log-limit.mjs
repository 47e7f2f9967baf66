/**
 * Limits the size of a background node's log file; local.mjs preloads this module into the node.
 * The file is copied and then truncated. It is open in append mode, so the node continues at the
 * new end and no line is lost.
 */
import { copyFileSync, fstatSync, ftruncateSync } from 'node:fs';

const MAX_BYTES = 10 * 1024 * 1024;
const CHECK_INTERVAL_MS = 1000;
const log = `.cluster/${process.env.NODE_ID}.log`;

setInterval(() => {
  if (fstatSync(1).size <= MAX_BYTES) return;
  copyFileSync(log, `${log}.old`);
  ftruncateSync(1);
}, CHECK_INTERVAL_MS).unref();
