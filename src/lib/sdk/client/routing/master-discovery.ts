/**
 * Master discovery. With elections, two nodes may briefly claim to be the master: one that hung or
 * was partitioned, and its successor. The highest epoch wins. So a claim is accepted only if no
 * node reports a newer master, and only once a majority has responded or a grace period has passed.
 *
 * If members follow a master that does not respond to the client, the result is a member that
 * forwards to it. A probe must succeed first, because members keep reporting a master for a while
 * after it has died.
 */

import { type Health, isMember, type KnownMaster, readKnownMaster } from '../admin/health.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { allNodesUnreachable, ElectionError, NoAnswerError, preferSetupError } from '../errors.ts';

/**
 * How long an elected master's claim waits for the responses of the other nodes, in ms; some may
 * never respond.
 */
const CLAIM_GRACE_MS = 200;
/**
 * How long the master may take to respond after a member has reported it, before members are probed
 * for forwarding, in ms.
 */
const FORWARD_AFTER_MS = 300;

/** A node to send an append to. */
export interface AssumedMaster {
  readonly url: string;
  /** Whether it is known to be the master. If not, and there is an epoch, it is a member that forwards to the master. */
  readonly isKnown: boolean;
  /** The epoch of an elected master; null if the master is fixed or the epoch is unknown. */
  readonly epoch: number | null;
}

interface Claim extends AssumedMaster {
  readonly isWritable: boolean;
  /** The epoch by which claims are compared. Unlike `epoch`, it is also set for a fixed master. */
  readonly rank: number;
}

/**
 * Queries all nodes in parallel, and resolves as soon as enough of them have responded.
 * @param forwards probes whether a member forwards to the master, and rejects only with a 401;
 *   without it only the master is accepted
 * @throws NoAnswerError if no master responds now, but one may later; that 401 if every responding
 *   node has sent it
 */
export function findMaster(
  urls: readonly string[],
  fetchHealth: (url: string) => Promise<Health>,
  scope: CancelScope,
  forwards?: (url: string) => Promise<boolean>,
): Promise<AssumedMaster> {
  const search = new MasterSearch(urls);
  return new Promise((resolve, reject) => {
    const resolveIfFound = (isLate: boolean) => {
      const found = search.found(isLate);
      if (found !== null) resolve(found);
    };
    const probes = new Map<string, Promise<void>>();
    const probeForwarders = () => {
      if (forwards === undefined) return;
      for (const member of search.forwarders) {
        if (probes.has(member.url)) continue;
        const probe = forwards(member.url).then((isForwarded) => {
          // The master, or a newer master's follower, may have responded meanwhile.
          const current = search.forwarders.find(({ url }) => url === member.url);
          if (isForwarded && current !== undefined) resolve(current);
        });
        probes.set(
          member.url,
          probe.catch((error) => search.addUnauthorized(error)),
        );
      }
    };
    const responses = urls.map(async (url) => {
      await fetchHealth(url).then(
        (health) => search.addHealth(url, health),
        (error) => search.addFailure(error),
      );
      resolveIfFound(false);
      if (search.isFirstClaim)
        scope.sleep(CLAIM_GRACE_MS).then(() => resolveIfFound(true), ignored);
      if (search.forwarders.length > 0)
        scope.sleep(FORWARD_AFTER_MS).then(probeForwarders, ignored);
    });
    Promise.all(responses)
      .then(async () => {
        probeForwarders();
        if (search.forwarders.length > 0) await Promise.all(probes.values());
        return search.result();
      })
      .then(resolve, reject);
  });
}

function ignored(): void {
  // The search is over.
}

class MasterSearch {
  readonly #urls: readonly string[];
  readonly #claims: Claim[] = [];
  readonly #healths = new Map<string, Health>();
  /** The 401s of forwarding probes, at most one for each node. */
  readonly #unauthorized: unknown[] = [];
  #newest: KnownMaster | null = null;
  #failure: unknown;

  constructor(urls: readonly string[]) {
    this.#urls = urls;
  }

  /** Records a failed health request. */
  addFailure(error: unknown): void {
    this.#failure = preferSetupError(this.#failure, error);
  }

