/** Bugs in consumers: their state machine, its replication and its recovery. */
import type { Bugs } from './mutant.ts';

export const CONSUMER_BUGS: Bugs = {
  'consumers/consumer.ts': {
    'consumers: a finished message does not unblock the next one of its key': {
      text: 'if (successor !== undefined) this.#open(successor, key);',
      breaks: ['matches-are-delivered', 'keys-in-order'],
    },
    'consumers: a trimmed open message is not counted as skipped': {
      text: 'state.skipped += 1 + blocked;',
      replacement: 'state.skipped += blocked;',
      breaks: ['matches-are-delivered', 'keys-in-order'],
    },
    'consumers: an uncommitted message is delivered': {
      text: 'else if (this.#search(committed))',
      replacement: 'else if (this.#search(committed + 1))',
      breaks: ['matches-are-delivered'],
    },
    'consumers: a failed message without a key is dropped': {
      text: 'if (message.attempts < this.state.settings.maxAttempts) {',
      replacement: `if (!this.#loadKeys().bySeq.has(message.seq)) return this.#close(message);
        if (message.attempts < this.state.settings.maxAttempts) {`,
      breaks: ['matches-are-delivered'],
    },
    'consumers: a new master does not know the keys of the open messages': {
      text: 'keys.byTag.set(tag, key);',
      breaks: ['keys-in-order'],
    },
  },
  'consumers/coordinator.ts': {
    'consumers: a pull returns before a majority has its acks': {
      text: "this.#endWaits('acked', ({ version }) => version <= replicated);",
      replacement: "this.#endWaits('acked', () => true);",
      breaks: ['acks-are-final'],
    },
  },
  'recovery/recovery.ts': {
    'consumers: a new master keeps its own table although another is newer': {
      text: 'if (newest === null || compareVersions(consumers, newest) > 0)',
      replacement: 'if (newest === null)',
      breaks: ['acks-are-final'],
    },
  },
  '../api/consumers/encoding.ts': {
    'consumers: each attempt has another idempotency key': {
      text: 'seq.toString(36)',
      replacement: "seq.toString(36) + '.' + serial",
      breaks: ['exactly-once-results'],
    },
  },
};
