/** Compares `readyLagMs`, `rateLimited` and `lastPullAgoMs` with a master's log and the pulls that it has served. */
import type { Consumer } from '../../../src/lib/server/consumers/consumer.ts';
import { catchStop, MeteredLog } from '../../../src/lib/server/consumers/search/metered-log.ts';
import {
  readWorkerStatus,
  type WorkerStatus,
} from '../../../src/lib/server/consumers/status/worker-status.ts';
import { DELAYED, READY } from '../../../src/lib/server/consumers/table/state.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import { uncounted } from '../world/block-meter.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { DefinitionChecks, Model } from './definition-checks.ts';
import { must } from './invariant-ids.ts';
import { textAt } from './log-checks.ts';
import { matchesFilter } from './oracle.ts';
import type { RateChecks } from './rate-checks.ts';

/** Wall-clock times and the reported durations are rounded, each by up to 1 ms. */
const ROUNDING_MS = 3;

/** A message that neither a delay nor an earlier message of its key holds back. */
interface Candidate {
  readonly seq: number;
  /** Differs after each delivery. */
  readonly name: string;
  readonly key: string | undefined;
}

/** What a worker could certainly take when the status was last read. */
interface Reading {
  readonly at: number;
  readonly model: Model;
  readonly wallOffsetMs: number;
  readonly names: ReadonlySet<string>;
}

export class WorkerStatusChecks {
  readonly #world: World;
  readonly #definitions: DefinitionChecks;
  readonly #rates: RateChecks;
  readonly #readings = new WeakMap<Consumer, Reading>();
  readonly #pulls = new WeakMap<Consumer, { running: Set<object>; endedAt?: number }>();

  constructor(world: World, definitions: DefinitionChecks, rates: RateChecks) {
    this.#world = world;
    this.#definitions = definitions;
    this.#rates = rates;
  }

  pullBegan(consumer: Consumer, pull: object): void {
    const pulls = this.#pulls.get(consumer) ?? { running: new Set() };
    pulls.running.add(pull);
    this.#pulls.set(consumer, pulls);
  }

  pullEnded(consumer: Consumer, pull: object, now: number): void {
    const pulls = this.#pulls.get(consumer);
    if (pulls?.running.delete(pull)) pulls.endedAt = now;
  }

  /** Reads the status as `GET /consumers` does, but with turns that grow, so that the lag is never a lower bound. */
  check(machine: Machine, master: Master, consumer: Consumer): void {
    const { clock: now, time } = machine;
    const request = { committed: master.committed, now, time, turn: 0 };
    const log = new MeteredLog(master.log);
    let status!: WorkerStatus;
    const read = () => {
      status = readWorkerStatus(consumer, request, log);
    };
    for (let work = 10; ; work *= 2) {
      log.beginTurn(work);
      if (uncounted(() => catchStop(read)) === null) break;
    }
    this.#checkLastPull(consumer, status, now);
    if (!this.#definitions.isIntact(consumer.state, master.logId)) return;
    uncounted(() => this.#checkLag(machine, master, consumer, status));
  }

  #checkLastPull(consumer: Consumer, { lastPullAgoMs }: WorkerStatus, now: number): void {
    const pulls = this.#pulls.get(consumer);
    if (pulls === undefined) return;
    const expected = pulls.running.size > 0 ? 0 : Math.floor(now - (pulls.endedAt as number));
    const message = `${consumer.state.id} reports a pull ${lastPullAgoMs} ms ago, not ${expected}`;
    must('last-pull-is-exact', lastPullAgoMs === expected, message);
  }

  #checkLag(machine: Machine, master: Master, consumer: Consumer, status: WorkerStatus): void {
    const { state } = consumer;
    const { clock: now, wallOffsetMs } = machine;
    const { readyLagMs } = status;
    const rates = this.#rates;
    const model = this.#definitions.get(state);
    const candidates = model.isPaused ? [] : this.#listCandidates(machine, master, consumer);
    const possible = candidates.filter(
      ({ key }) => !key || !rates.mustHold(master, state, now, key),
    );
    const subject = `${state.id} reports a ready lag of ${readyLagMs} ms`;
    must(
      'ready-lag-is-exact',
      possible.length > 0 || readyLagMs === 0,
      `${subject} for no message`,
    );
    // The search ends at the first match that a worker could take.
    const held = candidates.filter((one) => !possible.includes(one));
    if (held.some(({ seq }) => possible.length === 0 || state.open.has(seq))) {
      must(
        'ready-lag-is-exact',
        status.rateLimited,
        `${state.id} reports no wait for a key's rate`,
      );
      this.#world.reached('status-rate-limited');
    }
    // A message from a clock that was ahead has not waited by this one.
    const certain = possible
      .filter(({ seq }) => master.log.timeAt(seq) <= machine.time)
      .filter(({ key }) => !key || rates.mustAllow(master, state, now, key));
    const last = this.#readings.get(consumer);
    const names = new Set(certain.map(({ name }) => name));
    this.#readings.set(consumer, { at: now, model, wallOffsetMs, names });
    if (last?.model !== model || last.wallOffsetMs !== wallOffsetMs) return;
    const waiting = certain.find(({ name }) => last.names.has(name));
    if (waiting === undefined) return;
    const message = `${subject}, but ${waiting.name} has waited for ${now - last.at} ms`;
    must('ready-lag-is-exact', readyLagMs + ROUNDING_MS >= now - last.at, message);
    this.#world.reached('status-behind');
  }

  #listCandidates({ time }: Machine, master: Master, { state }: Consumer): Candidate[] {
    const { log, committed } = master;
    const { delayMs, tags } = this.#definitions.get(state);
    const candidates: Candidate[] = [];
    const takenKeys = new Set<string | undefined>();
    for (let seq = log.start; seq <= log.length; seq += 1) {
      const open = state.open.get(seq);
      const isAhead = seq >= state.next && seq <= committed;
      if (!open && !(isAhead && matchesFilter(tags, this.#world.tagsOf(textAt(log, seq)))))
        continue;
      const key = this.#rates.findKey(master, state, seq);
      const isBlocked = key !== undefined && takenKeys.has(key);
      takenKeys.add(key);
      const isDue =
        !open || open.status === READY || (open.status === DELAYED && open.dueAt <= time);
      const isEarly = delayMs > 0 && log.timeAt(seq) + delayMs > time;
      const name = `seq ${seq} (${open ? `serial ${open.serial}` : 'ahead'})`;
      if (isDue && !isEarly && !isBlocked) candidates.push({ seq, name, key });
    }
    return candidates;
  }
}
