/** A preload that lists in RECORD_FILE each file that the process imports or reads. It exits once a node listens. */
import fs from 'node:fs';
import { registerHooks, syncBuiltinESMExports } from 'node:module';
import { Server } from 'node:net';
import { fileURLToPath } from 'node:url';

const { readFileSync } = fs;
const { listen } = Server.prototype;

function record(kind, path) {
  const name = `${path}`.startsWith('file:') ? fileURLToPath(path) : path;
  fs.appendFileSync(process.env.RECORD_FILE, `${kind} ${name}\n`);
}

registerHooks({
  load(url, context, next) {
    record('import', url);
    return next(url, context);
  },
});
fs.readFileSync = (path, options) => {
  record('read', path);
  return readFileSync(path, options);
};
syncBuiltinESMExports();
Server.prototype.listen = function (...args) {
  return listen.apply(this, args).once('listening', () => process.exit());
};
