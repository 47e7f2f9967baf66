/**
 * Maps each documented guarantee, by section, to the test that proves it.
 * `test/docs/guarantees.test.ts` checks that each test runs and can fail. The invariants that hold
 * under any failure are in `test/simulator/checks/invariant-ids.ts`.
 */

/** Maps a guarantee to `<file>: <test name>`. */
type Proofs = Readonly<Record<string, string>>;

export function parseProof(proof: string): [file: string, name: string] {
  const [, file = '', name = ''] = /^([^:]+): (.+)$/.exec(proof) ?? [];
  return [file, name];
}

/** Each of these also has a mutant in `test/mutants/`, which its test must kill. */
export const FEATURE_GUARANTEES: Readonly<Record<string, Proofs>> = {
  'docs/reference/jobs.md#work': {
    'The results of a job are appended exactly once':
      'test/client/events/work.test.ts: appends the results of a job once, although it runs twice',
  },
};

export const GUARANTEES: Readonly<Record<string, Proofs>> = {
  ...FEATURE_GUARANTEES,
  'docs/guarantees.md#the-promise': {
    'An acknowledged entry and its key survive a restart of the master':
      'test/processes/replication/recovery.test.ts: recovers every message and idempotency key, on another port, in the next epoch',
    'Every secondary converges to the log of the newest master':
      'test/lib/core/log/apply.test.ts: ends with exactly the log of the last master, in 300 random histories',
    'Anything that a master accepts can be replicated, read, stored and recovered':
      'test/processes/appends/largest.test.ts: is replicated, read, read from disk, and recovered from a secondary',
    'A log of any number of epochs can be replicated and recovered':
      'test/processes/replication/epochs.test.ts: is replicated, recovered from disk and from a secondary, and accepts appends',
    'No frame can exhaust the epochs':
      'test/processes/replication/epochs.test.ts: is reused by each following master, which still accepts appends',
    'A node that lost its data is complete again once it has caught up':
      'test/processes/replication/recovery.test.ts: is complete again once it has every entry that existed when it rejoined',
    'A rolling restart that waits for readiness loses nothing that all nodes had acknowledged':
      'test/processes/upgrades/roll-out.test.ts: keeps every w=all append, because a node is ready only once it has caught up',
  },
  'docs/guarantees.md#what-each-w-survives': {
    'An append is acknowledged once `w` nodes have stored it':
      'test/processes/appends/write-concern.test.ts: returns 201 once w nodes store the message, and lists them',
    'A node under two names counts once':
      'test/lib/core/master-recovery.test.ts: counts a node once even if two names lead to it',
    'A restarted node counts only for what it still has':
      'test/lib/core/replication/progress.test.ts: from a new incarnation replaces the acked length, up or down',
    'With disks all processes may be killed at once':
      'test/processes/storage/disk.test.ts: keep every acknowledged append after SIGKILL of all nodes, FSYNC=always',
    'A master without secondaries keeps its whole log across a kill':
      'test/processes/storage/disk.test.ts: recover a lone master from its own disk, in the next epoch',
    'A master may be killed at any instant':
      'test/processes/storage/disk-kill.test.ts: a master that is killed at a random time keeps every acknowledged append',
    'A record torn by a crash is dropped and logged':
      'test/processes/storage/disk.test.ts: has its torn tail dropped, with a warning',
    'A corrupt log is not served':
      'test/processes/storage/disk.test.ts: with a corrupt record causes exit code 65; a secondary catches up once the file is moved',
    'A master with a full disk rejects appends and loses nothing':
      'test/processes/storage/disk.test.ts: on the master returns 507, loses nothing, and accepts appends once there is space',
    'A secondary with a full disk delays no other node':
      'test/processes/storage/disk.test.ts: on a secondary blocks only appends that need it, and it catches up once there is space',
    'Only one process can use a data directory':
      'test/processes/storage/disk.test.ts: that another process uses causes exit code 75 and does not disturb that process',
    'Truncated entries are logged and saved to a file':
      'test/processes/storage/disk.test.ts: save truncated entries in a side file and log the truncation',
  },
  'docs/guarantees.md#what-each-read-shows': {
    '`local`: a tail is notified of the first truncated seq':
      'test/processes/reads/tail-resets.test.ts: gets a reset with the first truncated seq, from the node that had them and from others',
    '`majority`: never returns entries that are truncated later':
      'test/lib/api/read/read-concern.test.ts: does not reset a tail when uncommitted entries are truncated',
    '`majority` with `minSeq`: a client reads its own writes':
      'test/lib/api/read/read-concern.test.ts: waits with `minSeq` until that seq is committed',
    '`linearizable`: returns everything acknowledged before the read':
      'test/processes/elections/reads.test.ts: returns every earlier acknowledged append, on every member',
  },
  'docs/guarantees.md#order-and-retries': {
    'All nodes return the same bytes':
      'test/lib/api/read/identical-reads.test.ts: returns identical bytes for any history, key, message and page',
    'Message 4 is never visible before message 3':
      'test/processes/replication/replicate.test.ts: shows 1 - 1 - 1 - 1,2,3,4 when it receives 1, 3, 4, 2',
    'A secondary stores each message once, despite lost acks and retries':
      'test/processes/replication/catch-up.test.ts: without duplicates when its acks are lost or it fails at random',
    'An idempotency key appends once':
      'test/processes/appends/api.test.ts: deduplicates appends by idempotency key, quoted or not',
    'A keyed batch is never split across frames':
      'test/lib/replication/fetch-route.test.ts: splits frames by message count and bytes, but never within a keyed append',
    'A keyed batch arrives intact over a slow link':
      'test/processes/replication/slow-link.test.ts: receives a keyed batch of 1 MB intact, without delaying other appends',
    'A browser gets each message once, in order':
      'test/browser/events.test.ts: resumes on a restarted, empty secondary once it catches up, without gaps or duplicates',
    'A tail is reset when the log is replaced':
      'test/processes/reads/tail-resets.test.ts: to a cluster that lost its memory gets an immediate reset and then the whole new log',
    'A tail is not reset because a node is behind':
      'test/processes/reads/tail-resets.test.ts: resumes at any node, even one that has just restarted empty',
    'The tail of a client fails over from a partitioned node':
      'test/client/cluster.test.ts: fails a tail and reads over from a secondary that is partitioned from the master',
    'A stalled tail uses bounded memory':
      'test/processes/http/endpoints-connections.test.ts: use less than 64 MB when 20 of them tail a growing log',
    'Blocked clients do not delay other clients':
      'test/processes/http/endpoints-connections.test.ts: are limited to 10,000; the next gets 503 and nothing is appended',
  },
  'docs/guarantees.md#consumers': {
    'A message that is not acknowledged in time is delivered again':
      'test/lib/consumers/consumer.test.ts: redelivers a message, and wakes a pull',
    'Workers get the messages of one key in order':
      'test/client/consume/consume.test.ts: shares the matches among workers, in order per key, with few requests',
    'A dead letter blocks only its own key':
      'test/lib/consumers/consumer.test.ts: blocks only the key of a dead letter, until that is acknowledged',
    'A failover repeats no acknowledged message':
      'test/processes/consumers/consumers.test.ts: keep long polls through handovers and a crash, and repeat no acknowledged message',
    'A pull waits for a majority':
      'test/lib/consumers/coordinator.test.ts: ends when a majority has its version',
    'A result is in the log exactly once':
      'test/client/consume/consume.test.ts: continues through a failover, with each result in the log once',
    'No message is delivered before it is due':
      'test/processes/consumers/delays.test.ts: a snooze keeps its due time through a failover',
    'A pause and a reset survive a crash':
      'test/processes/consumers/delays.test.ts: a forwarded pause and reset survive a crash of all members, and a retry changes nothing',
    'Consumers write no entries':
      'test/lib/api/consumers.test.ts: delivers one message by default, and writes nothing to the log',
  },
  'docs/internals/recovery.md#how-a-master-starts': {
    'A new master adopts the most up-to-date log':
      'test/lib/core/recovery/recovery.test.ts: truncates a local suffix that the best log does not have',
    'A request for an earlier incarnation of a node changes nothing':
      'test/processes/replication/recovery.test.ts: rejects frames and ignores prepares that are addressed to another incarnation',
    'An older master is fenced':
      'test/processes/replication/recovery.test.ts: is fenced permanently, reports it, and returns 503 to waiting clients',
    'An ack with a higher epoch fences a master':
      'test/lib/core/master-fencing.test.ts: by an ack with a higher epoch ends all waits, rejects appends and still serves reads',
  },
  'docs/internals/recovery.md#who-may-take-over': {
    'A new master waits for a paused node that may have the only copy of an entry':
      'test/processes/replication/recovery.test.ts: waits while the only other copy of an acknowledged entry is unreachable',
    'A new master creates no new log while a node that had one is down':
      'test/lib/core/recovery/recovery-promises.test.ts: prevents a new log after reporting one in the poll, although it is now down',
    'A master with a disk does not wait for a paused node':
      'test/processes/replication/recovery.test.ts: does not wait if it has a disk, because its own log counts',
    'Without a majority nothing is adopted or appended':
      'test/processes/replication/recovery.test.ts: stays recovering, rejects appends with 503, and recovers once one secondary is up',
    'A hung secondary delays startup by at most `RECOVERY_TIMEOUT_MS`':
      'test/processes/replication/recovery.test.ts: delays the recovery by RECOVERY_TIMEOUT_MS and is then retried',
  },
  'docs/internals/recovery.md#how-a-master-is-elected': {
    'A master that dies is replaced, and rejoins as a secondary':
      'test/processes/elections/elections.test.ts: is replaced, and rejoins as a secondary',
    'A retry appends a `w=1` entry that the next master lacks exactly once':
      'test/processes/elections/fencing.test.ts: returns 503 fenced; the new master does not have the entry and appends it once',
    'An entry that the next master has is found by its key':
      'test/processes/elections/fencing.test.ts: returns 503 fenced; the new master has the entry and deduplicates the retry',
    'A log is created only when all members have responded':
      'test/processes/elections/elections.test.ts: creates a log only once all members have responded',
    'Without a majority no node accepts appends':
      'test/processes/elections/elections.test.ts: leaves a lone member that returns 503 no-master for appends and still serves reads',
    'Without a majority no node serves a linearizable read':
      'test/processes/elections/reads.test.ts: returns 503 at a master that cannot reach a majority',
    'A deposed master that resumes follows the newer master':
      'test/lib/core/node.test.ts: becomes a secondary when it accepts a newer ballot',
    'A leadership transfer loses nothing':
      'test/processes/elections/handover.test.ts: makes the requested member the master and loses nothing',
    'Appends wait until a leadership transfer ends':
      'test/processes/elections/handover.test.ts: returns 503 if the target hangs; appends wait meanwhile and then succeed',
    'Members respond as `openapi.yaml` describes, in every role':
      'test/openapi/members.test.ts: responds to clients as documented, in every role',
  },
  'docs/internals/recovery.md#how-members-change': {
    'A new disk counts once it has the voter slot of the lost disk; then another disk may be lost':
      'test/processes/elections/disks.test.ts: catches up and serves reads, but counts for w only once it is readmitted',
    'An operator can force recovery after the loss of too many disks':
      'test/processes/elections/disks.test.ts: elects a master from the responding members when two of three disks are lost',
    'The stored member list overrides `MEMBERS`':
      'test/processes/elections/disks.test.ts: only supplies addresses when it differs from the stored member list',
    'A read replica counts toward no quorum':
      'test/lib/core/membership-changes.test.ts: receives the log but counts toward neither w nor the quorum',
    'A read replica is promoted once it has all committed entries':
      'test/lib/core/membership-changes.test.ts: admits a node only once it has all committed entries',
    'Members change one at a time':
      'test/lib/core/membership-changes.test.ts: does not start until a majority has the previous list',
  },
};
