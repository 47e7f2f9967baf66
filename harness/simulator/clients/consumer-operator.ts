/**
 * An operator who creates the log's first consumer, and deletes it again whatever the outcome. Either the
 * `PUT` or the first `DELETE` reaches only a master that is about to be replaced.
 */

import { DEFAULT_SETTINGS } from '../../../src/lib/protocol/consumers/settings.ts';
import { runCommand } from '../../../src/lib/server/consumers/access.ts';
import { deleteConsumer, putConsumer } from '../../../src/lib/server/consumers/commands.ts';
import { getCoordinator } from '../../../src/lib/server/consumers/coordinator.ts';
import type { Master } from '../../../src/lib/server/core/master.ts';
import type { Machine } from '../world/machine.ts';
import type { ConsumerWorkload } from './consumer-workers.ts';

const NAME = 'temporary';
const RETRY_MS = 400;
/** Long enough for the others to elect a master, in ms. */
const ISOLATED_MS = 6000;

export function runOperator(workload: ConsumerWorkload): void {
  const { world, choices, definitions, deliveryChecks } = workload;
  const isPutLost = choices.happens(0.5);
  let isPut = false;
  let hasIsolated = isPutLost;
  let isDeleted = false;
  const put = (machine: Machine, master: Master) => {
    if (master.writeRejection() !== null) return;
    isPut = true;
    const id = workload.newConsumerId();
    definitions.created(id, Number.POSITIVE_INFINITY);
    if (isPutLost) world.isolate(machine, ISOLATED_MS);
    runCommand(
      machine.node,
      putConsumer({ name: NAME, id, settings: DEFAULT_SETTINGS }),
      machine.clock,
      () => {},
    );
  };
  const remove = (machine: Machine, master: Master) =>
    runCommand(machine.node, deleteConsumer(NAME), machine.clock, (rejection) => {
      if (rejection !== null && rejection.problem !== 'no-such-consumer') return;
      isDeleted = true;
      deliveryChecks.deleted(master, NAME);
    });
  const act = () => {
    if (isDeleted || (world.isHealed && !isPut)) return;
    world.after(choices.upTo(RETRY_MS), act);
    const masters = world.running.filter(({ node }) => node.activeMaster !== null);
    if (masters.length === 0) return;
    const machine = choices.pick(masters);
    machine.now(() => {
      const master = machine.node.activeMaster;
      if (master === null) return;
      if (isPut && !hasIsolated && getCoordinator(master).waiting > 0) return;
      if (isPut && !hasIsolated) {
        hasIsolated = true;
        world.isolate(machine, ISOLATED_MS);
      }
      (isPut ? remove : put)(machine, master);
      master.flush(machine.clock);
    });
  };
  world.after(choices.upTo(4000), act);
}
