/** Bugs that break the guarantee that order keys take turns. */
import type { FeatureBugs } from './mutant.ts';

const FIRST_MESSAGE =
  'The first message of another order key starts within about 3 × (K + H) deliveries';

export const TURN_BUGS: FeatureBugs = {
  'src/lib/server/consumers/consumer.ts': {
    'turns: a backlog lets no key join': {
      text: ' || orderKeys.hasRepeated(seq)',
      guarantee: FIRST_MESSAGE,
    },
    'turns: a retry lets no key join': {
      text: 'attempts > 1 || ',
      guarantee: FIRST_MESSAGE,
    },
    'turns: a released message that has timed out loses its turn': {
      text: 'hasFailed || wasPrefetched',
      replacement: 'wasPrefetched',
      guarantee: 'A job that has crashed a worker gets its last attempt while keys take turns',
    },
    'turns: only half as many keys take turns': {
      text: 'TURN_KEYS_MAX - this.#ready.size',
      replacement: 'TURN_KEYS_MAX / 2 - this.#ready.size',
      guarantee: 'The bound of turns holds for 1,000 order keys',
    },
  },
  'src/lib/server/consumers/delivery/order-keys.ts': {
    'turns: a key is forgotten when it is freed': {
      text: 'this.#freed.has(tag) || ',
      guarantee: FIRST_MESSAGE,
    },
  },
  'src/lib/server/consumers/delivery/ready-queue.ts': {
    'turns: a new key gets the last extra turn': {
      text: 'isNewKey ? 0 : 1',
      replacement: 'isNewKey ? 1 : 0',
      guarantee: FIRST_MESSAGE,
    },
    'turns: extra turns have no limit': {
      text: 'if (isExtraTurn) this.#extraTurnsLeft -= 1;',
      guarantee: 'An order key with a backlog keeps its turns on disk',
    },
    'turns: no key gets an extra turn': {
      text: 'this.#extraTurnsLeft = this.size;',
      guarantee: 'Turns keep the reads from the disk few',
    },
  },
  'src/lib/server/consumers/status/ready-lag.ts': {
    'turns: the ready lag is that of one round': {
      text: 'now - this.#parts.ready.busySince',
      replacement: '0',
      guarantee: '`readyLagMs` grows while too few workers take turns',
    },
  },
};
