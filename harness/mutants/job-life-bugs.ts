/** Bugs in the recipes of docs/build/job-life.md, which users copy. */
import type { FeatureBugs } from './mutant.ts';

export const JOB_LIFE_BUGS: FeatureBugs = {
  'examples/converter/converter.mts': {
    'job life: an expired document counts as over': {
      text: '(isOver(state) ? null : e)',
      replacement: '(isActive(state) ? e : null)',
      guarantee: 'A job of an expired entity is not acknowledged',
    },
    'job life: an ended document can be cancelled': {
      text: 'isActive(s) ?',
      replacement: 'true ?',
      guarantee: 'The result of a cancellation matches the log',
    },
    'job life: a running job ignores a cancellation': {
      text: '[run(signal), pollUntilOver()]',
      replacement: '[run(signal)]',
      guarantee: 'A cancellation aborts a running job',
    },
    'job life: a page that runs again is recorded again': {
      text: '|| state.texts.has(page)',
      guarantee: 'A join happens once',
    },
    'job life: a viewer waits only for events': {
      text: ', AbortSignal.timeout(5000)',
      guarantee: 'A viewer sees an expiry',
    },
    'job life: urgent pages join the bulk queue': {
      text: "emit({ type: 'page-due', id, queue, page })",
      replacement: "emit({ type: 'page-due', id, queue: 'bulk', page })",
      guarantee: 'An urgent job waits for no bulk job',
    },
  },
};
