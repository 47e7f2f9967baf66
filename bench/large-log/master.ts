/** Our side of the `large-log` scenario: a master without secondaries, and the JavaScript client. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { ReplicatedLogClient } from '../../src/client.ts';
import { FIXED_MASTER } from '../../src/lib/launcher/topology.ts';
import { newKey } from '../../src/lib/sdk/client/append/idempotency-key.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { health, newLauncher, PACKAGE, startMaster } from '../measure/cluster.ts';
import { type Environment, type MeasuredProcess, until } from '../measure/processes.ts';
import { settings } from '../settings.ts';
import { type CatchUp, type DiskLog, MESSAGE, SLOW_POLL } from './disk-log.ts';

const BULK_MESSAGES = 5000;
const NEWLINE = 0x0a;
/** Short, to measure the transfer and not the time to detect the secondary. */
const HEARTBEAT_INTERVAL_MS = 100;

/** The settings of a node with a new directory. NATS does not sync before it acknowledges either. */
export function onDisk(): Environment {
  return { DATA_DIR: temporaryDirectory(settings.diskDirectory), FSYNC: 'never' };
}

/**
 * Builds `dist/`, from which the nodes run. From the sources, a start would also measure the
 * removal of types: about 30 MiB, and CPU time that makes any log look cheap beside an empty node.
 */
export function buildPackage(): void {
  const script = join(import.meta.dirname, '../../tools/package/build.mjs');
  execFileSync(process.execPath, [script], { stdio: 'inherit' });
}

export class MasterLog implements DiskLog {
  readonly #env: Environment;
  #master: MeasuredProcess;
  #client: ReplicatedLogClient;
  #secondary: MeasuredProcess | null = null;

  static async start(env: Environment): Promise<MasterLog> {
    return new MasterLog(env, await startReady(env));
  }

  private constructor(env: Environment, master: MeasuredProcess) {
    this.#env = env;
    this.#master = master;
    this.#client = createClient(master);
  }

  get pid(): number {
    return this.#master.pid;
  }

  get port(): number {
    return this.#master.port;
  }

  async stop(): Promise<void> {
    await this.#master.stop('SIGTERM');
    await this.#secondary?.kill();
  }

  async restart(): Promise<void> {
    await this.stop();
    this.#master = await startReady(this.#env);
    this.#client = createClient(this.#master);
  }

  async append(key: string): Promise<boolean> {
    return (await this.#client.append(MESSAGE, { key, w: 1 })).isDuplicate;
  }

  async get(seq: number): Promise<string> {
    return (await this.#client.get(seq, { readConcern: 'local' })).message;
  }

  async read(count: number): Promise<void> {
    const url = `http://127.0.0.1:${this.port}/messages?limit=${count}`;
    const request = get(url, { agent: false, headers: { accept: 'application/x-ndjson' } });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    let lines = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, at + 1))
        lines += 1;
    }
    if (response.statusCode !== 200 || lines !== count) {
      throw new Error(`a read returned ${response.statusCode} with ${lines} of ${count} messages`);
    }
  }

  async prepareSecondary(): Promise<CatchUp> {
    await this.stop();
    const launcher = await newLauncher({ runtime: PACKAGE }).addAll([FIXED_MASTER, 's1']);
    this.#master = await launcher.node(FIXED_MASTER).start({ ...this.#env, HEARTBEAT_INTERVAL_MS });
    this.#client = createClient(this.#master);
    const run = async (count: number) => {
      const secondary = await launcher.node('s1').start(onDisk());
      this.#secondary = secondary;
      const isComplete = async () => (await health(secondary)).length >= count;
      await until('the secondary to catch up', isComplete, SLOW_POLL);
      return secondary.pid;
    };
    return { pids: [this.pid], run };
  }

  /** Fills the log to `length` with bulk requests: the same keys as `append`, in less time. */
  async fillTo(length: number): Promise<void> {
    let left = length - (await health(this.#master)).length;
    const send = async () => {
      while (left > 0) {
        const keys = Array.from({ length: Math.min(left, BULK_MESSAGES) }, newKey);
        left -= keys.length;
        const response = await fetch(`http://127.0.0.1:${this.port}/appends`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ messages: keys.map(() => MESSAGE), keys, w: 1 }),
        });
        const text = await response.text();
        if (!response.ok) throw new Error(text);
      }
    };
    await Promise.all([send(), send()]);
    const reached = (await health(this.#master)).length;
    if (reached < length) throw new Error(`the log has ${reached} of ${length} messages`);
  }
}

async function startReady(env: Environment): Promise<MeasuredProcess> {
  const master = await startMaster([], { runtime: PACKAGE, environment: env });
  await until('a ready master', async () => (await health(master)).status === 'ok', SLOW_POLL);
  return master;
}

function createClient({ port }: MeasuredProcess): ReplicatedLogClient {
  return new ReplicatedLogClient({ nodes: [`http://127.0.0.1:${port}`], timeoutMs: 60_000 });
}
