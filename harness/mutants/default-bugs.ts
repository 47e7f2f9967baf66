/** Bugs with which an event reads differently each time, or its retry is rejected. */
import type { FeatureBugs } from './mutant.ts';

export const DEFAULT_BUGS: FeatureBugs = {
  'src/lib/sdk/events/codec.ts': {
    'events: the defaults are not stored': {
      text: ', ...filled }',
      replacement: ' }',
      guarantee: 'An append stores the defaults of its schema',
    },
  },
  'src/lib/sdk/events/stored-defaults.ts': {
    'events: an id from a transform is accepted': {
      text: 'isSameOutput(output, repeated)',
      replacement: 'true',
      guarantee: 'An event whose reads would differ is invalid',
    },
  },
  'src/lib/sdk/events/writer.ts': {
    'events: a retry sends its own defaults': {
      text: '{ ...event, message: original.message, tags }',
      replacement: 'event',
      guarantee: 'A retry with a key is a duplicate if only defaults differ',
    },
  },
};
