/** A master without secondaries, and the HTTP requests that the scenarios send to it. */
import { Agent, request } from 'node:http';
import { MESSAGE, SLOW_POLL } from '../large-log/disk-log.ts';
import { health, startMaster } from '../measure/cluster.ts';
import {
  type Environment,
  type MeasuredProcess,
  spawnScript,
  until,
} from '../measure/processes.ts';

const BATCH = 1000;

type TagsOf = (seq: number) => readonly string[];

export class Master {
  readonly process: MeasuredProcess;
  readonly #agent = new Agent({ keepAlive: true });
  #filled = 0;

  static async start(
    env: Environment = {},
    script: string | readonly string[] = 'src/master.ts',
  ): Promise<Master> {
    const started = await startMaster([], {
      runtime: { spawn: (_, environment) => spawnScript(script, environment) },
      environment: env,
    });
    await until('a ready master', async () => (await health(started)).status === 'ok', SLOW_POLL);
    return new Master(started);
  }

  private constructor(started: MeasuredProcess) {
    this.process = started;
  }

  get pid(): number {
    return this.process.pid;
  }

  async stop(): Promise<void> {
    this.#agent.destroy();
    await this.process.stop('SIGTERM');
  }

  /** Sends a GET, or `method` if there is a body. Rejects on an error response. */
  send(path: string, body?: object, method = 'POST'): Promise<string> {
    const post = { method, headers: { 'content-type': 'application/json' } };
    const target = { host: '127.0.0.1', port: this.process.port, path, agent: this.#agent };
    return new Promise((resolve, reject) => {
      const sent = request({ ...target, ...(body && post) }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('error', reject);
        response.on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => {
          if ((response.statusCode as number) < 300) resolve(text);
          else reject(new Error(`${path} returned ${response.statusCode}: ${text}`));
        });
      });
      sent.on('error', reject).end(body && JSON.stringify(body));
    });
  }

  /** Reads a page, and rejects unless it has `count` messages. */
  async read(query: string, count: number): Promise<void> {
    const { length } = JSON.parse(await this.send(`/messages?${query}`)) as string[];
    if (length !== count) throw new Error(`${query} returned ${length} messages, not ${count}`);
  }

  /** Fills a log that has had no other appends to `length`, in batches without idempotency keys. */
  async fillTo(length: number, tagsOf: TagsOf): Promise<void> {
    const messages: string[] = new Array(BATCH).fill(MESSAGE);
    for (; this.#filled < length; this.#filled += BATCH) {
      const tags = messages.map((_, i) => tagsOf(this.#filled + i + 1));
      await this.send('/messages', { messages, tags, w: 1 });
    }
  }
}
