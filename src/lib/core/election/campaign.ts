/** Why a member stands for election (a campaign, as in etcd's raft), and how its candidate is configured for that. */

import type { Ballot } from '../ballot.ts';
import type { MasterConfig } from '../master-ports.ts';
import type { Member } from '../member-list.ts';
import type { MasterFacts, NodeConfig } from '../node-ports.ts';

export type Campaign =
  /** Nobody is the master. */
  | { readonly why: 'no-master' }
  /** The member `from` is the master of this ballot, and hands over to it. */
  | { readonly why: 'handover'; readonly of: Ballot; readonly from: string }
  /**
   * An operator lets it take over with those who answer, though messages may be lost, and is told the outcome. `of` is the
   * ballot under which it was the master itself, if it was: others hear that one still.
   */
  | {
      readonly why: 'accept-loss';
      readonly of: Ballot | null;
      readonly onEnd: (end: MasterFacts | string) => void;
    };

/** The configuration of a candidate, with a name that no other candidacy has. A log that it begins has the same name. */
export function candidateConfig(
  config: NodeConfig,
  campaign: Campaign,
  secondaries: readonly Member[],
): MasterConfig {
  const writer = config.drawWriter();
  return {
    ...(config.master as MasterConfig),
    writer,
    newLogId: writer,
    secondaries,
    ...(campaign.why === 'no-master' || campaign.of === null ? {} : { handover: campaign.of }),
    ...(campaign.why === 'handover' ? { handedOverBy: campaign.from } : {}),
  };
}
