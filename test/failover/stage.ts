/**
 * The cluster of a check, what happens to it in any story, and what is told of it: each step prints what it did, who is the
 * master then, in which epoch, and for how long no append was acknowledged. The bounds are those of the contract. A busy
 * machine is given twice as long, and the longest pause that was seen while nothing happened to the master.
 */
import assert from 'node:assert/strict';
import { ReplicatedLogClient } from '../../src/client.ts';
import type { Cluster } from '../chaos/cluster.ts';
import { call, operate } from '../chaos/http.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { Writer } from './writer.ts';

/** How long appends may fail when a master dies, in ms. */
export const KILL_MS = 2000;
/** How many times as long a busy machine is given. */
const PATIENCE = 2;

interface Master {
  readonly id: string;
  readonly epoch: number;
}

export class Stage {
  readonly cluster: Cluster;
  readonly writer: Writer;
  /** Those that count now. */
  members: readonly string[];
  master: Master = { id: 'a', epoch: 0 };
  /** Members that do not answer. */
  readonly #away = new Set<string>();
  #step = 0;
  /** The longest pause of appends while nothing happened to the master, in ms. */
  #ordinaryMs = 0;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.members = cluster.members;
    this.writer = new Writer(cluster);
  }

  // --- steps -----------------------------------------------------------------------------------------

  async firstStart(): Promise<void> {
    this.say('a, b and c start for the first time, with empty disks');
    const beganAt = performance.now();
    await Promise.all(this.members.map((id) => this.cluster.start(id)));
    this.master = await this.agreed(0);
    this.writer.start();
    await this.writer.acknowledgedIn(1);
    const tookMs = Math.round(performance.now() - beganAt);
    this.tell(`they elect ${this.who()}; the first append succeeds ${tookMs} ms after the start`);
    await this.whole();
  }

  /** Does something to the master, and waits for another one. Returns who it was. */
  async loseMaster(hurt: (id: string) => Promise<unknown>, boundMs: number): Promise<string> {
    const { id } = this.master;
    this.writer.measure();
    this.#away.add(id);
    await hurt(id);
    await this.nextMaster();
    this.tellPause(boundMs);
    return id;
  }

  /** Waits until a master of a later epoch has acknowledged an append. */
  async nextMaster(): Promise<void> {
    this.master = await this.agreed(this.master.epoch);
    await this.writer.acknowledgedIn(this.master.epoch);
  }

  /** Ends the master, waits for another one, and starts it again. */
  async restartMaster(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL', boundMs = KILL_MS): Promise<void> {
    const lost = await this.loseMaster((id) => this.cluster.end(id, signal), boundMs);
    this.say(`${lost} is started again`);
    await this.comeBack(lost, () => this.cluster.start(lost));
  }

  /** Lets a member come back; it must follow, and change nothing. */
  async comeBack(id: string, start: () => Promise<void>): Promise<void> {
    const { epoch } = this.master;
    this.writer.measure();
    await start();
    this.#away.delete(id);
    await this.whole();
    await this.writer.acknowledgedIn(epoch);
    assert.deepEqual(await this.agreed(0), this.master, `${id} came back, and the master changed`);
    const { longestMs } = this.writer;
    this.#ordinaryMs = Math.max(this.#ordinaryMs, longestMs);
    this.tell(
      `${id} fetches what it missed and follows ${this.master.id}, which stays the master; ` +
        `the longest append took ${longestMs} ms`,
    );
  }

  /** Every acknowledged append is on every member once, in the order in which it was made. */
  async compare(): Promise<void> {
    this.say('The client stops, and what it was told is compared with the logs of all members');
    await this.writer.stop();
    const { acknowledged } = this.writer;
    const logs = await Promise.all(this.members.map((id) => this.logOf(id)));
    const [first = []] = logs;
    assert.equal(new Set(first).size, first.length, 'a message is there twice');
    for (const [at, log] of logs.entries()) {
      assert.deepEqual(log, first, `the logs of ${this.members[0]} and ${this.members[at]} differ`);
    }
    let last = 0;
    for (const { message, seq } of acknowledged) {
      assert.equal(
        first[seq - 1],
        message,
        `${message} was acknowledged at seq ${seq}, and is lost`,
      );
      assert(seq > last, `${message} is before a message that was acknowledged earlier`);
      last = seq;
    }
    this.tell(
      `all ${acknowledged.length} acknowledged messages are on ${listOf(this.members)}, each once and in order`,
    );
  }

  // --- what the members say -------------------------------------------------------------------------

  /** Waits until all that are up name one master, of a later epoch than this one. */
  agreed(epoch: number): Promise<Master> {
    return waitFor('one master that all others follow', async () => {
      const views = await Promise.all(this.#present.map((id) => this.health(id)));
      const [view] = views.filter((one) => one?.role === 'master');
      const isAgreed = views.every(
        (one) => one?.master?.id === view?.nodeId && one?.master?.epoch === view?.epoch,
      );
      const isWritable = ['ok', 'degraded'].includes(view?.status);
      return isAgreed && isWritable && view.epoch > epoch && { id: view.nodeId, epoch: view.epoch };
    });
  }

  /** Waits until all are there, complete and Healthy, so that the next one may be lost. */
  async whole(): Promise<void> {
    await waitFor('all members to be complete', async () => {
      const views = await Promise.all(this.members.map((id) => this.health(id)));
      const master = views.find((one) => one?.role === 'master');
      return master?.status === 'ok' && views.every((one) => one?.complete === true);
    });
  }

  async health(id: string) {
    const answer = await call(`${this.cluster.url(id)}/health`, { timeoutMs: 1000 }).catch(
      () => null,
    );
    return answer?.body;
  }

  /** Asks the master as an operator; fails unless it answers with one of these statuses. */
  async operate(method: string, path: string, statuses: readonly number[], body?: object) {
    const answer = await operate(
      this.cluster.url(this.master.id) + path,
      method,
      body,
      DEADLINE_MS,
    );
    const said = `${answer?.status} ${JSON.stringify(answer?.body)}`;
    assert(answer && statuses.includes(answer.status), `${method} ${path} was answered ${said}`);
    return answer;
  }

  async logOf(id: string): Promise<string[]> {
    const client = new ReplicatedLogClient({ nodes: [this.cluster.url(id)] });
    const minSeq = this.writer.acknowledged.at(-1)?.seq ?? 0;
    await client.read({ minSeq, limit: 1, waitMs: DEADLINE_MS });
    const log: string[] = [];
    for await (const { message } of client.readAll()) log.push(message);
    return log;
  }

  /** A member that is not the master. */
  get follower(): string {
    return this.members.find((id) => id !== this.master.id) as string;
  }

  get #present(): string[] {
    return this.members.filter((id) => !this.#away.has(id));
  }

  // --- words -----------------------------------------------------------------------------------------

  who(): string {
    return `${this.master.id} (epoch ${this.master.epoch})`;
  }

  /** Tells for how long appends failed, and fails if that was too long. */
  tellPause(boundMs: number): void {
    const { longestMs } = this.writer;
    const isLate = longestMs > boundMs;
    const limit = `${isLate ? 'MORE THAN' : 'at most'} ${boundMs} ms`;
    this.tell(`the new master is ${this.who()}; the client waited ${longestMs} ms (${limit})`);
    const allowedMs = PATIENCE * boundMs + this.#ordinaryMs;
    assert(
      longestMs <= allowedMs,
      `appends failed for ${longestMs} ms; the bound is ${boundMs} ms, and this machine is given ${allowedMs} ms`,
    );
  }

  say(text: string): void {
    this.#step += 1;
    console.log(`${String(this.#step).padStart(2)}. ${text}`);
  }

  tell(text: string): void {
    console.log(`    ${text}`);
  }
}

/** For people: `a, b and c`. */
export const listOf = (ids: readonly string[]) => new Intl.ListFormat('en-GB').format(ids);