  addUnauthorized(error: unknown): void {
    this.#unauthorized.push(error);
  }

  /** Records the health of a node. */
  addHealth(url: string, health: Health): void {
    this.#healths.set(url, health);
    const reported = readKnownMaster(health.master);
    if (reported !== null && reported.epoch > (this.#newest?.epoch ?? -1)) this.#newest = reported;
    if (health.role !== 'master' || health.fenced !== undefined) return;
    const isWritable = ['ok', 'degraded'].includes(health.status);
    const epoch = isMember(health) ? health.epoch : null;
    this.#claims.push({ url, isKnown: true, epoch, isWritable, rank: health.epoch });
    this.#claims.sort((a, b) => b.rank - a.rank);
  }

  /** Whether exactly one node has claimed to be the master so far. */
  get isFirstClaim(): boolean {
    return this.#claims.length === 1;
  }

  /** The master, if it can be determined before all nodes have responded. */
  found(isLate: boolean): AssumedMaster | null {
    const claim = this.#validClaims.find(({ isWritable }) => isWritable);
    if (claim === undefined) return null;
    const isEnough = isLate || claim.epoch === null || 2 * this.#healths.size > this.#urls.length;
    return isEnough ? claim : null;
  }

  /**
   * The members that may forward to the newest master. Empty if that master has responded, or if
   * every URL has responded.
   */
  get forwarders(): AssumedMaster[] {
    const master = this.#newest;
    const healths = [...this.#healths];
    if (master === null || this.#validClaims.length > 0) return [];
    if (healths.some(([, { nodeId }]) => nodeId === master.id)) return [];
    if (this.#urls.every((url) => this.#healths.has(url))) return [];
    return healths
      .filter(([, health]) => health.master?.epoch === master.epoch)
      .map(([url]) => ({ url, isKnown: false, epoch: master.epoch }));
  }

  /** The result once every node has responded or failed. */
  result(): AssumedMaster {
    // A master that is not writable yet may become writable soon.
    const found = this.found(true) ?? this.#validClaims[0];
    if (found !== undefined) return found;
    const rejecting = this.#rejectingNode();
    if (rejecting !== undefined) return { url: rejecting, isKnown: false, epoch: null };
    if (this.#healths.size === 0 && this.#failure instanceof NoAnswerError) {
      throw allNodesUnreachable(this.#urls, this.#failure);
    }
    if (this.#healths.size > 0 && this.#unauthorized.length === this.#healths.size)
      throw this.#unauthorized[0];
    if (this.#isElection) throw this.#electionError();
    const { message } = (this.#failure ?? {}) as Partial<Error>;
    throw new NoAnswerError(`no master responds${message === undefined ? '' : `; ${message}`}`);
  }

  /**
   * An ElectionError gets a short backoff. It is also used while members still follow an
   * unreachable master: if that master has died, an election is about to begin.
   */
  #electionError(): ElectionError {
    if (this.forwarders.length === 0) return new ElectionError();
    return new ElectionError(
      `no master responds: the members follow ${this.#newest?.id}, which is unreachable`,
    );
  }

  /** The claims that no reported epoch supersedes. */
  get #validClaims(): Claim[] {
    const newest = this.#newest?.epoch ?? 0;
    return this.#claims.filter(({ epoch }) => epoch === null || epoch >= newest);
  }

  /** Whether a majority of the nodes are responding members, none of which is the master. */
  get #isElection(): boolean {
    const members = [...this.#healths.values()].filter(isMember);
    return 2 * members.length > this.#urls.length && members.every(({ role }) => role !== 'master');
  }

  /**
   * If all nodes respond and the master is not among them: a node whose rejection will explain that
   * to the caller.
   */
  #rejectingNode(): string | undefined {
    const healths = [...this.#healths.values()];
    const isMissing = this.#urls.some((url) => !this.#healths.has(url));
    if (isMissing || healths.some(({ role }) => role === 'master')) return undefined;
    if (!healths.some(isMember)) return this.#urls[0];
    const id = this.#newest?.id;
    if (id === undefined || healths.some(({ nodeId }) => nodeId === id)) return undefined;
    return this.#urls.find((url) => this.#healths.get(url)?.master?.id === id);
  }
}
