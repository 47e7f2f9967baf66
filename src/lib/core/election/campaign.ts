/**
 * The cause of a campaign (a run for election, as in etcd's raft), and the candidate's
 * configuration for it.
 */

import type { Ballot } from '../ballot.ts';
import type { MasterConfig } from '../master-ports.ts';
import type { Member } from '../member-list.ts';
import type { MasterFacts, NodeConfig } from '../node-ports.ts';

export type Campaign =
  /** No master is known. */
  | { readonly why: 'no-master' }
  /** Leadership transfer from the member `from`, which is the master under `ballot`. */
  | { readonly why: 'handover'; readonly of: Ballot; readonly from: string }
  /**
   * An operator forces a takeover with the reachable nodes and accepts that messages may be lost.
   * `onEnd` receives the outcome. `ballot` is set if this node was the master: the other members
   * still follow that ballot.
   */
  | {
      readonly why: 'accept-loss';
      readonly of: Ballot | null;
      readonly onEnd: (end: MasterFacts | string) => void;
    };

/**
 * A candidate's configuration, with a writer id unique to this campaign. A log that it creates uses
 * that id as its logId.
 */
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
