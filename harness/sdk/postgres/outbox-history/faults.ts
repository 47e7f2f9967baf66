/** The faults of a history. Each begins while a relay works. */
import type { HoldPoint } from './application.ts';
import type { Fault } from './history.ts';

/** At `request` the log lacks the relay's rows. At `receipt` it has them, and the table does not know. */
export const killRelay =
  (point: HoldPoint): Fault =>
  async (history) =>
    history.replace(await history.holdRelay(point));

/** The relay continues its append after the other relay has taken over. */
export const freezeRelay =
  (point: HoldPoint): Fault =>
  async (history) => {
    const frozen = await history.holdRelay(point);
    await frozen.freeze();
    await history.waitForRelay();
    await frozen.wake();
  };

export const killMaster: Fault = (history) => history.killMaster();

/** It lasts for the rest of the history. */
export const staleSelects: Fault = (history) => history.splitReads();

export const restartPostgres: Fault = ({ postgres }) => postgres.restart();

export const crashPostgres: Fault = async ({ postgres }) => {
  await postgres.crash();
  await postgres.start();
};

export const restore: Fault = async (history) => {
  await history.backUp();
  await history.restore();
};

/** The relay wakes at the restored log, with a request or a receipt for the lost one. */
export const restoreBehindRelay =
  (point: HoldPoint, wakes: 'at once' | 'after a takeover'): Fault =>
  async (history) => {
    await history.backUp();
    const frozen = await history.holdRelay(point);
    await frozen.freeze();
    await history.restore();
    if (wakes === 'after a takeover') await history.waitForRelay();
    await frozen.wake();
  };
