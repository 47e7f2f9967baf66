/** Simulates macOS on Linux: its name, no /proc or /sys, and its shorter limit on socket paths. */
const { Server } = require('node:net');

const SOCKET_PATH_BYTES_MAX = 103;

// esbuild would look for its binary for macOS.
process.env.ESBUILD_BINARY_PATH ??= require.resolve(
  `@esbuild/${process.platform}-${process.arch}/bin/esbuild`,
);
Object.defineProperty(process, 'platform', { value: 'darwin' });

require('./hide-proc.cjs');

const { listen } = Server.prototype;
Server.prototype.listen = function (...args) {
  if (Buffer.byteLength(args[0]?.path ?? '') > SOCKET_PATH_BYTES_MAX)
    throw Object.assign(new Error('the socket path is too long'), { code: 'EINVAL' });
  return listen.apply(this, args);
};

require('./inherit.cjs')(__filename);
