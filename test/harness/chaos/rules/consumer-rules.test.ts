/** Handcrafted histories of a consumer, each with the violations that the checker must report. */
import {
  LONG_MS,
  ordered,
  rule,
  run,
  type Setup,
} from '../../../../harness/chaos/rules/consumer-history.ts';

rule(
  'missed message',
  {
    'a redelivery after a crash': run().deliver(1).finish(1, 2),
    'a trimmed match that is counted as skipped': run().trim(2, 1).finish(2),
    'a seq that was delivered before an accepted loss': run().deliver(1).breach().finish(2),
  },
  {
    'a match that is never delivered': run().finish(1),
    'a match that is not redelivered after a crash': run().finish(1).deliver(2),
    'a trimmed match that is not counted': run().trim(2).finish(2),
    'a skipped match that is not trimmed': run().trim(2, 1).finish(1),
    'a skipped match with holdRetention': run({ holdRetention: true }).trim(2, 1).finish(2),
    'a match after those of an accepted loss': run().finish(1).breach(),
  },
);

rule(
  'wrong delivery',
  { 'a message that is trimmed later': run().finish(1, 2).trimUnread(2) },
  {
    'a message that does not match': run().finish(1, 2).deliver(3),
    'a message that is not in the log': run().finish(1, 2).deliver(9),
  },
);

rule(
  'key out of order',
  {
    'any order without orderBy': run().finish(2, 1),
    'any order of messages without a key': run({ orderBy: 'user:' }).finish(2, 1),
    'the next message after an unconfirmed ack': ordered().deliver(1).result().ack(false).finish(2),
    'the next message after a skipped one': ordered().trim(2, 1).finish(2),
    'a replay after a restart': ordered().finish(1, 2).kill('a').deliver(1),
  },
  {
    'the later message first': ordered().finish(2, 1),
    'two messages of a key in flight': ordered().deliver(1, 2).kill('a').finish(1, 2),
    'a return to the earlier message': ordered()
      .deliver(1)
      .result()
      .ack(false)
      .finish(2)
      .deliver(1),
  },
);

const finished = (setup: Setup = {}) => run(setup).finish(1, 2);
const saved = (setup: Setup = {}) => finished(setup).wait(LONG_MS);
const FIXED = { master: 'a' };

rule(
  'acknowledged message returned',
  {
    'a redelivery after an unconfirmed ack': run()
      .finish(1)
      .deliver(2)
      .result()
      .ack(false)
      .deliver(2),
    'an election after a restart before the save': finished().kill('a').deliver(2),
    'an election after a failed sync': finished()
      .fault('diskFaults', 'a', 'failed sync')
      .deliver(2),
    'an election after a lost disk': saved().fault('diskFaults', 'a', 'wiped').deliver(2),
    'a restart after a full disk': finished()
      .fault('diskFaults', 'a', 'full')
      .wait(LONG_MS)
      .kill('a')
      .deliver(2),
    'a restart of a majority': finished(FIXED).kill('a').kill('b').deliver(2),
    'a recovery in memory without a secondary': saved({ ...FIXED, mode: 'memory' })
      .kill('a')
      .fault('outages', 'b', 'frozen')
      .deliver(2),
    'a replay with orderBy after a full disk, a trim and a restart': saved({ orderBy: 'key:' })
      .fault('diskFaults', 'b', 'full')
      .trim(2)
      .kill('a')
      .deliver(2),
    'a replay after an accepted loss': finished().breach().deliver(2),
  },
  {
    'a replay with orderBy after a trim and a restart': saved({ orderBy: 'key:' })
      .trim(2)
      .kill('a')
      .deliver(2),
    'a redelivery without a fault': finished().deliver(2),
    'a failover without a restart': finished().fault('outages', 'a', 'frozen').deliver(2),
    'a failover while the old master is down': finished().kill('a', LONG_MS).deliver(2),
    'a restart before the delivery': run().kill('a').finish(1, 2).deliver(2),
    'a restart after the redelivery': finished().deliver(2).kill('a'),
    'a restart of all nodes after the save': saved().kill('a').kill('b').kill('c').deliver(2),
    'a recovery that reaches all secondaries': finished({ ...FIXED, mode: 'memory' })
      .kill('a')
      .deliver(2),
  },
);

