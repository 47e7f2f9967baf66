/** Checks that a worker's result does not outlive its input. The model decides what a replay is, not the master's mark. */
import type { Accepted } from '../../../src/lib/server/core/appends.ts';
import type { Received } from '../clients/pull-server.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Observer, SentAppends } from './checker.ts';
import { includesChange, nameJob } from './definition-checks.ts';
import { must } from './invariant-ids.ts';
import { idAt } from './log-checks.ts';

export class ResultChecks implements Observer {
  readonly #world: World;
  /** By the id of an entry: the delivery whose result it is. */
  readonly #inputs = new Map<string, Received>();

  constructor(world: World) {
    this.#world = world;
  }

  appended({ id, node }: Machine, { delivery, texts }: SentAppends, at: Accepted): void {
    if (delivery === undefined || at.isDuplicate) return;
    const { logs, durability } = this.#world.checker;
    const [text] = texts;
    must(
      'results-follow-inputs',
      delivery.logId === node.logId,
      `${id}: '${text}' is of another log`,
    );
    if (delivery.id.seq < node.log.start) this.#world.reached('result-after-trim');
    // The history includes the trimmed entries, but not yet this result.
    const copies = logs.fullHistory(node.log, at.seq - 1).filter((entry) => entry.text === text);
    this.#inputs.set(idAt(node.log, at.seq), delivery);
    if (!durability.holds(node.logId)) return;
    for (const copy of copies) {
      const isRepeated = isReplayOf(delivery, this.#inputs.get(copy.id) as Received);
      must('results-follow-inputs', !isRepeated, `${id}: a replay has repeated '${text}'`);
    }
  }
}

/** Whether a replay or a reset of the message came between the two deliveries. */
function isReplayOf({ model, id: { seq } }: Received, earlier: Received): boolean {
  return (
    includesChange(model, earlier.model) && nameJob(model, seq) !== nameJob(earlier.model, seq)
  );
}
