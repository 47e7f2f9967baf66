/**
 * The cluster of a check, with the steps that all scenarios share. Each step prints what it did,
 * the resulting master and epoch, and how long no append was acknowledged. The bounds are the
 * documented ones. To allow for a busy machine, a step fails only above twice its bound plus the
 * longest pause seen under a stable master.
 */
import assert from 'node:assert/strict';
import { ReplicatedLogClient } from '../../src/client.ts';
import type { Cluster } from '../chaos/clusters/cluster.ts';
import { adminCall, call } from '../chaos/http.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { Writer } from './writer.ts';

/** The bound on write downtime after the master is killed, in ms. */
export const KILL_MS = 2000;
/** The multiple of a bound that a busy machine is allowed. */
const BOUND_FACTOR = 2;

interface Master {
  readonly id: string;
  readonly epoch: number;
}

export class Harness {
  readonly cluster: Cluster;
  readonly writer: Writer;
  /** The current voting members. */
  members: readonly string[];
  master: Master = { id: 'a', epoch: 0 };
  /** Members that are down or unreachable. */
  readonly #down = new Set<string>();
  #step = 0;
  /** The longest gap between acknowledged appends under a stable master, in ms. */
  #baselineMs = 0;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.members = cluster.members;
    this.writer = new Writer(cluster);
  }

  // --- steps -----------------------------------------------------------------------------------

  async firstStart(): Promise<void> {
    this.step('a, b and c start for the first time, with empty disks');
    const beganAt = performance.now();
    await Promise.all(this.members.map((id) => this.cluster.start(id)));
    this.master = await this.waitForMaster(0);
    this.writer.start();
    await this.writer.acknowledgedIn(1);
    const tookMs = Math.round(performance.now() - beganAt);
    this.report(
      `they elect ${this.describeMaster()}; the first append succeeds ${tookMs} ms after the start`,
    );
    await this.waitUntilHealthy();
  }

  /** Injects a fault into the master and waits for a new master. Returns the old master's id. */
  async loseMaster(
    injectFault: (id: string) => Promise<unknown>,
    boundMs: number,
  ): Promise<string> {
    const { id } = this.master;
    this.writer.resetMeasurement();
    this.#down.add(id);
    await injectFault(id);
    await this.nextMaster();
    this.reportDowntime(boundMs);
    return id;
  }

  /** Waits until a master of a later epoch has acknowledged an append. */
  async nextMaster(): Promise<void> {
    this.master = await this.waitForMaster(this.master.epoch);
    await this.writer.acknowledgedIn(this.master.epoch);
  }

  /** Stops the master, waits for a new one, and restarts the old one. */
  async restartMaster(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL', boundMs = KILL_MS): Promise<void> {
    const lost = await this.loseMaster((id) => this.cluster.stop(id, signal), boundMs);
    this.step(`${lost} is restarted`);
    await this.rejoin(lost, () => this.cluster.start(lost));
  }

  /** Brings a member back. It must follow the current master without causing an election. */
  async rejoin(id: string, start: () => Promise<void>): Promise<void> {
    const { epoch } = this.master;
    this.writer.resetMeasurement();
    await start();
    this.#down.delete(id);
    await this.waitUntilHealthy();
    await this.writer.acknowledgedIn(epoch);
    assert.deepEqual(
      await this.waitForMaster(0),
      this.master,
      `the master changed when ${id} rejoined`,
    );
    const { longestMs } = this.writer;
    this.#baselineMs = Math.max(this.#baselineMs, longestMs);
    this.report(
      `${id} catches up and follows ${this.master.id}, which remains the master; ` +
        `the longest append took ${longestMs} ms`,
    );
  }

  /** Checks that every member has every acknowledged append exactly once and in order. */
  async verifyLogs(): Promise<void> {
    this.step(
      'The client stops, and its acknowledged appends are compared with the logs of all members',
    );
    await this.writer.stop();
    const { acknowledged } = this.writer;
    const logs = await Promise.all(this.members.map((id) => this.readLog(id)));
    const [first = []] = logs;
    assert.equal(new Set(first).size, first.length, 'a message is in the log twice');
    for (const [at, log] of logs.entries()) {
      assert.deepEqual(log, first, `the logs of ${this.members[0]} and ${this.members[at]} differ`);
    }
    let last = 0;
    for (const { message, seq } of acknowledged) {
      assert.equal(
        first[seq - 1],
        message,
        `${message} was acknowledged at seq ${seq} but is lost`,
      );
      assert(seq > last, `${message} is before a message that was acknowledged earlier`);
      last = seq;
    }
    this.report(
      `all ${acknowledged.length} acknowledged messages are on ${formatIds(this.members)}, each once and in order`,
    );
  }

  // --- cluster state ---------------------------------------------------------------------------

  /** Waits until all reachable members report the same master, in an epoch above `epoch`. */
  waitForMaster(epoch: number): Promise<Master> {
    return waitFor('one master that all others follow', async () => {
      const views = await Promise.all(this.#up.map((id) => this.health(id)));
      const [view] = views.filter((health) => health?.role === 'master');
      const isAgreed = views.every(
        (health) => health?.master?.id === view?.nodeId && health?.master?.epoch === view?.epoch,
      );
      const isWritable = ['ok', 'degraded'].includes(view?.status);
      return isAgreed && isWritable && view.epoch > epoch && { id: view.nodeId, epoch: view.epoch };
    });
  }

  /**
   * Waits until all members are up, complete and Healthy, so that any one of them may fail next.
   */
  async waitUntilHealthy(): Promise<void> {
    await waitFor('all members to be complete', async () => {
      const views = await Promise.all(this.members.map((id) => this.health(id)));
      const master = views.find((health) => health?.role === 'master');
      return master?.status === 'ok' && views.every((health) => health?.complete === true);
    });
  }

  async health(id: string) {
    const response = await call(`${this.cluster.url(id)}/health`, { timeoutMs: 1000 }).catch(
      () => null,
    );
    return response?.body;
  }

  /** Sends an operator request to the master. Fails unless the status is one of `statuses`. */
  async adminRequest(method: string, path: string, statuses: readonly number[], body?: object) {
    const response = await adminCall(
      this.cluster.url(this.master.id) + path,
      method,
      body,
      DEADLINE_MS,
    );
    const summary = `${response?.status} ${JSON.stringify(response?.body)}`;
    assert(response && statuses.includes(response.status), `${method} ${path} returned ${summary}`);
    return response;
  }

  async readLog(id: string): Promise<string[]> {
    const client = new ReplicatedLogClient({ nodes: [this.cluster.url(id)] });
    const minSeq = this.writer.acknowledged.at(-1)?.seq ?? 0;
    await client.read({ minSeq, limit: 1, readConcern: 'local', waitMs: DEADLINE_MS });
    const log: string[] = [];
    for await (const { message } of client.readAll({ readConcern: 'local' })) log.push(message);
    return log;
  }

  /** A member that is not the master. */
  get secondary(): string {
    return this.members.find((id) => id !== this.master.id) as string;
  }

  get #up(): string[] {
    return this.members.filter((id) => !this.#down.has(id));
  }

  // --- output ----------------------------------------------------------------------------------

  describeMaster(): string {
    return `${this.master.id} (epoch ${this.master.epoch})`;
  }

  /** Prints the write downtime, and fails if it was too long. */
  reportDowntime(boundMs: number): void {
    const { longestMs } = this.writer;
    const isLate = longestMs > boundMs;
    const limit = `${isLate ? 'MORE THAN' : 'at most'} ${boundMs} ms`;
    this.report(
      `the new master is ${this.describeMaster()}; the client waited ${longestMs} ms (${limit})`,
    );
    const allowedMs = BOUND_FACTOR * boundMs + this.#baselineMs;
    assert(
      longestMs <= allowedMs,
      `writes were unavailable for ${longestMs} ms; the bound is ${boundMs} ms, or ${allowedMs} ms with the allowance for a busy machine`,
    );
  }

  step(text: string): void {
    this.#step += 1;
    console.log(`${String(this.#step).padStart(2)}. ${text}`);
  }

  report(text: string): void {
    console.log(`    ${text}`);
  }
}

/** Formats ids as `a, b and c`. */
export const formatIds = (ids: readonly string[]) => new Intl.ListFormat('en-GB').format(ids);
