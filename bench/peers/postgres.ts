/** Postgres: one server with its default settings, which sync each commit. */
import { chownSync } from 'node:fs';
import { freePort } from '../../test/support/nodes/port.ts';
import { MeasuredProcess, until } from '../measure/processes.ts';
import { createPeerDirectory } from './peers.ts';

/** Postgres does not run as root, so root runs it as `nobody`. */
const IS_ROOT = process.getuid?.() === 0;
const NOBODY = 65_534;
const AS_NOBODY = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];

class PostgresProcess extends MeasuredProcess {
  constructor(command: string, args: readonly string[]) {
    super(IS_ROOT ? 'setpriv' : command, IS_ROOT ? [...AS_NOBODY, command, ...args] : args);
  }

  /** SIGKILL would leave its shared memory behind. */
  override async kill(): Promise<void> {
    await this.stop('SIGQUIT');
  }
}

/** Starts an empty server, and returns its connection string. */
export async function startPostgres(): Promise<string> {
  const directory = createPeerDirectory('disk');
  if (IS_ROOT) chownSync(directory, NOBODY, NOBODY);
  const access = ['--username=bench', '--auth=trust'];
  const init = new PostgresProcess('initdb', [directory, '--encoding=UTF8', ...access]);
  if ((await init.exited()) !== 0) throw new Error(`initdb has failed: ${init.stderr}`);
  const port = await freePort();
  const address = ['-h', '127.0.0.1', '-p', `${port}`, '--unix_socket_directories='];
  const server = new PostgresProcess('postgres', ['-D', directory, ...address]);
  await until('Postgres', async () => !server.isRunning || /ready to accept/.test(server.stderr));
  if (!server.isRunning) throw new Error(`Postgres has exited: ${server.stderr}`);
  return `postgres://bench@127.0.0.1:${port}/postgres`;
}
