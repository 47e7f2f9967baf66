/**
 * Preloaded into a node, so that it leaves files that are otherwise short-lived. The disk has no
 * space for a new `consumers.json`, and `scrub.json` keeps its first position.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const { openSync } = fs;

fs.openSync = function openUnlessFrozen(path, ...rest) {
  const isScrubbed = /\/scrub\.json$/.test(path) && fs.existsSync(path);
  if (isScrubbed || /\/consumers\.json\.\w+$/.test(path)) {
    const error = new Error('ENOSPC: no space left on device, open');
    throw Object.assign(error, { code: 'ENOSPC', syscall: 'open' });
  }
  return openSync(path, ...rest);
};
syncBuiltinESMExports();