rule(
  'lost result',
  { 'a result that may be trimmed': run().finish(1).deliver(2).ack().trimUnread(4) },
  { 'an acknowledged message without a result': run().finish(1).deliver(2).ack() },
);

rule(
  'duplicate result',
  {
    'an ack after the result of an earlier attempt': run()
      .finish(1)
      .deliver(2)
      .result()
      .deliver(2)
      .ack(),
    'a second result after the first was trimmed': run()
      .deliver(1)
      .result()
      .deliver(1)
      .trim(5)
      .result()
      .ack()
      .finish(2),
  },
  {
    'a result of each attempt': run().deliver(1).result().finish(1, 2),
    'a second result before the first was trimmed': run().deliver(1).result().finish(1, 2).trim(5),
    'a second result after a restart': finished().kill('a').finish(2),
  },
);

const checked = (setup: Setup = {}) => finished(setup).checkpoint(3);

rule(
  'undone reset',
  {
    'a replay without new results': checked().reset(1).replay(1, 2),
    'a replay in order': checked({ orderBy: 'key:' }).reset(1).replay(1, 2),
    'messages that a reset passes over': run().deliver(1).reset(3),
    'a replay that the next reset ends': checked().reset(1).replay(1).checkpoint(2).reset(3),
    'a delivery that overlaps the reset': run().deliver(1).reset(2).late().finish(2),
    'a replay that overlaps the reset': finished().replay(2).reset(2).late(),
    'either position of a reset to a time': finished().reset(1, { high: 2 }).replay(2),
    'a reset before an accepted loss': run().reset(3).breach().finish(1, 2),
    'a replay that a trim overtakes': finished().reset(1).trim(2, 1).replay(2),
  },
  {
    'a delivery before the new position': run().reset(2).finish(1, 2),
    'the old position after a restart': run().reset(2).kill('a').finish(1, 2),
    'a replay that never happens': finished().reset(2),
    'a replay that a restart ends': finished().reset(1).replay(1).kill('a'),
    'a replay that is missing at a checkpoint': finished().reset(2).checkpoint(3).reset(3),
    'a lost reset after an earlier accepted loss': run().breach().reset(2).finish(1, 2),
  },
);

rule(
  'missed message',
  { 'an unfinished message after the checkpoint': run().finish(1).checkpoint(2).reset(3) },
  {
    'an unfinished message before the checkpoint': run().finish(1).checkpoint(3).reset(3),
    'a snoozed message that never returns': run().finish(1).deliver(2).snooze(100),
    'a new message after a reset': run().finish(1).reset(2),
    'an ack from before a reset that counts': run().finish(1).deliver(2).reset(2).deliver(2),
  },
);

rule(
  'acknowledged message returned',
  { 'one replay per reset': finished().reset(2).replay(2).reset(2).replay(2) },
  { 'a reset that takes effect twice': finished().reset(2).replay(2).replay(2) },
);

rule(
  'key out of order',
  { 'the first message of a key after a reset': ordered().reset(2).finish(2) },
  { 'a replay out of order': finished({ orderBy: 'key:' }).reset(1).replay(2, 1) },
);

const NEW_KEYS = { hasNewKeys: true };

rule(
  'duplicate result',
  { 'a second result with new keys': finished().reset(2, NEW_KEYS).finish(2) },
  { 'a second result after a replay': finished().reset(2).finish(2) },
);

rule(
  'lost result',
  {
    'a replay after one with new keys': finished().reset(2, NEW_KEYS).finish(2).reset(2).replay(2),
  },
  { 'no second result with new keys': finished().reset(2, NEW_KEYS).replay(2) },
);
