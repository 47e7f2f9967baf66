/**
 * Keeps the addresses in the member list usable. While a member's name does not lead to it, as when
 * DNS still has a replaced pod's old address, the list gets the source address of its requests.
 * That address ends with the pod, so the list returns to the name as soon as it works:
 *
 * - A member probes its master, which it must reach to forward requests. The master receives the
 *   result, and either corrects its own address or steps down.
 * - The master probes a member at the URL that the member reports as its own. A member that an
 *   operator has moved no longer reports its old one, so the move stays.
 * - Without a master, a node tries its `MEMBERS` for the members that do not respond.
 */
import type { Master } from '../master.ts';
import type { Member } from '../member-list.ts';
import type { Node } from '../node.ts';
import type { MasterCallResult } from '../node-ports.ts';
import type { KnownMaster } from './election-timer.ts';
import { MASTERLESS_TIMEOUTS } from './join-schedule.ts';
import type { MembersConfig } from './membership.ts';
import { ProbeSchedule } from './probe-schedule.ts';
import { type Probing, probeIncarnation, probeMember } from './probing.ts';

export class AddressCheck {
  readonly #node: Node;
  readonly #config: MembersConfig;
  readonly #now: () => number;
  readonly #schedule: ProbeSchedule;

  /** @param now in ms; time passes during each probe */
  constructor(node: Node, config: MembersConfig, now: () => number) {
    this.#node = node;
    this.#config = config;
    this.#now = now;
    this.#schedule = new ProbeSchedule(config);
  }

  /** The delay before the next run, in ms. A new master should end it early. */
  get pauseMs(): number {
    return this.#schedule.pauseMs;
  }

  *run(): Probing<void> {
    yield* this.#checkMaster();
    const { activeMaster } = this.#node;
    if (activeMaster !== null) yield* this.#returnToOwnUrls(activeMaster);
    else if (this.#isMasterless) yield* this.#tryConfiguredAddresses();
  }

  *#checkMaster(): Probing<void> {
    const node = this.#node;
    const startedAt = this.#now();
    const master = node.followedMaster(startedAt);
    // The sender of the heartbeats may no longer be in the member list.
    const url = node.masterAt(startedAt)?.url;
    const sourceUrl = this.#schedule.isUnreachable(startedAt) ? node.lastMasterUrl : null;
    const result = master && url ? yield* locateMaster(master, url, sourceUrl ?? url) : null;
    const counted = this.#schedule.record(result, startedAt, this.#now());
    if (counted !== null) node.recordMasterCall(counted);
  }

  *#returnToOwnUrls(master: Master): Probing<void> {
    for (const member of master.membersListedElsewhere) {
      const problem = yield* probeIncarnation(member, member.bootId);
      if (problem === null) master.setPeerUrl(member, member.bootId);
    }
  }

  get #isMasterless(): boolean {
    const now = this.#now();
    const isSilent = this.#node.masterSilenceMs(now) > MASTERLESS_TIMEOUTS * this.#config.timeoutMs;
    return isSilent && this.#node.masterAt(now) === null;
  }

  /** Includes this node's own address, by which the others recognize its requests. */
  *#tryConfiguredAddresses(): Probing<void> {
    const node = this.#node;
    for (const configured of this.#config.addresses) {
      const listed = node.members?.find(({ id }) => id === configured.id);
      if (listed === undefined || listed.url === configured.url) continue;
      if ((yield* probeMember(listed, node.logId)) !== null) continue;
      const response = yield* probeMember(configured, node.logId);
      if (response !== null && this.#isMasterless) node.setListedUrl(configured);
    }
  }
}

/** Finds the master at its listed URL or else at `sourceUrl`, and prefers the URL that it reports as its own. */
function* locateMaster(
  { id, bootId }: KnownMaster,
  listedUrl: string,
  sourceUrl: string,
): Probing<MasterCallResult> {
  let problem: string | null = null;
  for (const url of new Set([listedUrl, sourceUrl])) {
    const response = yield url;
    if ('bootId' in response && response.bootId === bootId) {
      const { ownUrl = url } = response;
      const isUntried = ownUrl !== listedUrl && ownUrl !== url;
      const isAtOwnUrl =
        isUntried && (yield* probeIncarnation({ id, url: ownUrl }, bootId)) === null;
      return { id, bootId, url: isAtOwnUrl ? ownUrl : url, problem: null };
    }
    problem ??=
      'reason' in response ? response.reason : `a different node responded: ${response.nodeId}`;
  }
  return { id, bootId, url: listedUrl, problem };
}

/**
 * Finds a node that has announced itself. `reason` is null if it responds at `address`.
 * @param sourceUrl tried next, because a member may listen on another port than its configured one,
 *   or its name may not lead to it yet
 */
export function* locateCaller(
  announced: Member,
  bootId: string,
  sourceUrl: string | null,
): Probing<{ readonly address: Member; readonly reason: string | null }> {
  const reason = yield* probeIncarnation(announced, bootId);
  if (reason === null || sourceUrl === null || sourceUrl === announced.url)
    return { address: announced, reason };
  const address = { id: announced.id, url: sourceUrl };
  return { address, reason: yield* probeIncarnation(address, bootId) };
}
