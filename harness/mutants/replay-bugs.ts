/** Bugs in replays, retries, pending messages and new filters. */
import type { Bugs } from './mutant.ts';

export const REPLAY_BUGS: Bugs = {
  'server/consumers/table/state.ts': {
    'replays: a superseded delivery costs an attempt': {
      text: 'attempts: message.attempts - 1,',
      breaks: ['unfinished-are-kept'],
    },
  },
  'server/consumers/reset/replay.ts': {
    'replays: a replay forgets the open messages before its target': {
      text: 'if (seq >= from) continue;',
      replacement: 'continue;',
      breaks: ['unfinished-are-kept'],
    },
    'replays: a replay with newKeys moves the position forward': {
      text: 'Math.min(state.next, from)',
      replacement: 'from',
      breaks: ['unfinished-are-kept'],
    },
    'replays: the open message at the target keeps its attempts': {
      text: 'if (seq >= from) continue;',
      replacement: 'if (seq > from) continue;',
      breaks: ['replay-is-exact'],
    },
    'replays: a replay of one key misses the message at its target': {
      text: '.find(from, last, log)',
      replacement: '.find(from + 1, last, log)',
      breaks: ['replay-is-exact'],
    },
    'replays: an ack from before a replay of all keys counts': {
      text: 'generation: state.generation + 1, next,',
      replacement:
        'generation: state.generation + Number([...state.open.keys()].some((seq) => seq < from)), next,',
      breaks: ['stale-acks-expire'],
    },
    'replays: an ack from before a replay of one key counts': {
      text: '((record.round ?? 0) + 1) % ROUNDS',
      replacement: '0',
      breaks: ['stale-acks-expire'],
    },
    'replays: the replayed messages of one key are not in the backlog': {
      text: 'state.waiting + count - 1',
      replacement: 'state.waiting',
      breaks: ['backlog-is-exact'],
    },
    'replays: a replay of all keys counts the waiting messages twice': {
      text: 'state.waiting === 0 || next === state.next',
      replacement: 'true',
      breaks: ['backlog-is-exact'],
    },
    'replays: every replay changes the idempotency keys': {
      text: 'if (!request.hasNewKeys) return record;',
      breaks: ['keys-identify-messages', 'exactly-once-results'],
    },
    'replays: newKeys changes the idempotency keys before the target': {
      text: 'kept.slice(-EARLIER_SALTS_MAX)',
      replacement: '[]',
      breaks: ['keys-identify-messages', 'exactly-once-results'],
    },
  },
  'server/consumers/search/cursor.ts': {
    'replays: a count moves a paused consumer past the matches of its earlier filter': {
      text: '!state.paused && this.seek',
      replacement: 'this.seek',
      breaks: ['correction-loses-nothing'],
    },
  },
  'server/consumers/delivery/order-keys.ts': {
    'replays: an ack under a wrong filter drops the later messages of its key': {
      text: 'const earlier = this.#findEarlierMatch(key, log);',
      replacement: 'const earlier = undefined;',
      breaks: ['correction-loses-nothing'],
      test: [
        'server/consumers/reset/paused-filter.test.ts',
        'keeps the order of a key whose messages match either filter',
      ],
    },
    'replays: a replay unblocks the keys of the open messages that remain': {
      text: 'if (this.#unread.delete(seq)) this.#inheritKey(tag, seq);',
      replacement:
        'if (this.#unread.delete(seq)) { this.#inheritKey(tag, seq); this.#byTag.delete(tag); }',
      breaks: ['keys-in-order'],
    },
  },
  'server/consumers/coordinator.ts': {
    'replays: a retried replay is applied again': {
      text: 'if (repeat !== null)',
      replacement: "if (repeat === 'reused')",
      breaks: ['reset-applies-once'],
    },
    'replays: a new filter keeps the old counts': {
      text: '...uncounted,',
      breaks: ['backlog-is-exact'],
    },
    'replays: a new filter drops the open messages': {
      text: '...uncounted,',
      replacement: '...uncounted, open: new Map(),',
      breaks: ['unfinished-are-kept'],
    },
    'replays: the old filter applies until a failover': {
      text: 'this.#restart(consumer, open, now); this.#logDefinition(',
      replacement: 'this.#logDefinition(',
      breaks: ['matches-are-delivered'],
    },
  },
  'server/consumers/commands.ts': {
    'replays: a retry ignores its tags': {
      text: '.filter(isCandidate), filter)',
      replacement: '.filter(isCandidate), null)',
      breaks: ['retry-is-exact'],
    },
  },
  'server/consumers/consumer.ts': {
    'replays: the retry of a delayed message restarts its attempts': {
      text: 'if (message?.status !== DELAYED) continue;',
      replacement: 'if (message?.status !== DELAYED) continue; message.attempts = 0;',
      breaks: ['retry-is-exact'],
    },
  },
  'server/consumers/retention/retention.ts': {
    'replays: retention moves a paused holder past the matches of its earlier filter': {
      text: 'if (this.#state.tagsAtPause === undefined) this.#matches.cursor.seek',
      replacement: 'this.#matches.cursor.seek',
      breaks: ['correction-loses-nothing'],
      test: [
        'server/consumers/reset/paused-filter.test.ts',
        'keeps the backlog after several mistakes and a restart',
      ],
    },
  },
  'server/core/result-input.ts': {
    'replays: the result of a trimmed input is appended again': {
      text: 'seq !== null && seq < start',
      replacement: 'false',
      breaks: ['results-follow-inputs'],
    },
    'replays: the result of the first retained input is dropped': {
      text: 'seq < start',
      replacement: 'seq <= start',
      breaks: ['results-follow-inputs'],
    },
    'replays: the result of an input from another log is appended': {
      text: 'inputs.logId !== logId',
      replacement: 'false',
      breaks: ['results-follow-inputs'],
      test: [
        'server/core/placement.test.ts',
        'are rejected by another log, once its master is confirmed',
      ],
    },
  },
  'server/consumers/reset/preview.ts': {
    'replays: the preview of one key omits its delivered open message': {
      text: '+ Number(wasDelivered(open))',
      breaks: ['preview-is-exact'],
    },
  },
  'server/consumers/status/pending.ts': {
    'replays: an open message is also listed as blocked': {
      text: 'blocker.seq + 1',
      replacement: 'blocker.seq',
      breaks: ['pending-is-exact'],
    },
  },
};
