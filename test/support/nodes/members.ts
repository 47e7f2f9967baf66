import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { health, post, type TestResponse } from '../http/client.ts';
import { DEADLINE_MS, waitFor } from '../wait.ts';
import { type Environment, FAST, NodeProcess } from './cluster.ts';
import { stopAll } from './node-process.ts';
import type { OldRelease } from './old-release.ts';
import { freePorts } from './port.ts';
import { urlAt } from './transport.ts';

/** Fast elections, with a timeout that tolerates stalls of a few hundred ms on a busy machine. */
export const ELECTION = { ...FAST, ELECTION_TIMEOUT_MS: 1000 };

/** A member, across all its incarnations. */
export class Member {
  readonly id: string;
  readonly port: number;
  readonly directory: string;
  /** The release that its next incarnations run; null for the current code. */
  release: OldRelease | null = null;
  readonly #environment: Environment;
  readonly #incarnations: NodeProcess[] = [];
  #isPaused = false;

  constructor(id: string, port: number, directory: string, environment: Environment) {
    this.id = id;
    this.port = port;
    this.directory = directory;
    this.#environment = { ...environment, NODE_ID: id, PORT: port, DATA_DIR: directory };
  }

  get url(): string {
    return urlAt(this.port);
  }

  /** The current or last incarnation. */
  get process(): NodeProcess {
    return this.#incarnations.at(-1) as NodeProcess;
  }

  /** All incarnations, the current one last. */
  get incarnations(): readonly NodeProcess[] {
    return this.#incarnations;
  }

  /** Whether it is running and not paused. */
  get isAwake(): boolean {
    return this.process.isRunning && !this.#isPaused;
  }

  /** Starts the member, always with the same port and directory. */
  async start(environment: Environment = {}): Promise<this> {
    this.#isPaused = false;
    const wrapper = this.release?.wrapperFor('master');
    const node = new NodeProcess('master', { ...this.#environment, ...environment }, wrapper);
    this.#incarnations.push(node);
    await node.listening();
    this.release?.skipValidation(node);
    return this;
  }

  /** Kills the member, as if its machine had failed. */
  async kill(): Promise<void> {
    await this.process.stop('SIGKILL');
  }

  /**
   * Stops the member gracefully; a master transfers leadership first. Resolves with the exit code.
   */
  async stop(): Promise<number | null> {
    this.#isPaused = false;
    return this.process.stop();
  }

  /** Kills the member if it is running, and starts it again. */
  async restart(environment: Environment = {}): Promise<this> {
    if (this.process.isRunning) await this.kill();
    return this.start(environment);
  }

  /** Deletes the data directory. The member must be down. */
  wipe(): void {
    fs.rmSync(this.directory, { recursive: true });
  }

  /** Suspends the process: its connections stay open, but it does not respond. */
  pause(): void {
    this.#isPaused = true;
    this.process.signal('SIGSTOP');
  }

  resume(): void {
    this.#isPaused = false;
    this.process.signal('SIGCONT');
  }
}

export class Members {
  readonly list: readonly Member[];
  readonly #headers: Record<string, string>;

  constructor(list: readonly Member[], { CLUSTER_TOKEN }: Environment) {
    this.list = list;
    this.#headers = CLUSTER_TOKEN === undefined ? {} : { authorization: `Bearer ${CLUSTER_TOKEN}` };
  }

  get urls(): string[] {
    return this.list.map(({ url }) => url);
  }

  /** The members that are running and not paused. */
  get awake(): Member[] {
    return this.list.filter(({ isAwake }) => isAwake);
  }

  member(id: string): Member {
    return this.list.find((member) => member.id === id) as Member;
  }

  /** All members but this one. */
  others(excluded: Member): Member[] {
    return this.list.filter((member) => member !== excluded);
  }

  /**
   * Waits until exactly one member is a writable master and all awake members follow it; returns
   * it.
   */
  master(): Promise<Member> {
    return waitFor('a master that all follow', async () => {
      const views = await this.#healths();
      const masters = views.filter(({ role }) => role === 'master');
      const [master] = masters;
      const isAgreed = views.every((view) => view?.master?.id === master?.nodeId);
      const isWritable = ['ok', 'degraded'].includes(master?.status);
      return masters.length === 1 && isAgreed && isWritable && this.member(master.nodeId);
    });
  }

  /**
   * Waits until all members are complete and Healthy, so that any one may fail; returns the master.
   */
  async waitUntilHealthy(): Promise<Member> {
    return waitFor('all members to be complete', async () => {
      const views = await this.#healths();
      const master = views.find(({ role }) => role === 'master');
      const isHealthy =
        views.length === this.list.length &&
        master?.status === 'ok' &&
        views.every((view) => view.complete && view.master?.id === master.nodeId);
      return isHealthy && this.member(master.nodeId);
    });
  }

  /** Sends `POST /handover` to the master. Without `to`, the master picks the target. */
  handOver(from: Member, to?: Member): Promise<TestResponse> {
    return post(`${from.url}/handover`, to === undefined ? {} : { to: to.id }, this.#headers);
  }

  /** Transfers leadership, retrying until it succeeds; returns the previous master. */
  async changeMaster(to?: Member): Promise<Member> {
    const end = performance.now() + DEADLINE_MS;
    for (;;) {
      const from = await this.waitUntilHealthy();
      const { status, body } = await this.handOver(from, to);
      if (status === 200) return from;
      if (performance.now() > end) throw new Error(`the handover failed: ${JSON.stringify(body)}`);
    }
  }

  /** The `/health` bodies of the members that are awake and respond. */
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect bodies of any shape
  async #healths(): Promise<any[]> {
    const results = await Promise.allSettled(this.awake.map((member) => health(member)));
    return results.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []));
  }
}

/**
 * Creates members on free ports without starting them. After the test they are stopped and their
 * directories removed; the test fails if they logged a defect.
 *
 * @param urlOf returns the URL in `MEMBERS` for the member that listens on this port
 */
export async function newMembers(
  t: TestContext,
  ids: readonly string[],
  environment: Environment = {},
  urlOf: (port: number, id: string) => string | Promise<string> = (port) => urlAt(port),
): Promise<Member[]> {
  const path = fs.mkdtempSync(join(tmpdir(), 'members-'));
  const first = await freePorts(ids.length);
  const named = await Promise.all(
    ids.map(async (id, at) => `${id}=${await urlOf(first + at, id)}`),
  );
  const shared = { ...ELECTION, FAULT_INJECTION: true, MEMBERS: named.join(','), ...environment };
  const list = ids.map((id, at) => new Member(id, first + at, join(path, id), shared));
  const remove = () => fs.rmSync(path, { recursive: true, force: true });
  t.after(() => stopAll(list.flatMap(({ incarnations: runs }) => runs)).finally(remove));
  return list;
}

/**
 * Starts members a, b, c and so on, and waits until all are complete.
 *
 * @param advertisedPort maps a member's listening port to the port that its peers use
 * @param release the release that they run initially; null for the current code
 */
export async function startMembers(
  t: TestContext,
  count = 3,
  environment: Environment = {},
  advertisedPort: (port: number) => Promise<number> = async (port) => port,
  release: OldRelease | null = null,
): Promise<Members> {
  const ids = 'abcdefghijklmnopqrstuvwxyz'.slice(0, count).split('');
  const list = await newMembers(t, ids, environment, async (port) =>
    urlAt(await advertisedPort(port)),
  );
  for (const member of list) member.release = release;
  await Promise.all(list.map((member) => member.start()));
  const members = new Members(list, environment);
  await members.waitUntilHealthy();
  return members;
}
