/** `replicated-log demo`: runs a master and two secondaries in one terminal. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Call, Command } from '../command.ts';
import { DemoNodes } from '../demo-nodes.ts';
import { CommandError, EXIT, note, UsageError } from '../errors.ts';
import { printResult } from '../output.ts';

const PORT = 8080;
const NODES = 3;

export const demo: Command = {
  name: 'demo',
  summary: 'start a master and two secondaries in this terminal',
  operands: '',
  options: {
    port: {
      value: 'PORT',
      help: `the master's port; the secondaries use the next two; default ${PORT}`,
    },
  },
  notes: `Ctrl-C stops the nodes. Their logs are in memory; DATA_DIR=data also stores them on disk, in data/master, data/s1 and data/s2.
Other node settings apply too; see replicated-log master --help.`,

  async run(call) {
    const port = call.positiveInt('port') ?? PORT;
    await requireFreePorts(port);
    // Imported lazily, so that other commands do not load the storage.
    const { listUnusedLogs } = await import('../unused-logs.ts');
    const warnings = listUnusedLogs(process.env);
    const nodes = new DemoNodes();
    await nodes.start(port);
    const stopped = nodes.stopped();
    await Promise.race([nodes.ready().then(() => announce(call, nodes, warnings)), stopped]);
    await stopped;
    return EXIT.done;
  },
};

/** Throws if a port is in use, because the server there could be mistaken for a demo node. */
async function requireFreePorts(first: number): Promise<void> {
  if (first + NODES > 65_536) throw new UsageError(`--port must be at most ${65_536 - NODES}`);
  for (let port = first; port < first + NODES; port += 1) {
    const server = createServer().listen(port, '127.0.0.1');
    try {
      await once(server, 'listening');
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const advice = `choose other ports: replicated-log demo --port ${first + 1000}`;
      throw new CommandError(`port ${port} cannot be used (${code}); ${advice}`, EXIT.unavailable);
    }
    server.close();
    await once(server, 'close');
  }
}

async function announce(
  call: Call,
  { urls, dataDir }: DemoNodes,
  warnings: readonly string[],
): Promise<void> {
  for (const warning of warnings) note(`warning: ${warning}`);
  const storage =
    dataDir === null
      ? 'The log is in memory; DATA_DIR serves a stored log, or stores a new one.'
      : `The log is stored in the subdirectories master, s1 and s2 of ${dataDir}.`;
  const [page] = urls as [string];
  const ports = urls.map((url) => url.replace(/.*:/, ''));
  const nodes = ports[0] === String(PORT) ? '' : ` --nodes ${ports}`;
  const text = `A master and two secondaries are ready. Web UI: ${page}
${storage}
In another terminal:
  replicated-log append Hello${nodes}
  replicated-log tail${nodes}
Ctrl-C stops them.`;
  await printResult(call, { page, nodes: urls }, text);
}
