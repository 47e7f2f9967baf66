/** Bugs in `decide`: stale histories and dropped options. */
import type { FeatureBugs } from './mutant.ts';

export const DECISION_BUGS: FeatureBugs = {
  'src/lib/sdk/client/decide.ts': {
    'decide: a null is not confirmed': {
      text: "'error' in outcome || outcome.value === null",
      replacement: "'error' in outcome",
      guarantee: 'A `null` is not based on a stale history',
    },
    'decide: a throw is not confirmed': {
      text: "'error' in outcome || outcome.value === null",
      replacement: 'outcome.value === null',
      guarantee: "A decider's error is not based on a stale history",
    },
    'decide: a read at majority counts as a confirmation': {
      text: "this.#update(reads, 'linearizable');",
      replacement: "this.#update(reads, 'majority');",
      guarantee: 'An unconfirmed decision is never returned',
    },
    "decide: the client's appends are not awaited": {
      text: 'afterMyWrites: true }',
      replacement: 'afterMyWrites: false }',
      guarantee: "A decision sees its client's appends",
    },
    'decide: w is dropped': {
      text: 'unless, w, waitMs,',
      replacement: 'unless, waitMs,',
      guarantee: 'A decision waits for its `w`',
    },
    'decide: a result may miss its filter': {
      text: '!(IS_MATCHED in decision)',
      replacement: 'false',
      guarantee: 'A decision sees its own result',
    },
    'decide: a trim is ignored': {
      text: 'end.start > 1 &&',
      replacement: 'false &&',
      guarantee: 'A decision on a trimmed log throws',
    },
  },
  'src/lib/sdk/events/event-log.ts': {
    'decide: an event may miss its filter': {
      text: 'if (filter !== null) requireMatch(filter, decision);',
      guarantee: 'A typed decision sees its own result',
    },
    'decide: EventLog drops readConcern': {
      text: 'decide(plain as DecideOptions,',
      replacement: 'decide({ ...plain, readConcern: undefined } as DecideOptions,',
      guarantee: 'A decision reads at its `readConcern`',
    },
  },
  'python/replicated_log/_client.py': {
    'decide: a Python result may miss its filter': {
      text: '_require_match(tags, decided.get("tags"))',
      replacement: 'pass',
      guarantee: 'A Python decision sees its own result',
    },
  },
  'src/lib/sdk/client/tags.ts': {
    'unless: after is optional': {
      text: '(after !== undefined) === (allowTrimmed === true)',
      replacement: 'false',
      guarantee: 'A condition states whether it covers trimmed messages',
    },
  },
  'src/lib/sdk/client/client.ts': {
    'unless: a trim is a conflict': {
      text: 'options?.unless?.after !== 0',
      replacement: 'true',
      guarantee: 'A trim is not taken for a match',
    },
  },
  'src/lib/sdk/client/read/whole-history.ts': {
    'state: a read begins after a trim': {
      text: '{ ...options, from: 1 }',
      replacement: 'options',
      guarantee: 'State is not built from a trimmed log by default',
    },
  },
  'src/lib/sdk/client/read/tail.ts': {
    'tailBatches: a pause ends a batch': {
      text: 'await tail.isBetweenAppends(winner)',
      replacement: 'true',
      guarantee: 'A batch of a tail never ends inside an atomic append',
    },
  },
  'src/lib/sdk/client/read/match-history.ts': {
    'decide: each attempt reads the whole history': {
      text: "position.includes('-')",
      replacement: 'false',
      guarantee: 'After a conflict, a decision reads only the new matches',
    },
    'decide: a history survives a restore': {
      text: ' && continuesPosition(added.end.position, position)',
      replacement: '',
      guarantee: 'A history never mixes two logs',
    },
  },
  'python/replicated_log/_history.py': {
    'decide: Python confirms nothing': {
      text: 'self.needs_confirmation = self.concern is None',
      replacement: 'self.needs_confirmation = False',
      guarantee: 'Python confirms a decision that appends nothing',
    },
    'decide: Python moves its position back at a lagging node': {
      text: 'new_writer == writer and new_seq >= seq',
      replacement: 'new_writer == writer',
      guarantee: 'A Python decider sees each entry once',
    },
    'decide: Python ignores its own appends': {
      text: 'lacks_write = seq > 0',
      replacement: 'lacks_write = seq < 0',
      guarantee: "A Python decision sees its client's appends",
    },
    'decide: Python reads at local': {
      text: 'self.concern or "majority"',
      replacement: 'self.concern or "local"',
      guarantee: "Python's `decide` reads only committed entries",
    },
  },
};
