/** Bugs in a secondary: which frames it accepts, buffers, exposes, truncates and acknowledges. */
import type { Bugs } from './mutant.ts';

export const SECONDARY_BUGS: Bugs = {
  'server/core/secondary.ts': {
    'a secondary acks a frame before applying it': {
      text: 'let rejection: Rejection | null;',
      replacement: `const early = frame.from + frame.messages.ends.length - 1;
      pending.onResponse({
        kind: 'ack',
        ack: { bootId: this.bootId, logId: frame.logId, epoch: frame.epoch, length: early },
      });
      let rejection: Rejection | null;`,
      breaks: ['ack-matches-log'],
    },
    'an ack includes buffered entries': {
      text: 'const ack = { bootId: this.bootId, logId, epoch, length: this.length, ...table };',
      replacement: `const received = Math.max(this.length, ...this.#applier.bufferedSeqs());
    const ack = { bootId: this.bootId, logId, epoch, length: received, ...table };`,
      breaks: ['ack-matches-log'],
    },
    'an ack includes entries that are not durable yet': {
      text: 'if (this.length < Math.min(frame.length, this.log.length)) return null;',
      replacement: `const { bootId, log } = this;
    if (frame.length > 0) {
      const { logId, epoch } = frame;
      return { kind: 'ack', ack: { bootId, logId, epoch, length: log.length } };
    }`,
      breaks: ['ack-matches-log'],
    },
    'a secondary exposes entries that are not durable yet': {
      text: `get length(): number {
    return this.replica.durableLength;`,
      replacement: `get length(): number {
    return this.log.length;`,
      breaks: ['visible-entries-durable'],
    },
    'a secondary counts buffered entries as visible': {
      text: `get length(): number {
    return this.replica.durableLength;`,
      replacement: `get length(): number {
    return this.replica.durableLength + this.#applier.bufferedCount;`,
      breaks: ['visible-length-monotonic'],
    },
    'a secondary ignores prepares': {
      text: 'this.#applier.applyHeartbeat(request);',
      breaks: ['available-after-faults'],
    },
  },
  'server/core/log/replica.ts': {
    'the durable length includes entries that are not synced yet': {
      text: 'return Math.min(this.log.length, this.#journal.durableLength);',
      replacement: 'return this.log.length;',
      breaks: ['visible-entries-durable'],
      test: [
        'server/core/log/replica.test.ts',
        'counts no entries until everything before its newest epoch is durable',
      ],
    },
    'truncation keeps the idempotency keys of the truncated entries': {
      text: 'this.keys.truncate(length);',
      breaks: ['keys-replicated'],
      test: [
        'server/core/log/replica.test.ts',
        'truncates entries, keys and epochs together, and counts the discarded entries',
      ],
    },
    'a secondary does not record the ballot that it promised': {
      text: 'this.#ballot = newerBallot(this.#ballot, ballot);',
      breaks: ['available-after-faults'],
    },
    'a promise is not persisted': {
      text: 'this.#durableBallot !== this.#ballot && this.#journal.promise(this.#ballot)',
      replacement: 'this.#durableBallot !== this.#ballot',
      breaks: ['promise-before-prepare', 'no-data-loss'],
    },
    'entries are appended in memory although the disk is full': {
      text: 'if (!this.#journal.append(this.log, messages, ballot, keys, later)) return false;',
      replacement: 'this.#journal.append(this.log, messages, ballot, keys, later);',
      breaks: ['convergence', 'available-after-faults'],
      test: ['server/core/log/replica.test.ts', 'changes nothing when the disk is full'],
    },
  },
  'server/core/log/apply.ts': {
    'frames with a stale ballot are accepted': {
      text: `if (!isCurrentBallot && compareBallots(frame, ballot) < 0) {
      return { kind: 'rejected', problem: 'stale-epoch', epoch: ballot.epoch };
    }`,
      breaks: ['ack-matches-log', 'acked-length-matches-acks', 'truncate-only-conflicts'],
      test: [
        'server/core/log/apply-completeness.test.ts',
        'is rejected with stale-epoch if it is from an older master',
      ],
    },
    'frames from the previous epoch are accepted': {
      text: 'compareBallots(frame, ballot) < 0',
      replacement: 'compareBallots(frame, ballot) < -1',
      breaks: ['ack-matches-log', 'acked-length-matches-acks', 'truncate-only-conflicts'],
      test: [
        'server/core/log/apply-completeness.test.ts',
        'is rejected with stale-epoch if it is from an older master',
      ],
    },
    'frames with the current ballot are rejected as stale': {
      text: '!isCurrentBallot && compareBallots(frame, ballot) < 0',
      replacement: 'isCurrentBallot || compareBallots(frame, ballot) < 0',
      breaks: ['available-after-faults'],
    },
    'frames from a different log are accepted': {
      text: 'if (logId !== null && frame.logId !== logId && isBound) {',
      replacement: 'if (logId === undefined && isBound) {',
      breaks: ['no-second-log'],
      test: [
        'server/core/log/apply-completeness.test.ts',
        'is rejected with log-mismatch if it has no bootId',
      ],
    },
    'frames are accepted before the epoch lists have been compared': {
      text: "if ((frame.writer !== '' && !isCompared) || !this.#canContinueList(frame)) {",
      replacement: 'if (!this.#canContinueList(frame)) {',
      breaks: ['ack-matches-log', 'total-order'],
    },
    'the tail of an epoch list is accepted without the omitted prefix': {
      text: "if ((frame.writer !== '' && !isCompared) || !this.#canContinueList(frame)) {",
      replacement: "if (frame.writer !== '' && !isCompared) {",
      breaks: ['total-order'],
      test: [
        'server/core/log/apply.test.ts',
        'rejects an out-of-order part, and still accepts the whole list',
      ],
    },
    'only the last part of a multi-part epoch list is used': {
      text: 'return partial === null ? epochs : partial.starts.concat(epochs);',
      replacement: 'return epochs;',
      breaks: ['ack-matches-log', 'crash'],
    },
    'a conflicting message at an existing seq is not rejected': {
      text: 'if (seq !== null) return',
      replacement: 'if (seq === 0) return',
      breaks: ['total-order'],
      test: [
        'server/core/log/apply.test.ts',
        'that conflicts before the truncation point: diverged {"seq":2,"length":4}',
      ],
    },
    'entries buffered under an older epoch are applied under a newer one': {
      text: `#forgetMaster(): void {
    this.#holdBack.clear();`,
      replacement: '#forgetMaster(): void {',
      breaks: ['ack-matches-log', 'total-order'],
    },
    'an out-of-order frame is applied at once': {
      text: 'this.#holdBackFrame(frame);',
      replacement: `if (frame.from <= nextSeq + 1000) return this.#appendFrame(frame, nextSeq - frame.from);
      this.#holdBackFrame(frame);`,
      breaks: ['no-livelock'],
      test: [
        'server/core/log/apply.test.ts',
        'starts an epoch without an entry once all entries before it are present',
      ],
    },
    'buffered entries are not applied when the gap closes': {
      text: 'const buffered = this.#bufferedFrom(frame.from + frame.messages.ends.length);',
      replacement: 'const buffered = this.#bufferedFrom(0);',
      breaks: ['gap-closes'],
    },
    'a buffered batch is not written atomically': {
      text: 'for (let seq = from; message !== undefined; message',
      replacement: 'for (let seq = from; message !== undefined && run.length === 0; message',
      breaks: ['keyed-append-atomic'],
      test: [
        'server/core/log/apply.test.ts',
        'that spans many epochs is written atomically, together with the buffered entries',
      ],
    },
    'a duplicate frame is stored twice': {
      text: 'const local = sliceMessages(frame.messages, skipped);',
      replacement: 'const local = sliceMessages(frame.messages, 0);',
      breaks: ['ack-matches-log', 'total-order'],
    },
    'a divergent suffix is never truncated': {
      text: 'if (shared >= length) return true;',
      replacement: 'if (shared >= 0) return true;',
      breaks: ['ack-matches-log'],
      test: ['server/core/log/apply.test.ts', 'that replaces truncated entries: abCDE'],
    },
    'truncation removes one entry too few': {
      text: 'this.#replica.truncate(shared)',
      replacement: 'this.#replica.truncate(shared + 1)',
      breaks: ['ack-matches-log'],
      test: ['server/core/log/apply.test.ts', 'that replaces truncated entries: abCDE'],
    },
    'truncation removes one entry too many': {
      text: 'this.#replica.truncate(shared)',
      replacement: 'this.#replica.truncate(Math.max(0, shared - 1))',
      breaks: ['truncate-only-conflicts'],
      test: ['server/core/log/apply.test.ts', 'beyond the truncation point: ab+4+5'],
    },
    'the idempotency keys in a frame are dropped': {
      text: 'const local = keys.filter(([seq]) => seq >= first);',
      replacement: 'const local = keys.filter(([seq]) => seq < 0);',
      breaks: ['keys-replicated'],
    },
    'the idempotency keys of buffered entries are dropped': {
      text: 'key: keys.get(from + i),',
      replacement: 'key: keys.get(-from - i),',
      breaks: ['keys-replicated'],
    },
    'a caught-up secondary does not write the epoch start marker of the new master': {
      text: 'return !start || this.#replica.beginEpoch(start);',
      replacement: 'return !start || start.firstSeq > 0;',
      breaks: ['ack-matches-log'],
    },
    'an epoch start marker is written before all earlier entries': {
      text: 'const start = this.#masterEpochs && findEpochStart(this.#masterEpochs, this.#replica.log.length + 1);',
      replacement: 'const start = this.#masterEpochs?.at(-1);',
      breaks: ['epochs-in-order'],
    },
  },
  'server/core/ballot.ts': {
    'two ballots with the same epoch compare as equal': {
      text: 'return a.writer < b.writer ? -1 : 1;',
      replacement: 'return 0;',
      breaks: ['takeover-safety'],
      test: [
        'server/core/ballot.test.ts',
        'orders by epoch, then by writer, with an unnamed writer first',
      ],
    },
  },
  'server/core/log/hold-back.ts': {
    'the hold-back buffer is unbounded': {
      text: 'return to <= length + BUFFERED_MESSAGES_MAX && this.#bytes + bytes <= BUFFERED_BYTES_MAX;',
      replacement: 'return to + bytes + length > 0;',
      breaks: ['bounded'],
    },
  },
  'server/core/log/epochs.ts': {
    'the divergence point of two logs is one entry too late': {
      text: 'return Math.min(seq - 1, length);',
      replacement: 'return Math.min(seq, length);',
      breaks: ['ack-matches-log'],
      test: ['server/core/log/apply.test.ts', 'beyond the truncation point: ab+4+5'],
    },
    'the divergence point of two logs is one entry too early': {
      text: 'return Math.min(seq - 1, length);',
      replacement: 'return Math.max(0, Math.min(seq - 2, length));',
      breaks: ['truncate-only-conflicts'],
    },
  },
  'server/core/log/log.ts': {
    'truncation leaves the epoch list unchanged': {
      text: 'this.#epochs = epochs;',
      breaks: ['epochs-in-order'],
      test: [
        'server/core/log/apply.test.ts',
        'ends with exactly the log of the last master, in 300 random histories',
      ],
    },
    'truncation drops the epoch that starts at the last remaining entry': {
      text: 'countStarts(this.#epochs, length)',
      replacement: 'countStarts(this.#epochs, length - 1)',
      breaks: ['ack-matches-log', 'epochs-in-order'],
    },
  },
  'server/core/keys/idempotency.ts': {
    'the key table still points to truncated entries': {
      text: 'this.#tables.at(-1)?.truncate(left);',
      breaks: ['keys-replicated'],
      test: ['server/core/keys/idempotency.test.ts', 'matches the model after every step, hashed'],
    },
  },
};
