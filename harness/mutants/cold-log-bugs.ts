/** Bugs in reading the entries and keys of sealed segments. */
import type { Bugs } from './mutant.ts';

export const COLD_LOG_BUGS: Bugs = {
  'server/core/keys/log-keys.ts': {
    'the keys of cold entries are forgotten': {
      text: 'return this.#findCold(key) ?? this.recent.find(key);',
      replacement: 'return this.recent.find(key);',
      breaks: ['keys-replicated', 'no-duplicates', 'keyed-append-atomic'],
    },
  },
  'server/core/keys/key-lookup.ts': {
    'work: a step of a lookup reads all its blocks': {
      text: 'this.#loading = this.#blocks.take();',
      replacement: `for (let next = this.#blocks.take(); next; next = this.#blocks.take())
        this.#readBlock(...next);`,
      breaks: ['bounded-work'],
    },
    'work: a lookup misses the keys that are sealed while it runs': {
      text: 'if (isRecent && !this.#results.has(index)) this.#outdated.add(index);',
      breaks: ['no-duplicates', 'keys-replicated', 'keyed-append-atomic'],
    },
  },
  'server/core/appends.ts': {
    'work: an append ignores its lookup': {
      text: 'if (resolved !== undefined) return resolved.lookup.find(resolved.index);',
      breaks: ['bounded-work'],
    },
  },
  'server/core/replication/outgoing-stream.ts': {
    'a frame of cold entries ends with its prefetch, inside a keyed append': {
      text: 'replica.keys.runEnd(last)',
      replacement: 'last',
      breaks: ['keyed-append-atomic'],
    },
  },
};
