/**
 * An operator who replays, retries and discards the messages of a running consumer, and replaces its filter.
 * Replays and retries may take several turns, between which the workers, trims and other requests continue.
 */

import type { SortedFilter } from '../../../src/lib/protocol/consumers/settings.ts';
import { TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import {
  type Command,
  runCommand,
  withConsumer,
} from '../../../src/lib/server/consumers/access.ts';
import {
  replayConsumer,
  retryMessages,
  setFilter,
} from '../../../src/lib/server/consumers/commands.ts';
import { deriveIdPrefix } from '../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import type { ReplayRequest } from '../../../src/lib/server/consumers/reset/replay.ts';
import {
  catchStop,
  LOADS_MAX,
  MeteredLog,
  Paused,
} from '../../../src/lib/server/consumers/search/metered-log.ts';
import type { Model } from '../checks/definition-checks.ts';
import { must } from '../checks/invariant-ids.ts';
import { matchesFilter } from '../checks/oracle.ts';
import { type Snapshot, selectRows } from '../checks/replay-checks.ts';
import { disruptChange } from '../faults/delay-faults.ts';
import { countBlocks, uncounted } from '../world/block-meter.ts';
import type { World } from '../world/world.ts';
import {
  type ConsumerController,
  findFirstSeq,
  modelKeys,
  type Target,
} from './consumer-controller.ts';
import type { ConsumerWorkload } from './consumer-workers.ts';
import { PullServer } from './pull-server.ts';
import { KEY_PREFIX, KEY_TAGS } from './tag-workload.ts';

/** The longest pause between two requests, in ms. */
const INTERVAL_MS_MAX = 1200;
const FILTERS: readonly (SortedFilter | null)[] = [
  null,
  [['red']],
  [['big']],
  [['big'], ['red']],
  [['big', 'red'], [`${KEY_PREFIX}1`]],
];

export class ConsumerRepairer {
  readonly #workload: ConsumerWorkload;
  readonly #world: World;
  readonly #controller: ConsumerController;
  #replays = 0;

  constructor(workload: ConsumerWorkload, controller: ConsumerController) {
    this.#workload = workload;
    this.#world = workload.world;
    this.#controller = controller;
  }

  begin(): void {
    this.#world.after(0, () => this.#act());
  }

  #act(): void {
    const { choices, isSettling } = this.#workload;
    if (isSettling) return;
    this.#world.after(choices.upTo(INTERVAL_MS_MAX), () => this.#act());
    this.#controller.atMaster((target) => {
      if (this.#workload.definitions.get(target.state).isPaused && choices.happens(0.6))
        this.#setFilter(target);
      else if (choices.happens(0.4)) {
        const request = this.#newReplay(target);
        this.#controller.sendWithRetries((next, onSuccess) =>
          this.#replay(next, request, onSuccess),
        );
      } else if (choices.happens(0.25)) this.#setFilter(target);
      else if (choices.happens(0.5)) this.#retry(target);
      else this.#discard(target);
    });
  }

  #chooseKey({ state }: Target): string | null {
    const { choices } = this.#workload;
    return state.settings.orderBy !== null && choices.happens(0.6) ? choices.pick(KEY_TAGS) : null;
  }

  /** Calls `run` in each turn, until it no longer pauses or the master has stepped down. */
  #runTurns(target: Target, run: (log: MeteredLog) => void): void {
    const { machine, master } = target;
    if (machine.node.activeMaster !== master) return;
    const log = new MeteredLog(master.log);
    log.beginTurn(this.#workload.turnWork);
    if (!(catchStop(() => run(log)) instanceof Paused)) return;
    this.#world.reached('command-paused');
    machine.later(this.#workload.chooseTurnGapMs(), () => this.#runTurns(target, run));
  }

  #newReplay(at: Target): ReplayRequest {
    const { choices } = this.#workload;
    const reset = this.#controller.newReset(at);
    const isEnd = 'from' in reset.target && reset.target.from === 'end';
    // Most open messages are just before the position.
    const target =
      isEnd || choices.happens(0.4)
        ? { from: Math.max(1, at.state.next - choices.upTo(12)) }
        : reset.target;
    const orderKey = this.#chooseKey(at);
    const body = { target, orderKey, hasNewKeys: reset.hasNewKeys && orderKey === null };
    return { ...reset, ...body, fingerprint: JSON.stringify(body) };
  }

  #replay(target: Target, request: ReplayRequest, onSuccess: () => void): void {
    const { definitions, replayChecks, choices } = this.#workload;
    const { machine, state } = target;
    const { node } = machine;
    const { idempotencyKey, orderKey } = request;
    const replay = replayConsumer(state.name, request);
    const afterSuccess = disruptChange(this.#world, choices, machine);
    const resolve = () => uncounted(() => findFirstSeq(machine, request.target));
    let from = resolve();
    if (from >= node.trimmedStart) replayChecks.checkPreview(target, from, orderKey);
    this.#runTurns(target, (log) => {
      if (from < node.trimmedStart) from = resolve();
      const model = definitions.get(state);
      const isRepeated = model.resetKeys.includes(idempotencyKey);
      const before = replayChecks.takeSnapshot(target);
      const seqs = listReplayed(before, from, orderKey);
      const command = withCheck(replay(log), () => {
        if (isRepeated) this.#world.reached('replay-repeated');
        else replayChecks.replayed(target, before, seqs, orderKey);
      });
      const isChanged = this.#controller.send(
        target,
        {
          description: `the replay ${idempotencyKey} ${request.fingerprint}`,
          send: (onEnd) => runCommand(node, command, machine.clock, onEnd),
          fields: isRepeated
            ? {}
            : {
                ...this.#modelReplay(target, seqs, orderKey),
                ...modelKeys(state, model, request, from),
              },
        },
        onSuccess,
        afterSuccess,
      );
      if (!isChanged) return;
      must('reset-applies-once', !isRepeated, `${machine.id} applies ${idempotencyKey} again`);
      this.#world.reached(orderKey === null ? 'replayed-all-keys' : 'replayed-one-key');
      if (request.hasNewKeys) this.#world.reached('replayed-with-new-keys');
      if (node.trimmedStart > 1) this.#world.reached('replayed-after-trim');
    });
  }

  #modelReplay(target: Target, seqs: ReadonlySet<number>, orderKey: string | null): Partial<Model> {
    const { id, replays, optional, atPause } = this.#workload.definitions.get(target.state);
    this.#replays += 1;
    const fields = { replays: [...replays, { name: `${id}replay${this.#replays}-`, seqs }] };
    if (orderKey === null || atPause === null)
      return { ...fields, optional: new Map([...optional].filter(([seq]) => !seqs.has(seq))) };
    // The replay begins at a match of the new filter, and the key may then continue with either filter.
    return {
      ...fields,
      optional: this.#listOptional(target, atPause.tags),
      atPause: { ...atPause, optional: new Set([...atPause.optional, ...seqs]) },
    };
  }

  /** The optional messages, and those that match only one of `tags` and the consumer's filter. */
  #listOptional({ master: { log }, state }: Target, tags: SortedFilter | null) {
    const model = this.#workload.definitions.get(state);
    const optional = new Map(model.optional);
    const history = uncounted(() => this.#world.checker.logs.fullHistory(log, log.length));
    for (const [index, { text }] of history.entries()) {
      const own = this.#world.tagsOf(text);
      if (matchesFilter(tags, own) !== matchesFilter(model.tags, own))
        optional.set(index + 1, text);
    }
    return optional;
  }

  /** During a pause, a message that the filters at the pause and at the resume match must still be delivered. */
  #modelFilter(target: Target, tags: SortedFilter | null): Partial<Model> {
    const model = this.#workload.definitions.get(target.state);
    const optional = this.#listOptional(target, tags);
    if (!model.isPaused) return { tags, optional };
    const atPause = model.atPause ?? { tags: model.tags, optional: new Set(model.optional.keys()) };
    for (const [seq, text] of optional) {
      const own = this.#world.tagsOf(text);
      if (atPause.optional.has(seq) || !matchesFilter(atPause.tags, own)) continue;
      if (!matchesFilter(tags, own)) continue;
      optional.delete(seq);
      this.#world.reached('filter-corrected');
    }
    return { tags, optional, atPause };
  }

  #setFilter(target: Target): void {
    const { definitions, replayChecks, choices } = this.#workload;
    const { machine, state } = target;
    const model = definitions.get(state);
    const tags = model.atPause && choices.happens(0.7) ? model.atPause.tags : choices.pick(FILTERS);
    const description = JSON.stringify(tags);
    const before = replayChecks.takeSnapshot(target);
    const command = withCheck(setFilter(state.name, tags), () =>
      replayChecks.filtered(target, before),
    );
    const isChanged = this.#controller.send(target, {
      description: `the filter ${description}`,
      send: (onEnd) => runCommand(machine.node, command, machine.clock, onEnd),
      fields: description === JSON.stringify(model.tags) ? {} : this.#modelFilter(target, tags),
    });
    if (!isChanged || model.atPause === null) return;
    const unfinished = replayChecks.takeSnapshot(target).rows.filter((row) => row.isUnfinished);
    this.#workload.checks.corrected(machine, state, new Set(unfinished.map(({ seq }) => seq)));
  }

  #retry(target: Target): void {
    const { replayChecks, choices } = this.#workload;
    const { machine, master, state } = target;
    const tags = choices.pick(FILTERS);
    const seqs = choices.happens(0.3)
      ? [...state.open.keys()].filter(() => choices.happens(0.5))
      : null;
    const request = {
      seqs,
      filter: tags && new TagFilter(tags),
      includesDelayed: choices.happens(0.6),
    };
    const retry = retryMessages(state.name, request, machine.time);
    const first = replayChecks.takeSnapshot(target);
    this.#runTurns(target, (log) => {
      const last = replayChecks.takeSnapshot(target);
      const command = withCheck(retry(log), ({ retried }) => {
        this.#world.log(`${machine.id}: ${state.id} retries ${retried} messages`);
        replayChecks.retried(target, first, last, request, retried);
      });
      runCommand(machine.node, command, machine.clock, () => {});
      master.flush(machine.clock);
    });
  }

  /** Lists the pending messages, and later acknowledges one of them, perhaps at another master. */
  #discard(target: Target): void {
    const workload = this.#workload;
    const { replayChecks, checks, choices } = workload;
    const { master, state } = target;
    const failed = replayChecks
      .listPending(target, this.#chooseKey(target))
      .filter((one) => ['retrying', 'snoozed', 'dead'].includes(one.state));
    if (failed.length === 0) return;
    const { seq, serial } = choices.pick(failed);
    const id = {
      prefix: deriveIdPrefix(state, master.log.epochs, seq),
      seq,
      serial: serial as number,
    };
    checks.discarding(state, id);
    const request = { ack: [id], nack: [], extend: [], release: [], max: 0 };
    const connection = {
      isGone: false,
      respond: (messages: unknown) => messages && this.#world.reached('discarded'),
    };
    const send = ({ machine }: Target) =>
      withConsumer(
        machine.node,
        state.name,
        machine.clock,
        () => {},
        (consumer) =>
          new PullServer(workload, machine, consumer, request, { deadline: 0 }, connection).run(),
      );
    this.#world.after(choices.upTo(INTERVAL_MS_MAX), () => this.#controller.atMaster(send));
  }
}

/** A replay of one key begins at its first match, so an earlier open message from another filter stays. */
function listReplayed(before: Snapshot, from: number, orderKey: string | null): Set<number> {
  const rows = selectRows(before, from, orderKey);
  const first = rows.find(({ isMatch, open }) => isMatch || open);
  const kept = orderKey !== null && !first?.isMatch ? first : undefined;
  return new Set(rows.filter((row) => row !== kept).map(({ seq }) => seq));
}

/** Calls `check` as soon as the command is applied, and limits the blocks that a turn loads. */
function withCheck<Result extends object>(
  command: Command<Result>,
  check: (result: Result) => void,
): Command<Result> {
  return (coordinator, now) => {
    const outcomes: ReturnType<Command<Result>>[] = [];
    const { result: stop, blocks } = countBlocks(() =>
      catchStop(() => outcomes.push(command(coordinator, now))),
    );
    must('bounded-work', blocks <= LOADS_MAX + 1, `a turn of a command loaded ${blocks} blocks`);
    const [outcome] = outcomes;
    if (outcome === undefined) throw stop;
    if (!('problem' in outcome)) check(outcome);
    return outcome;
  };
}
