/** Describes the room in a node's log and on its disk, its retention, and why it is full. */

/** @import { Health } from '../../data/responses.d.ts' */
/** @import { StorageFigures } from '../../data/storage.js' */
import {
  counted,
  formatBytes,
  formatExactDuration,
  formatPercent,
  listed,
  number,
} from '../format.js';

/** The supplied alerts use the same share. */
const NEARLY_FULL_SHARE = 0.8;
/** The cluster status names at most this many consumers. */
const HOLDERS_SHOWN_MAX = 3;

/**
 * `share` is the used part of the room, from 0 to 1; absent if the room is unlimited or unknown.
 * @typedef {{label: string, value: string, note: string, share?: number, kind: '' | 'warn' | 'bad'}} StorageRow
 */

/**
 * @param {string} label @param {number} usedBytes @param {number} totalBytes
 * @param {boolean} isFull whether the node rejects messages, which a quota can cause at any share
 * @returns {StorageRow}
 */
function describeRoom(label, usedBytes, totalBytes, isFull) {
  const value = `${formatBytes(usedBytes)} of ${formatBytes(totalBytes)}`;
  const share = Math.min(1, usedBytes / totalBytes);
  if (isFull) return { label, value, share, note: 'full', kind: 'bad' };
  const left = `${formatBytes(Math.max(0, totalBytes - usedBytes))} left`;
  if (share < NEARLY_FULL_SHARE) return { label, value, share, note: left, kind: '' };
  return { label, value, share, note: `${formatPercent(share)} full · ${left}`, kind: 'warn' };
}

/** @param {Health['limits']} limits @returns {StorageRow} */
function describeRetention({ retainMs, retainBytes, retainMessages } = {}) {
  const limits = [
    retainMs && formatExactDuration(retainMs),
    retainBytes && formatBytes(retainBytes),
    retainMessages && counted(retainMessages, 'message'),
  ].filter(Boolean);
  const note = limits.length > 1 ? 'whichever is reached first' : '';
  return { label: 'Retention', value: limits.join(' or ') || 'keeps everything', note, kind: '' };
}

/** The rows for which the node reports figures. @param {Health} now @param {StorageFigures} figures */
export function listStorageRows({ role, limits, logFull, diskFull }, figures) {
  const { logBytes, limitBytes, diskFreeBytes, diskBytes } = figures;
  /** @type {StorageRow[]} */
  const rows = [];
  if (logBytes !== undefined && limitBytes)
    rows.push(describeRoom('Log', logBytes, limitBytes, logFull !== undefined));
  else if (logBytes !== undefined) {
    const value = `${formatBytes(logBytes)}${role === 'master' ? ', no limit' : ''}`;
    rows.push({ label: 'Log', value, note: '', kind: '' });
  }
  if (diskFreeBytes !== undefined && diskBytes)
    rows.push(describeRoom('Disk', diskBytes - diskFreeBytes, diskBytes, diskFull === true));
  // The oldest masters omit `limits` even if they have retention.
  if (role === 'master' && (limits !== undefined || logBytes !== undefined))
    rows.push(describeRetention(limits));
  return rows;
}

/** @param {NonNullable<Health['logFull']>} logFull */
function describeFullCause({ cause, heldBy = [], lagging = [] }) {
  const holders = heldBy.slice(0, HOLDERS_SHOWN_MAX);
  if (heldBy.length > holders.length)
    holders.push(`${number(heldBy.length - holders.length)} more`);
  const causes = {
    'no-retention': 'No retention is set',
    retention: 'Retention keeps more than fits',
    'retention-suspended': 'Retention is suspended, because the members have different settings',
    hold: `Unfinished messages of ${listed(holders)} hold the log`,
    secondary: `The oldest messages have not reached ${listed(lagging)}`,
    burst: 'The log has filled between two trims',
  };
  return causes[cause] ?? 'The log has reached its size limit';
}

/** The causes and remedies for a master with a full disk, a full log, or both. @param {Health} now */
export function explainFullMaster({ nodeId, diskFull, logFull }) {
  const sentences = [];
  if (diskFull)
    sentences.push(
      `Node ${nodeId} cannot store messages: free space on its disk, or trim the log if it has only jobs.`,
    );
  if (logFull) {
    // The advice refers to JSON fields, whose values the cause has just listed.
    const advice = logFull.advice.replace(/the (\w+) in (?:heldBy|lagging)/, 'these $1');
    sentences.push(`${describeFullCause(logFull)}. To make room, ${advice}.`);
  }
  return sentences.join(' ');
}
