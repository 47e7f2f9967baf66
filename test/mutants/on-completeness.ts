/** Bugs in who remembers: when a node counts as complete, and for whom what is said to it is meant. */
import type { Bugs } from './mutant.ts';

export const ON_COMPLETENESS: Bugs = {
  'recovery/completeness.ts': {
    'a majority of answers is enough, whoever remembers': {
      text: 'logId !== null && complete.length >= nodes - majority + 1;',
      replacement: 'logId !== null;',
      breaks: ['takeover-by-rule'],
    },
    'half of four nodes are enough': {
      text: 'answered.length >= majority || nodes === 2;',
      replacement: 'true;',
      breaks: ['takeover-by-rule'],
    },
    'one complete node less is enough': {
      text: 'complete.length >= nodes - majority + 1;',
      replacement: 'complete.length >= nodes - majority;',
      breaks: ['takeover-by-rule'],
    },
    'incomplete nodes vote as if they remembered': {
      text: 'one.isComplete && one.logId === logId);\n  if',
      replacement: 'one.logId === logId);\n  if',
      breaks: ['takeover-by-rule'],
    },
    'all but one are all': {
      text: 'if (answered.length === nodes)',
      replacement: 'if (answered.length >= nodes - 1)',
      breaks: ['takeover-by-rule'],
    },
    'a new log is born while somebody is silent': {
      text: 'answered.length >= majority && !isAnybodySilent)',
      replacement: 'answered.length >= majority)',
      breaks: ['takeover-by-rule'],
    },
    'a new log is born by a minority': {
      text: 'if (logId === null && answered.length >= majority && !isAnybodySilent)',
      replacement: 'if (logId === null && !isAnybodySilent)',
      breaks: ['takeover-by-rule'],
    },
    'a node is complete before it has caught up': {
      text: 'compareBallots(newestMark, promised) === 0 && durableLength >= completeFrom;',
      replacement: 'compareBallots(newestMark, promised) === 0;',
      breaks: ['complete-is-earned'],
    },
  },
  'recovery/recovery.ts': {
    'a secondary that refuses is taken for one that is silent, for ever': {
      text: 'else if (isDown) this.#down.add(secondary);',
      breaks: ['waits-only-if-it-must'],
    },
    'a secondary that is silent is taken for one that is down': {
      text: 'else if (isDown) this.#down.add(secondary);',
      replacement: 'else this.#down.add(secondary);',
      breaks: ['takeover-by-rule'],
    },
  },
  'replication/progress.ts': {
    'a node that is met later is complete from where its master took over': {
      text: 'this.completeFrom = this.#ownLength();',
      breaks: ['complete-is-earned'],
    },
  },
  'log/apply.ts': {
    'a node obeys what was said of completeness to another incarnation': {
      text: 'if (prepare === null || (bootId !== null && bootId !== this.#bootId)) return;',
      replacement: 'if (prepare === null) return;',
      breaks: ['meant-for-one-run'],
    },
    'a stream for another incarnation is taken in': {
      text: 'if (frame.bootId !== undefined && frame.bootId !== this.#bootId) {',
      replacement: 'if (frame.bootId !== undefined && this.#bootId === undefined) {',
      breaks: ['meant-for-one-run', 'complete-is-earned'],
    },
  },
  'log/replica.ts': {
    'a promise ends when another log is joined': {
      text: 'if (!this.#journal.begin(logId, this.#ballot, base)) return false;',
      replacement: `this.#ballot = NO_BALLOT;
    if (!this.#journal.begin(logId, this.#ballot, base)) return false;`,
      breaks: ['epoch-never-falls'],
    },
    'that a node is complete is not kept on its disk': {
      text: 'this.#isComplete = this.#journal.complete();',
      replacement: 'this.#isComplete = true;',
      breaks: ['complete-is-earned'],
    },
    'a secondary takes all it has for committed': {
      text: 'Math.max(this.#committed, Math.min(length, this.log.length));',
      replacement: 'length === 0 ? 0 : this.log.length;',
      breaks: ['committed-is-final'],
    },
  },
  'node.ts': {
    'a node is ready as soon as it has heard a master': {
      text: 'if (!hasCaughtUp) {',
      replacement: 'if (!this.hasHeardMaster) {',
      breaks: ['ready-has-the-log', 'works-again'],
    },
  },
  'voters.ts': {
    'who takes over does not become complete': {
      text: 'return this.#replica.becomeComplete();',
      replacement: 'return this.#replica.hasLog;',
      breaks: ['complete-is-earned'],
    },
  },
  'master.ts': {
    'what a minority holds is committed': {
      text: 'this.#tracker.lengthOn(majorityOf(this.nodes))',
      replacement: 'this.#tracker.lengthOn(Math.max(1, majorityOf(this.nodes) - 1))',
      breaks: ['committed-is-final'],
    },
  },
};
