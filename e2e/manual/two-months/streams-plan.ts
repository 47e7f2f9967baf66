/** The streams of the two months: when each is written and read, and when it must expire. */
import { type Calendar, DAY_MS } from './calendar.ts';

/** The production page's `--lifetime`. */
export const LIFETIME_DAYS = 7;

export interface Plan {
  readonly path: string;
  readonly createdOn: number;
  /** Its `Stream-TTL`. */
  readonly ttlDays?: number;
  /** The day of its `Stream-Expires-At`. */
  readonly expiresOn?: number;
  /** It gets an append every day, or a read every fifth day. Otherwise it is idle. */
  readonly use?: 'append' | 'read';
  readonly isBinary?: boolean;
  readonly isClosed?: boolean;
}

const SPECIAL: readonly Plan[] = [
  { path: '/document', createdOn: 1, use: 'append' },
  { path: '/binary', createdOn: 1, use: 'append', isBinary: true },
  { path: '/only-read', createdOn: 1, use: 'read', isClosed: true },
  { path: '/ttl/used', createdOn: 1, ttlDays: 3, use: 'append' },
  { path: '/ttl/short', createdOn: 48, ttlDays: 5 },
  { path: '/ttl/long', createdOn: 44, ttlDays: 19 },
  { path: '/ttl/longest', createdOn: 44, ttlDays: 30 },
  { path: '/expires/early', createdOn: 2, expiresOn: 55 },
  { path: '/expires/late', createdOn: 2, expiresOn: 63 },
];

export function listCreated(day: number): Plan[] {
  const chat = { path: `/chats/${day}`, createdOn: day };
  return [chat, ...SPECIAL.filter(({ createdOn }) => createdOn === day)];
}

export const hasOwnExpiry = ({ ttlDays, expiresOn }: Plan) => (ttlDays ?? expiresOn) !== undefined;

/** An idle stream may expire up to 10% late, so it is certain to exist before `first`, and to be deleted from `last` on. */
export function findExpiryDays({ ttlDays = LIFETIME_DAYS, expiresOn }: Plan, usedOn: number) {
  if (expiresOn !== undefined) return { first: expiresOn, last: expiresOn };
  return { first: usedOn + ttlDays, last: usedOn + Math.ceil(1.1 * ttlDays) };
}

export function buildCreateHeaders({ ttlDays, expiresOn, isClosed }: Plan, calendar: Calendar) {
  return {
    ...(ttlDays && { 'stream-ttl': `${(ttlDays * DAY_MS) / 1000}` }),
    ...(expiresOn && { 'stream-expires-at': calendar.findMorning(expiresOn).toISOString() }),
    ...(isClosed && { 'stream-closed': 'true' }),
  };
}
