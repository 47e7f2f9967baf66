/** The job queues of the `python` scenario. Each producer and each worker is a new Python process. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MeasuredProcess, until } from '../measure/processes.ts';
import { createPeerDirectory } from '../peers/peers.ts';
import { clearRedis, startRedisServer } from '../peers/redis.ts';
import { QUEUE } from '../queues/job-queue.ts';
import { startLogQueue } from '../queues/replicated-log.ts';
import { settings } from '../settings.ts';
import { computeJobRate, parseJournal } from './journal.ts';

/** A multiple of each concurrency, because handlers that wait finish in waves. */
const LEAD_IN_JOBS = 64;

export interface WorkerOptions {
  readonly concurrency: number;
  /** How long each handler sleeps. */
  readonly waitMs?: number;
  /** Whether our handler is `async def`. Celery has no async tasks. */
  readonly isAsync?: boolean;
  readonly celeryPool: 'solo' | 'prefork';
}

interface Server {
  readonly port: number;
  /** Leaves no job to deliver. */
  clear(): Promise<unknown>;
}

export async function startPythonClient(): Promise<PythonQueue> {
  const node = await startLogQueue();
  return new PythonQueue(node.name, 'bench/python/log_queue.py', node);
}

export async function startCelery(): Promise<PythonQueue> {
  const { port } = await startRedisServer('disk');
  const clear = () => clearRedis(port);
  return new PythonQueue('Celery', 'bench/python/celery_queue.py', { port, clear });
}

export class PythonQueue {
  readonly name: string;
  readonly #script: string;
  readonly #server: Server;
  readonly #directory = createPeerDirectory('memory');
  readonly #journal = join(this.#directory, 'journal');

  constructor(name: string, script: string, server: Server) {
    this.name = name;
    this.#script = script;
    this.#server = server;
  }

  /** Returns the enqueues per second of all threads together. */
  async measureEnqueues(threads: number, ms: number): Promise<number> {
    await this.#clear();
    const producer = await this.#run({ command: 'enqueue', threads, ms });
    return (await producer.waitForEvent('measured')).perSecond as number;
  }

  /** Returns one worker's jobs per second on a backlog. Rejects unless each job runs exactly once. */
  async measureDrain(measuredJobs: number, options: WorkerOptions): Promise<number> {
    const jobs = LEAD_IN_JOBS + measuredJobs;
    await this.#clear();
    await this.#run({ command: 'fill', jobs });
    const worker = this.#spawn({ command: 'work', ...options });
    const readJournal = () => readFileSync(this.#journal, 'utf8');
    const hasEnded = async () => !worker.isRunning || parseJournal(readJournal()).length >= jobs;
    await until(`${this.name} to run ${jobs} jobs`, hasEnded, { everyMs: 200 });
    if (!worker.isRunning) throw new Error(`${this.name}'s worker has exited: ${worker.stderr}`);
    // The processes of Celery's pool end with their parent.
    await worker.kill();
    return computeJobRate(readJournal(), jobs, LEAD_IN_JOBS);
  }

  async #clear(): Promise<void> {
    writeFileSync(this.#journal, '');
    await this.#server.clear();
  }

  async #run(command: object): Promise<MeasuredProcess> {
    const producer = this.#spawn(command);
    if ((await producer.exited()) === 0) return producer;
    throw new Error(`${this.name}'s producer has failed: ${producer.stderr}`);
  }

  #spawn(command: object): MeasuredProcess {
    const options = { ...command, port: this.#server.port, queue: QUEUE, journal: this.#journal };
    // Huge pages are a setting of the servers, and would slow the forks of Celery's pool.
    const environment = { PYTHONPATH: 'python', TMPDIR: this.#directory, GLIBC_TUNABLES: '' };
    return new MeasuredProcess(
      settings.python,
      [this.#script, JSON.stringify(options)],
      environment,
    );
  }
}
