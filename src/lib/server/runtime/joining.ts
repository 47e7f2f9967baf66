/**
 * Announces a read replica to the cluster: to its `JOIN` targets, to the master they point to, and
 * later to any known member. `core/election/join-schedule.ts` decides when.
 */
import { JoinSchedule } from '../core/election/join-schedule.ts';
import { type JoinOutcome, type JoinRequest, requestJoin } from '../replication/join-client.ts';
import type { NodeDriver } from './driver.ts';
import type { Logger } from './logging/logger.ts';

/**
 * The delay between announcements doubles from this value. A new master is usually elected quickly.
 */
const PAUSE_MS_MIN = 50;
/** The longest delay between announcements, and between checks whether one is due. */
const PAUSE_MS_MAX = 500;

interface JoinConfig {
  /**
   * The `JOIN` targets. Empty for a member, which announces itself only if it may have lost its
   * membership.
   */
  readonly urls: readonly string[];
  readonly reader: JoinRequest;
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
  const announceToAll = announcer(driver, config, logger);
  const schedule = new JoinSchedule(config.silenceMs, config.urls.length > 0, driver.now());
  let pauseMs = PAUSE_MS_MAX;
  while (!stopping.aborted) {
    const shouldAnnounce = schedule.poll(core, driver.now());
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
  { core, caller }: NodeDriver,
  { urls, reader, silenceMs }: JoinConfig,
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
    const outcome = await requestJoin(at, caller, names, silenceMs);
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
