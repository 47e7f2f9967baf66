/** A real Postgres and a real PgBouncer on free loopback ports. Neither outlives this process. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from './nodes/port.ts';
import { isInstalled, PATH, ServerDirectory } from './server-directory.ts';

/** The `skip` option of a test that needs Postgres. */
export const skipWithoutPostgres =
  !(isInstalled('initdb') && isInstalled('postgres')) && 'Postgres is not installed';

/** The `skip` option of a test that needs Postgres and PgBouncer. */
export const skipWithoutPgBouncer =
  skipWithoutPostgres || (!isInstalled('pgbouncer') && 'PgBouncer is not installed');

/** Runs the cleanup: a test's context, or `{ after }` of `node:test` for a whole file. */
interface Owner {
  after(cleanup: () => Promise<void>): void;
}

/** Commits still survive `crash`, because the OS keeps running. */
const TEST_SETTINGS = { fsync: 'off' };

const REPLICA_OPTIONS = ['--write-recovery-conf', '--checkpoint=fast', '--no-sync'];

export function formatUrl(port: number): string {
  return `postgres://postgres@127.0.0.1:${port}/postgres`;
}

export class Postgres {
  readonly port: number;
  readonly #directory: ServerDirectory;
  readonly #flags: readonly string[];

  /** An empty server, or a streaming replica of `primaryUrl`, whose files are in a new directory in `parent`. */
  static async create(
    parent: string,
    settings: Readonly<Record<string, string>> = {},
    primaryUrl?: string,
  ): Promise<Postgres> {
    const postgres = new Postgres(await freePort(), new ServerDirectory(parent, 'QUIT'), settings);
    const options = ['--encoding=UTF8', '--username=postgres', '--auth=trust', '--no-sync'];
    try {
      if (primaryUrl === undefined)
        await postgres.#directory.run('initdb', ['-D', 'data', ...options]);
      else
        await postgres.#directory.run('pg_basebackup', [
          '-D',
          'data',
          '-d',
          primaryUrl,
          ...REPLICA_OPTIONS,
        ]);
      await postgres.start();
    } catch (error) {
      await postgres.remove();
      throw error;
    }
    return postgres;
  }

  private constructor(port: number, directory: ServerDirectory, settings: object) {
    this.port = port;
    this.#directory = directory;
    const all = { listen_addresses: '127.0.0.1', port, unix_socket_directories: '', ...settings };
    this.#flags = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
  }

  /** The connection string of the superuser, for the database `postgres`. */
  get url(): string {
    return formatUrl(this.port);
  }

  /** The end of the server's log since its last start. */
  get log(): string {
    return this.#directory.log;
  }

  /** Starts it after `stop` or `crash`, with the same port and data. */
  start(): Promise<void> {
    return this.#directory.start('postgres', ['-D', 'data', ...this.#flags], /ready to accept/);
  }

  /** A fast shutdown: it rolls back open transactions, and closes their connections. */
  stop(): Promise<void> {
    return this.#directory.stop('SIGINT');
  }

  /** An immediate shutdown, without a checkpoint. The next start runs crash recovery. */
  crash(): Promise<void> {
    return this.#directory.stop('SIGQUIT');
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  /** Ends the server, and deletes its data. */
  remove(): Promise<void> {
    return this.#directory.remove();
  }
}

/**
 * Starts an empty server, with `settings` as in postgresql.conf. Hooks run in the order of their
 * registration, so a pool that is ended in a later hook needs an `error` listener.
 */
export async function startPostgres(
  owner: Owner,
  settings: Readonly<Record<string, string>> = {},
): Promise<Postgres> {
  const postgres = await Postgres.create(tmpdir(), { ...TEST_SETTINGS, ...settings });
  owner.after(() => postgres.remove());
  return postgres;
}

/** Starts a replica that applies each later commit after `lag`, such as `50ms`. */
export async function startReplica(
  owner: Owner,
  primaryUrl: string,
  lag: string,
): Promise<Postgres> {
  const settings = { ...TEST_SETTINGS, recovery_min_apply_delay: lag };
  const replica = await Postgres.create(tmpdir(), settings, primaryUrl);
  owner.after(() => replica.remove());
  return replica;
}

/** Runs a client such as `pg_dump`, and returns its output. */
export async function runTool(
  program: string,
  args: readonly string[],
  input?: string,
): Promise<string> {
  const running = promisify(execFile)(program, args, { env: { PATH } });
  running.child.stdin?.end(input);
  return (await running).stdout;
}

/** Starts PgBouncer in transaction pooling, with `settings` as in pgbouncer.ini. */
export async function startPgBouncer(
  owner: Owner,
  postgres: Postgres,
  settings: Readonly<Record<string, string>> = {},
): Promise<{ readonly url: string }> {
  const port = await freePort();
  const directory = new ServerDirectory(tmpdir(), 'KILL');
  owner.after(() => directory.remove());
  const all = {
    listen_addr: '127.0.0.1',
    listen_port: port,
    unix_socket_dir: '',
    auth_type: 'any',
    pool_mode: 'transaction',
    // Code that relies on a session must not pass because it happens to get the same one again.
    server_round_robin: 1,
    server_reset_query_always: 1,
    // The default delays reconnecting to a restarted Postgres by 15 s.
    server_login_retry: 1,
    ...settings,
  };
  const lines = [
    '[databases]',
    `* = host=127.0.0.1 port=${postgres.port} user=postgres`,
    '[pgbouncer]',
    ...Object.entries(all).map(([name, value]) => `${name} = ${value}`),
  ];
  writeFileSync(join(directory.path, 'pgbouncer.ini'), `${lines.join('\n')}\n`);
  await directory.start('pgbouncer', ['pgbouncer.ini'], /process up/);
  return { url: formatUrl(port) };
}
