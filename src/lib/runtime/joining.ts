/**
 * Announces a read replica to the cluster: to its `JOIN` targets, to the master they point to, and
 * later to any known member. A member announces itself too if it was removed, restarted at a new
 * address, or receives no log. Announcements continue until a master sends heartbeats, and resume
 * when the replication stream ends or heartbeats stop.
 */
import type { Node } from '../core/node.ts';
import { type JoinOutcome, type JoinRequest, requestJoin } from '../replication/join-client.ts';
import type { NodeDriver } from './driver.ts';
import type { Logger } from './logging/logger.ts';

/**
 * The delay between announcements. It starts short, because a new master is usually elected
 * quickly, and then doubles.
 */
const [PAUSE_MS_MIN, PAUSE_MS_MAX] = [50, 500];

/** A member also announces itself after this many election timeouts without a master. */
const MASTERLESS_TIMEOUTS = 5;

interface JoinConfig {
  /**
   * The `JOIN` targets. Empty for a member, which announces itself only if it may have lost its
   * membership.
   */
  readonly urls: readonly string[];
  readonly reader: JoinRequest;
  readonly clusterToken: string | null;
  /** The node announces itself again after this long without a heartbeat. */
  readonly silenceMs: number;
}

/** Announces this node whenever needed, until it stops. */
export async function keepJoined(
  driver: NodeDriver,
  config: JoinConfig,
  logger: Logger,
): Promise<void> {
  const { stopping, core } = driver;
  const announceToAll = announcer(core, config, logger);
  const startedAt = driver.now();
  let masterSeenAt = startedAt;
  let pauseMs = PAUSE_MS_MAX;
  while (!stopping.aborted) {
    // A member that restarts with an empty disk may have been removed in the meantime; no master
    // would then contact it.
    const mayBeRemoved = core.logId === null && driver.now() - startedAt > config.silenceMs;
    const hasMaster = core.activeMaster !== null || core.masterAt(driver.now()) !== null;
    if (hasMaster) masterSeenAt = driver.now();
    // The master may still be using this node's old address or port.
    const isMasterless = driver.now() - masterSeenAt > MASTERLESS_TIMEOUTS * config.silenceMs;
    const needsJoin = config.urls.length > 0 || core.role === 'reader' || mayBeRemoved;
    const shouldAnnounce =
      isMasterless || (needsJoin && !core.hasContactWithin(config.silenceMs, driver.now()));
    driver.joinRejection = shouldAnnounce ? await announceToAll() : null;
    pauseMs = shouldAnnounce ? Math.min(2 * pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN;
    const ended = driver.streamsEnded;
    await driver.until(() => driver.streamsEnded > ended, shouldAnnounce ? pauseMs : PAUSE_MS_MAX);
  }
}

/**
 * Returns a function that announces this node to one peer after another, until the master accepts
 * the join. It resolves with the reason if the join was rejected, and otherwise with null.
 */
function announcer(
  core: Node,
  { urls, reader, clusterToken, silenceMs }: JoinConfig,
  logger: Logger,
) {
  /** The last outcome logged per address, so that repeats are not logged. */
  const lastLogged = new Map<string, string>();
  /**
   * @param isJoinTarget whether `at` is a configured join target, which is accepted whatever
   *   cluster it belongs to
   */
  const announceTo = async (at: string, isJoinTarget: boolean): Promise<JoinOutcome> => {
    const { memberList: list } = core;
    const names = isJoinTarget || list === null ? reader : { ...reader, list };
    const outcome = await requestJoin(at, clusterToken, names, silenceMs);
    const isFailed = 'reason' in outcome;
    if (!isFailed && !outcome.isJoined) return outcome;
    const fields = isFailed ? { at, reason: outcome.reason } : { at, master: outcome.master };
    const text = JSON.stringify(fields);
    if (text !== lastLogged.get(at))
      logger[isFailed ? 'warn' : 'info'](isFailed ? 'not-joined' : 'joined', fields);
    lastLogged.set(at, text);
    return outcome;
  };
  return async (): Promise<string | null> => {
    let rejection: string | null = null;
    const known = core.members?.map(({ url }) => url) ?? [];
    for (const url of new Set([...urls, ...known])) {
      if (url === reader.url) continue;
      const isJoinTarget = urls.includes(url);
      let outcome = await announceTo(url, isJoinTarget);
      if ('master' in outcome && !outcome.isJoined)
        outcome = await announceTo(outcome.url, isJoinTarget);
      if ('master' in outcome && outcome.isJoined) return null;
      if ('reason' in outcome && outcome.isRejected) rejection = outcome.reason;
    }
    return rejection;
  };
}
