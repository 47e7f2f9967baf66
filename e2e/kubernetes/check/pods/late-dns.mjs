/**
 * Runs in a pod of the image: a name server that returns a name's old address for 30 s after it has
 * changed. That is the worst case of CoreDNS's default cache, which not every cluster has.
 */
import { createSocket } from 'node:dgram';
import { resolve4 } from 'node:dns/promises';

const LATE_MS = 30_000;
const HEADER_BYTES = 12;
const TYPE_A = 1;
const NO_SUCH_NAME = 3;

/** By name: the address in responses, and since when the cluster has had another one. */
const records = new Map();

async function lookUp(name) {
  const [current] = await resolve4(name).catch(() => []);
  const record = records.get(name) ?? { address: current, staleSince: null };
  if (current === undefined) return record.address;
  if (current !== record.address) record.staleSince ??= Date.now();
  const isExpired = record.staleSince !== null && Date.now() - record.staleSince > LATE_MS;
  records.set(name, isExpired ? { address: current, staleSince: null } : record);
  return records.get(name).address;
}

async function respond(query) {
  const labels = [];
  let offset = HEADER_BYTES;
  for (; query[offset] > 0; offset += query[offset] + 1)
    labels.push(query.toString('latin1', offset + 1, offset + 1 + query[offset]));
  const name = labels.join('.');
  const address = name.endsWith('.cluster.local') ? await lookUp(name) : undefined;
  const hasRecord = address !== undefined && query.readUInt16BE(offset + 1) === TYPE_A;
  const flags = [0x81, 0x80 + (address === undefined ? NO_SUCH_NAME : 0)];
  const counts = [0, 1, 0, hasRecord ? 1 : 0, 0, 0, 0, 0];
  const question = query.subarray(HEADER_BYTES, offset + 5);
  // A pointer to the question's name, the type and class, a TTL of 1 s, and the data.
  const record = hasRecord
    ? [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 1, 0, 4, ...address.split('.').map(Number)]
    : [];
  return Buffer.from([...query.subarray(0, 2), ...flags, ...counts, ...question, ...record]);
}

const socket = createSocket('udp4', async (query, from) =>
  socket.send(await respond(query), from.port, from.address),
);
socket.bind(5353);
