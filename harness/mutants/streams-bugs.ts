/** Bugs with which a streams gateway loses streams, or hides that it is about to. */
import type { FeatureBugs } from './mutant.ts';

const RENEWS = 'A restore keeps every stream without its own expiry';

export const STREAMS_BUGS: FeatureBugs = {
  'src/lib/streams/state-machine.ts': {
    'streams: a renewal counts from the last use': {
      text: 'stream.idleMs = lifetimeMs;\n      stream.usedAt = this.metadata.now;',
      replacement: 'stream.idleMs = lifetimeMs;',
      guarantee: RENEWS,
    },
    'streams: an expiry is not counted': {
      text: 'this.expiredCount += 1;',
      guarantee: 'A gateway logs how many streams expire',
    },
  },
  'src/lib/streams/renewal.ts': {
    'streams: a starting gateway renews nothing': {
      text: ' || isRenewalDueAtStart(replayed, options)',
      guarantee: RENEWS,
    },
  },
  'src/lib/streams/expiry.ts': {
    'streams: shorter lifetimes cause no warning': {
      text: 'streams > 0',
      replacement: 'false',
      guarantee: 'A gateway warns if streams expire sooner than its `--lifetime` says',
    },
  },
  'src/lib/streams/lifetime-counts.ts': {
    'streams: no lifetime counts as shorter than 0': {
      text: 'otherMs === 0 || ',
      guarantee: 'A gateway without `--lifetime` lets no stream expire unasked',
    },
  },
};
