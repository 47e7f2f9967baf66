/**
 * The cause of a campaign (a run for election, as in etcd's raft), and the candidate's
 * configuration for it.
 */

import type { Ballot } from '../ballot.ts';
import type { MasterConfig } from '../master-ports.ts';
import type { Member } from '../member-list.ts';
import type { MasterInfo, NodeConfig } from '../node-ports.ts';

export type Campaign =
  /** No master is known. */
  | { readonly cause: 'no-master' }
  /** Leadership transfer from the member `from`, which is the master under `ballot`. */
  | { readonly cause: 'handover'; readonly ballot: Ballot; readonly from: string }
  /**
   * An operator forces a takeover with the reachable nodes and accepts that messages may be lost.
   * `onEnd` receives the outcome. `ballot` is set if this node was the master: the other members
   * still follow that ballot.
   */
  | {
      readonly cause: 'accept-loss';
      readonly ballot: Ballot | null;
      readonly onEnd: (end: MasterInfo | string) => void;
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
  const writer = config.newWriterId();
  return {
    ...(config.master as MasterConfig),
    writer,
    newLogId: writer,
    secondaries,
    ...(campaign.cause === 'no-master' || campaign.ballot === null
      ? {}
      : { handover: campaign.ballot }),
    ...(campaign.cause === 'handover' ? { handedOverBy: campaign.from } : {}),
  };
}
