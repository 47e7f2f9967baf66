/** The wire format of an ack: one line in the response of a replication stream. */
import type { Ack } from '../core/rpc.ts';
import { isCount, isEpochOrNone, isPeerName, tryParseObject } from './fields.ts';

/** Encodes an ack as a line, including the newline. */
export function encodeAck({ bootId, logId, epoch, length, consumers, isLogMatched }: Ack): string {
  const agreed = isLogMatched === false ? false : undefined;
  return `${JSON.stringify({ bootId, logId, epoch, length, consumers, agreed })}\n`;
}

/** Parses an ack; null if it is invalid. */
export function parseAck(line: Uint8Array): Ack | null {
  const fields = tryParseObject(line);
  if (fields === null) return null;
  const { bootId, logId, epoch, length, agreed, consumers } = fields;
  if (!isPeerName(bootId) || !isPeerName(logId)) return null;
  if (!isEpochOrNone(epoch) || !isCount(length)) return null;
  if (agreed !== undefined && agreed !== false) return null;
  if (consumers !== undefined && !isCount(consumers)) return null;
  const ack = { bootId, logId, epoch, length, ...(consumers !== undefined && { consumers }) };
  return agreed === false ? { ...ack, isLogMatched: false } : ack;
}
