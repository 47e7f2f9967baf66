/** Handcrafted histories with delays, snoozes and pauses, and the violations that the checker must report. */
import { LONG_MS, rule, run } from '../../../../harness/chaos/rules/consumer-history.ts';

const delayed = () => run({ delayMs: 1000 });
const delivered = () => run().finish(1).deliver(2);
const snoozed = () => delivered().snooze(1000);

rule(
  'early delivery',
  {
    'a delivery after delayMs': delayed().wait(1000).finish(1, 2),
    'a master whose clock is ahead': delayed().skew(1000).deliver(1).wait(1000).finish(1, 2),
    'a delivery after a snooze': snoozed().wait(1000).finish(2),
    'a snooze that is not confirmed': delivered().snooze(1000, false).finish(2),
    'a snooze at a clock that is behind': delivered().skew(-1000).snooze(1000).wait(200).finish(2),
    'a snooze that a clock ahead ends': snoozed().skew(1000).finish(2),
    'a snooze that a reset ends': snoozed().reset(2).finish(2),
    'a restart before the snooze is saved': snoozed().kill('a').finish(2),
  },
  {
    'a delivery before delayMs': delayed().deliver(1).wait(1000).finish(1, 2),
    'a delay that a restart ends': delayed().kill('a').deliver(1).wait(1000).finish(1, 2),
    'more than the skew explains': delayed().skew(500).deliver(1).wait(1000).finish(1, 2),
    'a clock that is behind': delayed().skew(-1000).deliver(1).wait(1000).finish(1, 2),
    'a skew that has ended': delayed().skew(1000).wait(200).deliver(1).wait(1000).finish(1, 2),
    'a delivery during a snooze': snoozed().finish(2),
    'a snooze that a failover ends': snoozed().fault('outages', 'a', 'frozen').finish(2),
    'a saved snooze that a restart ends': delivered()
      .snooze(2 * LONG_MS)
      .wait(LONG_MS)
      .kill('a')
      .finish(2),
  },
);

const strayed = () => run().pause().resume(true);

rule(
  'delivery while paused',
  {
    'deliveries before and after a pause': run().finish(1).pause().resume().finish(2),
    'a pull that was sent before the pause': run().deliver(1).pause().late().resume().finish(1, 2),
    'a response after the resume was sent': run().pause().deliver(1).resume().late().finish(1, 2),
    'a stray resume of an earlier pause': strayed().pause().finish(1, 2).resume(),
    'a pause before an accepted loss': run().pause().breach().finish(1, 2).resume(),
  },
  {
    'a delivery in a pause': run().pause().finish(1).resume().finish(2),
    'a pause that a restart ends': run().pause().kill('a').finish(1).resume().finish(2),
    'a pause that a reset ends': run().pause().reset(2).finish(2).resume(),
    'a stray resume of the same pause': run().pause().finish(1).resume(true).finish(2),
    'a stray resume before the cluster converged': strayed()
      .converge()
      .wait(LONG_MS)
      .pause()
      .finish(1)
      .resume()
      .finish(2),
  },
);
