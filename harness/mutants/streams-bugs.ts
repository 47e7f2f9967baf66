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
    'streams: a gateway without --lifetime accepts streams that have one': {
      text: 'ms !== options.lifetimeMs',
      replacement: 'ms < options.lifetimeMs',
      guarantee: 'A gateway with another lifetime than the stored streams does not start',
    },
  },
  'src/lib/streams/expiry.ts': {
    'streams: shorter lifetimes cause no warning': {
      text: 'streams > 0',
      replacement: 'false',
      guarantee: 'A gateway warns if streams expire sooner than its `--lifetime` says',
    },
  },
  'src/lib/streams/gateway.ts': {
    'streams: a running gateway creates streams with a second lifetime': {
      text: 'stored.length === 0 || stored.includes(lifetimeMs)',
      replacement: 'true',
      guarantee: 'A gateway creates no stream with another lifetime than the stored ones',
    },
  },
};
