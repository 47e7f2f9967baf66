/** Bugs that report a message as finished although it will be delivered. */
import type { FeatureBugs } from './mutant.ts';

const IS_FINISHED = 'A message is `finished` only if the consumer will not deliver it';
const IS_CONFIRMED = 'No failover contradicts the status of a message';

export const MESSAGE_STATUS_BUGS: FeatureBugs = {
  'src/lib/server/consumers/status/message-status.ts': {
    'message status: a blocked message that the cursor has passed is finished': {
      text: 'openSeq < seq)',
      replacement: 'openSeq < seq && seq >= state.next)',
      guarantee: IS_FINISHED,
    },
    'message status: the message at the position is finished': {
      text: 'seq < state.next',
      replacement: 'seq <= state.next',
      guarantee: IS_FINISHED,
    },
  },
  'src/lib/server/consumers/access.ts': {
    'message status: an ack counts before a majority has it': {
      text: 'awaitMajority(master, now, collect); const wait',
      replacement: 'collect(null); const wait',
      guarantee: IS_CONFIRMED,
    },
    'message status: an uncommitted entry has a status': {
      text: 'master.confirmRead(',
      replacement: 'master.confirmLeadership(',
      guarantee: IS_CONFIRMED,
    },
    'message status: a deposed master responds': {
      text: "if ('problem' in wait) collect(wait);",
      replacement: 'collect(null);',
      guarantee: IS_CONFIRMED,
    },
  },
};
