/**
 * Reports which local ports are in use, and by which process.
 *   ports.mjs 8080 8081   prints a line for each port in use, and exits with 1 if there is any
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { createServer } from 'node:net';

/** The maximum length of a command line in the report. */
const COMMAND_CHARS = 80;

/** An error message with a line for each port in use, and the fix; null if all ports are free. */
export async function describePortConflicts(ports) {
  const lines = await Promise.all(
    ports.map(async (port) =>
      (await isFree(port)) ? [] : [`port ${port} is in use by ${await describeListener(port)}`],
    ),
  );
  if (lines.flat().length === 0) return null;
  return [...lines.flat(), 'Choose other ports: make up PORT_BASE=9080'].join('\n');
}

async function isFree(port) {
  const server = createServer().listen(port, '127.0.0.1');
  const isListening = await once(server, 'listening').then(
    () => true,
    () => false,
  );
  server.close();
  return isListening;
}

/** Describes the listener on a port: its node id if `/health` reports one, and its process. */
async function describeListener(port) {
  const health = await fetch(`http://127.0.0.1:${port}/health`, {
    signal: AbortSignal.timeout(5000),
  }).then(
    (response) => response.json().catch(() => null),
    () => null,
  );
  const node = health?.nodeId === undefined ? '' : `node '${health.nodeId}' of another cluster, `;
  return node + (processAt(port) ?? `another process (see: lsof -i :${port})`);
}

/**
 * Describes the process listening on a port. Null except on Linux, for processes that this user can
 * inspect.
 */
function processAt(port) {
  const address = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  const sockets = ['/proc/net/tcp', '/proc/net/tcp6']
    .flatMap((table) => tryRead(() => readFileSync(table, 'utf8').split('\n'), []))
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '', , state]) => local.endsWith(address) && state === '0A')
    .map((fields) => `socket:[${fields[9]}]`);
  const pid = tryRead(() => readdirSync('/proc'), []).find((name) => {
    const files = tryRead(() => readdirSync(`/proc/${name}/fd`), []);
    return files.some((file) =>
      sockets.includes(tryRead(() => readlinkSync(`/proc/${name}/fd/${file}`), '')),
    );
  });
  if (pid === undefined) return null;
  const command = tryRead(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8'), '');
  const folder = tryRead(() => readlinkSync(`/proc/${pid}/cwd`), '?');
  const words = command.replace(/[\s\0]+/g, ' ').trim();
  return `process ${pid} (${words.slice(0, COMMAND_CHARS)}) in ${folder}`;
}

/** Reads from /proc, with a fallback: the process may have exited, or belong to another user. */
function tryRead(read, fallback) {
  try {
    return read();
  } catch {
    return fallback;
  }
}

if (import.meta.main) {
  const problem = await describePortConflicts(process.argv.slice(2).map(Number));
  if (problem !== null) {
    console.error(problem);
    process.exitCode = 1;
  }
}
