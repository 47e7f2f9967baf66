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
    'decide: a trim is ignored': {
      text: 'end.start > 1 &&',
      replacement: 'false &&',
      guarantee: 'A decision on a trimmed log throws',
    },
  },
  'src/lib/sdk/events/event-log.ts': {
    'decide: EventLog drops readConcern': {
      text: 'decide(plain as DecideOptions,',
      replacement: 'decide({ ...plain, readConcern: undefined } as DecideOptions,',
      guarantee: 'A decision reads at its `readConcern`',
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
