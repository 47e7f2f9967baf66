/**
 * Maps each documented guarantee, by section, to the test that proves it.
 * `test/docs/guarantees.test.ts` checks that each test runs and can fail. The invariants that hold
 * under any failure are in `test/simulator/invariant-ids.ts`.
 */

/** Maps a guarantee to `<file>: <test name>`. */
type Proofs = Readonly<Record<string, string>>;

export const GUARANTEES: Readonly<Record<string, Proofs>> = {
  'docs/guarantees.md#the-promise': {
    'An acknowledged entry and its key survive a restart of the master':
      'test/processes/recovery.test.ts: has every message, on another port, under the next epoch; keys still append once',
    'Every secondary converges to the log of the newest master':
      'test/lib/core/log/apply.test.ts: leaves exactly the log of the last, in 300 random histories',
    'Anything that a master accepts can be replicated, read, stored and recovered':
      'test/processes/largest.test.ts: is replicated, read, read from disk, and recovered from a secondary',
    'A log of any number of epochs can be replicated and recovered':
      'test/processes/epochs.test.ts: is replicated, recovered from disk and from a secondary, and goes on',
    'No frame can exhaust the epochs':
      'test/processes/epochs.test.ts: leaves one for the next master, and for the one after that',
    'A node that lost its data is complete again once it has caught up':
      'test/processes/recovery.test.ts: is complete again when it has all that there was when it was met',
    'A rolling restart that waits for readiness loses nothing that all nodes had acknowledged':
      'test/processes/roll-out.test.ts: keeps what all had acknowledged, since a node is ready when it has that',
  },
  'docs/guarantees.md#what-each-w-survives': {
    'An append is acknowledged once `w` nodes have stored it':
      'test/processes/write-concern.test.ts: answers when w nodes hold the message, and says which',
    'A node under two names counts once':
      'test/lib/core/master-recovery.test.ts: counts one node once, whatever names it goes by',
    'A restarted node counts only for what it still has':
      'test/lib/core/replication/progress.test.ts: takes a new incarnation at its word, up or down',
    'With disks all processes may be killed at once':
      'test/processes/disk.test.ts: have all that was acknowledged after SIGKILL of all, FSYNC=always',
    'A master without secondaries keeps its whole log across a kill':
      'test/processes/disk.test.ts: need nobody: a master alone has it all, under the next epoch',
    'A master may be killed at any instant':
      'test/processes/disk-kill.test.ts: a master that is killed at any instant has every append it acknowledged',
    'A record torn by a crash is dropped and logged':
      'test/processes/disk.test.ts: loses a tail that a crash tore, with a line in the log',
    'A corrupt log is not served':
      'test/processes/disk.test.ts: with a damaged record stops it: 65, and a secondary is refilled when it is away',
    'A master with a full disk rejects appends and loses nothing':
      'test/processes/disk.test.ts: of a master refuses appends with 507, loses nothing, and goes on when there is room',
    'A secondary with a full disk delays no other node':
      'test/processes/disk.test.ts: of a secondary is waited for; the others go on, and it catches up when there is room',
    'Only one process can use a data directory':
      'test/processes/disk.test.ts: that another process uses is refused with 75, and does that one no harm',
    'Truncated entries are logged and saved to a file':
      'test/processes/disk.test.ts: keep what they cut off in a side file, and say so',
  },
  'docs/guarantees.md#what-each-read-shows': {
    '`local`: a tail is notified of the first truncated seq':
      'test/processes/tail-resets.test.ts: is told from where, by the node that had them and by another one',
    '`majority`: never returns entries that are truncated later':
      'test/lib/api/read-concern.test.ts: resets no tail for what was cut off, as it was not told that',
    '`majority` with `minSeq`: a client reads its own writes':
      'test/lib/api/read-concern.test.ts: waits with `minSeq` until that is committed',
    '`linearizable`: returns everything acknowledged before the read':
      'test/processes/elections-reads.test.ts: shows on every member what was acknowledged before it',
  },
  'docs/guarantees.md#order-and-retries': {
    'All nodes return the same bytes':
      'test/lib/api/same-everywhere.test.ts: gives the same bytes for any history, key, text and page',
    'Message 4 is never visible before message 3':
      'test/processes/replicate.test.ts: shows 1 - 1 - 1 - 1,2,3,4 when it receives 1, 3, 4, 2',
    'A secondary stores each message once, despite lost acks and retries':
      'test/processes/catch-up.test.ts: when its acks are lost or it fails at random, and shows each message once',
    'An idempotency key appends once':
      'test/processes/api.test.ts: appends once for an idempotency key, quoted or not',
    'A keyed batch is never split across frames':
      'test/lib/replication/fetch-route.test.ts: ends a frame as a master does: by messages and bytes, never in a keyed append',
    'A keyed batch arrives intact over a slow link':
      'test/processes/slow-link.test.ts: gets a keyed batch of a megabyte whole, and the others do not wait for it',
    'A browser gets each message once, in order':
      'test/browser/events.test.ts: waits at a secondary that is still empty, and is filled late',
    'A tail is reset when the log is replaced':
      'test/processes/tail-resets.test.ts: to a cluster that has lost its memory is told so, at once, and gets the new log whole',
    'A tail is not reset because a node is behind':
      'test/processes/tail-resets.test.ts: goes on at any node, also at one that has just come back empty',
    'The tail of a client fails over from a partitioned node':
      'test/client/cluster.test.ts: leaves a secondary that its master cannot reach any more',
    'A stalled tail uses bounded memory':
      'test/processes/endpoints-connections.test.ts: cost no more when they follow a log that grows',
    'Blocked clients do not delay other clients':
      'test/processes/endpoints-connections.test.ts: are 10,000 at once; one more is refused before anything is appended',
  },
  'docs/recovery.md#how-a-master-starts': {
    'A new master adopts the most up-to-date log':
      'test/lib/core/recovery/recovery.test.ts: cuts off a tail of our own that the best log does not have',
    'A request for an earlier incarnation of a node changes nothing':
      'test/processes/recovery.test.ts: refuses what is for the incarnation before, and obeys nobody who speaks to that',
    'An older master is fenced':
      'test/processes/recovery.test.ts: is fenced: it stops for good, says so, and lets its waiters go',
    'An ack with a higher epoch fences a master':
      'test/lib/core/master-fencing.test.ts: by an ack of a higher epoch it answers all who wait, takes nothing any more, and can still be read',
  },
  'docs/recovery.md#who-may-take-over': {
    'A new master waits for a paused node that may have the only copy of an entry':
      'test/processes/recovery.test.ts: while the only other holder of an acknowledged entry is paused',
    'A new master creates no new log while a node that had one is down':
      'test/lib/core/recovery/recovery-promises.test.ts: had a log when it was polled: then no other one is born, though it is down now',
    'A master with a disk does not wait for a paused node':
      'test/processes/recovery.test.ts: and with a disk need not wait: what it has itself counts',
    'Without a majority nothing is adopted or appended':
      'test/processes/recovery.test.ts: stays recovering, takes nothing, and goes on when one secondary comes',
    'A hung secondary delays startup by at most `RECOVERY_TIMEOUT_MS`':
      'test/processes/recovery.test.ts: delays the start by the time-out of the recovery, and is asked again',
  },
  'docs/recovery.md#how-a-master-is-elected': {
    'A master that dies is replaced, and rejoins as a secondary':
      'test/processes/elections.test.ts: is replaced, and follows when it comes back',
    'A retry appends a `w=1` entry that the next master lacks exactly once':
      'test/processes/elections-fencing.test.ts: answers 503 fenced; the new master lacks the entry, and appends it once',
    'An entry that the next master has is found by its key':
      'test/processes/elections-fencing.test.ts: answers 503 fenced; the new master has the entry, and finds it by its key',
    'A log is created only when all members have responded':
      'test/processes/elections.test.ts: begins a log when all have answered, and not before',
    'Without a majority no node accepts appends':
      'test/processes/elections.test.ts: leaves a member alone that knows of no master, and takes no appends',
    'Without a majority no node serves a linearizable read':
      'test/processes/elections-reads.test.ts: is not answered by a master whom nobody answers',
    'A deposed master that resumes follows the newer master':
      'test/lib/core/node.test.ts: is a secondary when a newer ballot comes that it listens to',
    'A leadership transfer loses nothing':
      'test/processes/elections-handover.test.ts: makes the member that it names the master, and loses nothing',
    'Appends wait until a leadership transfer ends':
      'test/processes/elections-handover.test.ts: fails when the member that it names hangs; appends wait meanwhile, and are made',
    'Members respond as `openapi.yaml` describes, in every role':
      'test/openapi/members.test.ts: answers clients as described, in each role',
  },
  'docs/recovery.md#how-members-change': {
    'A new disk counts once it has the voter slot of the lost disk; then another disk may be lost':
      'test/processes/elections-disks.test.ts: is refilled and read, counts for no w until it is admitted, and counts then',
    'An operator can force recovery after the loss of too many disks':
      'test/processes/elections-disks.test.ts: takes over with who answers, when two disks of three are lost',
    'The stored member list overrides `MEMBERS`':
      'test/processes/elections-disks.test.ts: than the one beside the log says only where members are reached',
    'A read replica counts toward no quorum':
      'test/lib/core/members.test.ts: has the log, and counts for nothing',
    'A read replica is promoted once it has all committed entries':
      'test/lib/core/members.test.ts: are joined by who has all that is committed',
    'Members change one at a time':
      'test/lib/core/members.test.ts: do not change twice before a majority has the list',
  },
};
