/** Asks the master who only reads the log, which nobody else knows. Its health says so, for which no token is needed. */
import type { Member } from '../core/member-list.ts';
import { type Fields, fieldsOf, isPeerName } from '../wire/fields.ts';
import { askPeer } from './peer-answers.ts';

/** Nobody waits longer for them, in ms, */
const ANSWER_MS = 1000;
/** and more bytes are not read: some thousand nodes. */
const HEALTH_BYTES_MAX = 1024 * 1024;

/** The readers of the master at this address; none if it does not tell. Never rejects. */
export async function askReaders(masterUrl: string): Promise<readonly Member[]> {
  try {
    const answer = await askPeer(`${masterUrl}/health`, null, ANSWER_MS, {}, HEALTH_BYTES_MAX);
    const { readers } = fieldsOf(answer) ?? {};
    return Array.isArray(readers) ? readers.flatMap(readerOf) : [];
  } catch {
    return [];
  }
}

function readerOf(value: unknown): Member[] {
  const { id, url } = (value ?? {}) as Fields;
  return isPeerName(id) && typeof url === 'string' ? [{ id, url }] : [];
}
