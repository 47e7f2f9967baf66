/** Bugs in filtered reads, conditional appends and the searches of consumers. */
import type { Bugs } from './mutant.ts';

/** A condition uses the same search as a read, and so does a consumer. */
const SEARCH_FAILURES = [
  'filter-is-exact',
  'condition-holds',
  'matches-are-delivered',
  'keys-in-order',
] as const;

export const TAG_BUGS: Bugs = {
  'server/core/tags/tag-search.ts': {
    'tags: a search that reaches its limit skips the rest of the chunk': {
      text: 'else this.from = (last ?? to) + 1;',
      replacement: 'else this.from = to + 1;',
      breaks: SEARCH_FAILURES,
    },
  },
  'server/consumers/search/metered-log.ts': {
    'work: a pull ignores the limit of its turn': {
      text: 'if (this.isSpent) throw new Paused(null);',
      breaks: ['bounded-work'],
      test: [
        'server/consumers/search/bounded-work.test.ts',
        'skips nothing because of a transient read error',
      ],
    },
  },
  'server/core/tags/condition.ts': {
    'tags: a condition ignores what was appended while it searched ahead': {
      text: 'isDone = this.searchStep(log) && this.#isCurrent(log);',
      replacement: 'isDone = this.#truncations >= 0 || this.searchStep(log);',
      breaks: ['condition-holds'],
    },
    'tags: a condition accepts a position that a failover has replaced': {
      text: "return result === 'same' ? null : result.reason;",
      replacement: "return result === 'same' || result.reason === 'cut' ? null : result.reason;",
      breaks: ['condition-holds'],
    },
    'tags: a condition accepts a seq whose successors are trimmed': {
      text: "after < start - 1 ? 'trimmed' : null",
      replacement: 'null',
      breaks: ['condition-holds'],
      test: ['server/core/tags/condition.test.ts', 'fails with an earlier after'],
    },
  },
};
