/**
 * Seeds that once found a bug, by kind of cluster, each with a description of the bug. They always
 * run.
 */
import type { ClusterKind } from './world/cluster.ts';

export const REGRESSION_SEEDS: Readonly<Record<ClusterKind['name'], ReadonlyMap<number, string>>> =
  {
    '': new Map([
      [10_554, 'an ack ahead of a recovered table made no progress in a turn with little work'],
      [
        20_004_706,
        'a master of four nodes lost its disk and chose an epoch below one that it had forgotten, so its writes were lost',
      ],
      [
        761_630_821,
        'after the whole log was trimmed, a new master with a slow clock gave a message an earlier timestamp than its predecessors',
      ],
      [
        1_790_000_535,
        'the last node of an old log returned, and its log won over the one that the others had started since',
      ],
      [
        2_029_177_466,
        'with a filter, the ready lag missed an older match in a later block than one whose key had just been freed',
      ],
      [
        3_814_001_578,
        'after a loss of committed entries, a simulated worker never acknowledged a message whose result got a 422',
      ],
    ]),
    elections: new Map([
      [10_051, 'a consumer skipped messages that stayed in the log, because another one held them'],
      [10_177, 'after a crash of all nodes, the saved progress was older than the last trim'],
      [
        10_387,
        "a new master adopted a former master's trim of messages that a newer consumer held",
      ],
      [10_828, 'a former master that had trimmed held messages was elected again'],
      [10_912, 'a candidate trimmed held messages when it fetched from a former master'],
      [100_190, 'a check took a forced recovery for a leadership transfer'],
      [6_000_002, "a worker's late PUT changed delayMs, and the simulator's model missed it"],
      [
        1_485_039_750,
        'after accept-loss, a lost message was appended again at its old seq, and the checks took its result for a duplicate',
      ],
      [
        1_720_006_670,
        'a member that had lost its disk received an old member list naming only itself, and bootstrapped a second log',
      ],
      [1_770_012_264, 'after accept-loss, the new master saw a newer member list and stepped down'],
      [
        3_814_000_113,
        'the simulator changed the rate of a stopped clock, which then ran backwards, so a backoff seemed too long',
      ],
      [
        3_816_000_220,
        'a master skipped a message in the event in which it stepped down, and the check blamed the takeover',
      ],
    ]),
  };
