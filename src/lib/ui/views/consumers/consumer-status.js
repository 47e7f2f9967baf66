/** Describes a consumer's status: its badges, figures and warnings. */

/** @import { ConsumerStatus } from '../../data/responses.d.ts' */
import { counted, duration, number, shortened } from '../format.js';

/** Nodes count a backlog, and the messages of a reset, up to this number. */
const COUNT_MAX = 100_000;
/** A consumer stops at this number of dead letters. */
const DEAD_MAX = 10_000;
/** A consumer with this lag is behind. Less is normal while workers keep up. */
const BEHIND_MS = 10_000;

/** @typedef {{label: string, tone: 'bad' | 'warn' | 'busy' | 'good'}} Badge */

/** The badges that apply, worst first. There is at least one. @param {ConsumerStatus} consumer @returns {Badge[]} */
export function listBadges({ stopped, dead, paused, lagMs, inFlight, backlog }) {
  /** @type {Badge[]} */
  const badges = [];
  if (stopped !== undefined) badges.push({ label: 'stopped', tone: 'bad' });
  if (dead > 0) badges.push({ label: counted(dead, 'dead letter'), tone: 'bad' });
  if (paused) badges.push({ label: 'paused', tone: 'warn' });
  // The lag may be the age of a dead letter, with nothing else left to do.
  if (lagMs >= BEHIND_MS && backlog + inFlight > 0) badges.push({ label: 'behind', tone: 'warn' });
  if (badges.length > 0) return badges;
  if (inFlight > 0) return [{ label: 'processing', tone: 'busy' }];
  return [backlog > 0 ? { label: 'waiting', tone: 'busy' } : { label: 'idle', tone: 'good' }];
}

/** `12`, or `100,000+` where a node stops counting. @param {number} count */
export function formatCount(count) {
  return `${number(count)}${count >= COUNT_MAX ? '+' : ''}`;
}

/** @param {number} lagMs */
export function formatLag(lagMs) {
  return lagMs === 0 ? 'none' : duration(lagMs);
}

/** Describes the filter and the order of a consumer. @param {ConsumerStatus} consumer */
export function describeSelection({ tags, orderBy }, lengthMax = 120) {
  const alternatives = /** @type {string[][]} */ (Array.isArray(tags?.[0]) ? tags : [tags ?? []]);
  const filter = alternatives.map((all) => all.join(' and ')).join(', or ');
  const order = orderBy === null ? '' : `, ordered by "${orderBy}"`;
  return `${filter === '' ? 'All messages' : `Tagged ${shortened(filter, lengthMax)}`}${order}`;
}

/** Any other limit than that of dead letters is shown in the node's words. @param {string} reason @param {number} dead */
function describeStop(reason, dead) {
  if (dead < DEAD_MAX)
    return `Stopped: ${reason.replace(/\d{4,}/g, (digits) => number(Number(digits)))}.`;
  return `Stopped at ${counted(dead, 'dead letter')}: nothing is delivered until some are retried or discarded.`;
}

/** Empty if there is nothing to warn about. @param {ConsumerStatus} consumer */
export function describeWarnings({ stopped, dead, skipped }) {
  const warnings = [
    stopped === undefined ? '' : describeStop(stopped, dead),
    skipped === 0 ? '' : `Retention has skipped ${counted(skipped, 'message')}.`,
  ];
  return warnings.join(' ').trim();
}
