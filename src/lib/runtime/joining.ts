/**
 * A reader announces itself: at the nodes that it was told to join, at the master that they name, and later at any
 * member that it knows. So does a member that was removed, is started at another address, or gets no log. It does so
 * until a master sends it heartbeats, and again when its stream has ended or none has come for a while.
 */
import type { Node } from '../core/node.ts';
import { announce, type JoinOutcome, type ReaderNames } from '../replication/join-client.ts';
import type { NodeDriver } from './driver.ts';
import type { Logger } from './logger.ts';

/** How long to wait between two announcements, in ms; it doubles, since a next master is there soon. */
const [PAUSE_MS_MIN, PAUSE_MS_MAX] = [50, 500];

/** A member that has had no master for so many time-outs announces itself, too. */
const MISSED = 5;

interface JoinConfig {
  /** The nodes that it was told to join; none for a member, which announces itself only once it may be none any more. */
  readonly urls: readonly string[];
  readonly reader: ReaderNames;
  readonly clusterToken: string | null;
  /** Without a heartbeat for so long it announces itself again, in ms. */
  readonly silenceMs: number;
}

/** Runs until the node stops. */
export async function keepJoined(
  driver: NodeDriver,
  config: JoinConfig,
  logger: Logger,
): Promise<void> {
  const { stopping, core } = driver;
  const announceToAll = announcer(core, config, logger);
  const begunAt = driver.now();
  let heardAt = begunAt;
  let pauseMs = PAUSE_MS_MAX;
  while (!stopping.aborted) {
    // Who comes back without its disk may have been removed meanwhile: then nobody asks for it.
    const isLeftOut = core.logId === null && driver.now() - begunAt > config.silenceMs;
    const hasMaster = core.activeMaster !== null || core.masterAt(driver.now()) !== null;
    if (hasMaster) heardAt = driver.now();
    // The master may look for it at an old address, or at a port that is another one by now.
    const isMissed = driver.now() - heardAt > MISSED * config.silenceMs;
    const isWanted = config.urls.length > 0 || core.role === 'reader' || isLeftOut;
    const isAlone = isMissed || (isWanted && !core.hasHeardWithin(config.silenceMs, driver.now()));
    if (isAlone) await announceToAll();
    pauseMs = isAlone ? Math.min(2 * pauseMs, PAUSE_MS_MAX) : PAUSE_MS_MIN;
    const ended = driver.streamsEnded;
    await driver.until(() => driver.streamsEnded > ended, isAlone ? pauseMs : PAUSE_MS_MAX);
  }
}

/** Returns a function that asks one node after the other, until the master sends its log. */
function announcer(
  core: Node,
  { urls, reader, clusterToken, silenceMs }: JoinConfig,
  logger: Logger,
) {
  /** What was logged last of each address, so that each outcome is logged once. */
  const said = new Map<string, string>();
  /** @param isTold whether this node was told to join there, whichever cluster that is */
  const ask = async (at: string, isTold: boolean): Promise<JoinOutcome> => {
    const { memberList: list } = core;
    const names = isTold || list === null ? reader : { ...reader, list };
    const outcome = await announce(at, clusterToken, names, silenceMs);
    const isFailed = 'reason' in outcome;
    if (!isFailed && !outcome.isJoined) return outcome;
    const fields = isFailed ? { at, reason: outcome.reason } : { at, master: outcome.master };
    const text = JSON.stringify(fields);
    if (text !== said.get(at))
      logger[isFailed ? 'warn' : 'info'](isFailed ? 'not-joined' : 'joined', fields);
    said.set(at, text);
    return outcome;
  };
  return async (): Promise<void> => {
    const known = core.members?.map(({ url }) => url) ?? [];
    for (const url of new Set([...urls, ...known])) {
      if (url === reader.url) continue;
      const isTold = urls.includes(url);
      let outcome = await ask(url, isTold);
      if ('master' in outcome && !outcome.isJoined) outcome = await ask(outcome.url, isTold);
      if ('master' in outcome && outcome.isJoined) return;
    }
  };
}
