/** Bugs of a secondary: what it takes in, holds back, shows, cuts off, and says. */
import type { Bugs } from './mutant.ts';

export const ON_SECONDARIES: Bugs = {
  'secondary.ts': {
    'a secondary acks a frame before it has applied it': {
      text: 'let refusal: Refusal | null;',
      replacement: `const early = frame.from + frame.messages.ends.length - 1;
      unanswered.onAnswer({
        kind: 'ack',
        ack: { bootId: this.bootId, logId: frame.logId, epoch: frame.epoch, length: early },
      });
      let refusal: Refusal | null;`,
      breaks: ['ack-is-a-fact'],
    },
    'an ack counts what is held back': {
      text: 'const ack = { bootId: this.bootId, logId, epoch, length: this.length };',
      replacement: `const received = Math.max(this.length, ...this.#applier.heldSeqs());
    const ack = { bootId: this.bootId, logId, epoch, length: received };`,
      breaks: ['ack-is-a-fact'],
    },
    'an ack counts what is not on the disk yet': {
      text: 'if (this.length < Math.min(frame.length, this.log.length)) return null;',
      replacement: `const { bootId, log } = this;
    if (frame.length > 0) {
      const { logId, epoch } = frame;
      return { kind: 'ack', ack: { bootId, logId, epoch, length: log.length } };
    }`,
      breaks: ['ack-is-a-fact'],
    },
    'a secondary shows what is not on its disk yet': {
      text: 'get length(): number {\n    return this.replica.durableLength;',
      replacement: 'get length(): number {\n    return this.log.length;',
      breaks: ['shown-is-durable'],
    },
    'a secondary shows as many entries as it has received': {
      text: 'get length(): number {\n    return this.replica.durableLength;',
      replacement:
        'get length(): number {\n    return this.replica.durableLength + this.#applier.heldCount;',
      breaks: ['shown-never-shrinks'],
    },
    'a secondary takes no notice of prepares': {
      text: 'this.#applier.hear(request);',
      breaks: ['works-again'],
    },
  },
  'log/replica.ts': {
    'a node shows what is not on its disk yet': {
      text: 'return Math.min(this.log.length, this.#journal.durableLength);',
      replacement: 'return this.log.length;',
      breaks: ['shown-is-durable'],
    },
    'a cut leaves the keys of what is cut off': {
      text: 'this.keys.truncate(length);',
      breaks: ['keys-travel'],
    },
    'a secondary gives its promise and does not keep it': {
      text: 'this.#ballot = newerBallot(this.#ballot, ballot);',
      breaks: ['works-again'],
    },
    'a promise is not written to the disk': {
      text: 'this.#durableBallot !== this.#ballot && this.#journal.promise(this.#ballot)',
      replacement: 'this.#durableBallot !== this.#ballot',
      breaks: ['promised-before-asked', 'no-loss'],
    },
    'what has no room on the disk is shown all the same': {
      text: 'if (!this.#journal.append(this.log, messages, ballot, keys, later)) return false;',
      replacement: 'this.#journal.append(this.log, messages, ballot, keys, later);',
      breaks: ['convergence', 'works-again'],
    },
  },
  'log/apply.ts': {
    'frames of an older epoch are taken': {
      text: `if (!isKnown && compareBallots(frame, ballot) < 0) {
      return { kind: 'refused', problem: 'stale-epoch', epoch: ballot.epoch };
    }`,
      breaks: ['ack-is-a-fact', 'acked-length-is-told', 'cut-only-what-differs'],
    },
    'frames of the epoch before are taken': {
      text: 'compareBallots(frame, ballot) < 0',
      replacement: 'compareBallots(frame, ballot) < -1',
      breaks: ['ack-is-a-fact', 'acked-length-is-told', 'cut-only-what-differs'],
    },
    'frames of the present epoch are refused as stale': {
      text: '!isKnown && compareBallots(frame, ballot) < 0',
      replacement: 'isKnown || compareBallots(frame, ballot) < 0',
      breaks: ['works-again'],
    },
    'frames of a foreign log are taken': {
      text: 'if (logId !== null && frame.logId !== logId && isBound) {',
      replacement: 'if (logId === undefined && isBound) {',
      breaks: ['no-second-log'],
    },
    'frames are taken from a master whose epochs were not compared with ours': {
      text: "if ((frame.writer !== '' && !isCompared) || !this.#goesOn(frame)) {",
      replacement: 'if (!this.#goesOn(frame)) {',
      breaks: ['ack-is-a-fact', 'total-order'],
    },
    'the end of a list of epochs is taken by who does not have what is left out': {
      text: "if ((frame.writer !== '' && !isCompared) || !this.#goesOn(frame)) {",
      replacement: "if (frame.writer !== '' && !isCompared) {",
      breaks: ['total-order'],
    },
    'of a list of epochs that comes in parts only the last one counts': {
      text: 'return told === null ? epochs : told.starts.concat(epochs);',
      replacement: 'return epochs;',
      breaks: ['ack-is-a-fact', 'crash'],
    },
    'another text at a seq that is there already is not refused': {
      text: 'if (seq !== null) return',
      replacement: 'if (seq === 0) return',
      breaks: ['total-order'],
    },
    'what was held back under an older epoch is shown under a newer one': {
      text: `#forgetMaster(): void {
    this.#held.clear();`,
      replacement: '#forgetMaster(): void {',
      breaks: ['ack-is-a-fact', 'total-order'],
    },
    'a frame ahead of its turn is shown at once': {
      text: 'if (known < 0) this.#hold(frame);',
      replacement: 'if (known < -1000) this.#hold(frame);',
      breaks: ['time-passes'],
    },
    'what was held back is not shown when the gap closes': {
      text: 'const held = this.#heldFrom(frame.from + frame.messages.ends.length);',
      replacement: 'const held = this.#heldFrom(0);',
      breaks: ['gap-closes'],
    },
    'a batch that was held back is written in parts': {
      text: 'for (let seq = from; message !== undefined; message',
      replacement: 'for (let seq = from; message !== undefined && run.length === 0; message',
      breaks: ['keyed-append-is-whole'],
    },
    'a frame that comes twice is stored twice': {
      text: 'const own = sliceMessages(frame.messages, known);',
      replacement: 'const own = sliceMessages(frame.messages, 0);',
      breaks: ['ack-is-a-fact', 'total-order'],
    },
    'nothing is ever cut off': {
      text: 'if (shared >= length) return true;',
      replacement: 'if (shared >= 0) return true;',
      breaks: ['ack-is-a-fact'],
    },
    'one entry too few is cut off': {
      text: 'this.#replica.cut(shared)',
      replacement: 'this.#replica.cut(shared + 1)',
      breaks: ['ack-is-a-fact'],
    },
    'one entry too many is cut off': {
      text: 'this.#replica.cut(shared)',
      replacement: 'this.#replica.cut(Math.max(0, shared - 1))',
      breaks: ['cut-only-what-differs'],
    },
    'the keys in a frame are lost': {
      text: 'const own = keys.filter(([seq]) => seq >= first);',
      replacement: 'const own = keys.filter(([seq]) => seq < 0);',
      breaks: ['keys-travel'],
    },
    'the keys of what is held back are lost': {
      text: 'key: keys.get(from + i),',
      replacement: 'key: keys.get(-from - i),',
      breaks: ['keys-travel'],
    },
    'a secondary that has all a new master took over is not taken for as new as it': {
      text: 'return !start || this.#replica.beginEpoch(start);',
      replacement: 'return !start || start.firstSeq > 0;',
      breaks: ['ack-is-a-fact'],
    },
    'a new epoch is begun before all is there that was when it began': {
      text: 'const start = this.#starts && startAt(this.#starts, this.#replica.log.length + 1);',
      replacement: 'const start = this.#starts?.at(-1);',
      breaks: ['epochs-in-order'],
    },
  },
  'ballot.ts': {
    'two masters of one epoch look alike': {
      text: 'return a.writer < b.writer ? -1 : 1;',
      replacement: 'return 0;',
      breaks: ['takeover-by-rule'],
    },
  },
  'log/hold-back.ts': {
    'what is held back has no bound': {
      text: 'return to <= length + HELD_MESSAGES_MAX && this.#bytes + bytes <= HELD_BYTES_MAX;',
      replacement: 'return to + bytes + length > 0;',
      breaks: ['bounded'],
    },
  },
  'log/epochs.ts': {
    'two logs are found to part one entry too late': {
      text: 'return Math.min(seq - 1, length);',
      replacement: 'return Math.min(seq, length);',
      breaks: ['ack-is-a-fact'],
    },
    'two logs are found to part one entry too early': {
      text: 'return Math.min(seq - 1, length);',
      replacement: 'return Math.max(0, Math.min(seq - 2, length));',
      breaks: ['cut-only-what-differs'],
    },
  },
  'log/log.ts': {
    'a cut leaves the list of epochs as it was': {
      text: 'this.#epochs = epochs;',
      breaks: ['epochs-in-order'],
    },
    'a cut forgets the epoch that began with the last entry that stays': {
      seed: 502,
      text: 'countStarts(this.#epochs, length)',
      replacement: 'countStarts(this.#epochs, length - 1)',
      breaks: ['ack-is-a-fact', 'epochs-in-order'],
    },
  },
  'log/idempotency.ts': {
    'a key still leads to entries that were cut off': {
      text: 'this.#tables.at(-1)?.truncate(left);',
      breaks: ['keys-travel'],
    },
  },
};
