/** Plain HTTP, at the master and through a member. 200 and 201 report success, and 202 a pending append. */
import { request } from '../../../harness/support/http/client.ts';
import { type Cell, interruptBy, limitBy, type Report, type Row } from '../table.ts';

interface Encoding {
  readonly name: string;
  readonly path: '/messages' | '/appends';
  readonly count: number;
  readonly isStream?: boolean;
  buildBody(cell: Cell): object;
}

const COLUMNS = [
  ...limitBy('wait'),
  ...limitBy('respond-async', [0]),
  ...interruptBy('disconnect'),
];

const ENCODINGS: readonly Encoding[] = [
  { name: 'append', path: '/messages', count: 1, buildBody: ({ text }) => ({ message: text }) },
  { name: 'batch', path: '/messages', count: 3, buildBody: ({ texts }) => ({ messages: texts }) },
  { name: 'bulk request', path: '/appends', count: 3, buildBody: buildBulk },
  { name: 'bulk batch', path: '/appends', count: 3, buildBody: buildBulkBatch },
  { name: 'bulk stream', path: '/appends', count: 3, buildBody: buildBulk, isStream: true },
];

export const HTTP_ROWS: readonly Row[] = [
  ...buildRows('at the master', 0),
  ...buildRows('through a member', 1),
];

function buildRows(place: string, node: 0 | 1): Row[] {
  return ENCODINGS.map((encoding) => ({
    name: `HTTP ${encoding.name} ${place}`,
    columns: COLUMNS,
    count: encoding.count,
    run: (cell) => cell.write(() => send(cell, cell.nodes[node].url, encoding)),
  }));
}

function buildBulk({ id, texts }: Cell): object {
  return { messages: texts, keys: texts.map((_, index) => `${id}/${index}`) };
}

function buildBulkBatch({ id, texts }: Cell): object {
  return { messages: texts, key: id };
}

function buildPreference({ column }: Cell): Record<string, string> {
  if (column.kind !== 'limit') return {};
  return { prefer: column.name === 'wait' ? `wait=${column.ms / 1000}` : column.name };
}

async function send(cell: Cell, url: string, encoding: Encoding): Promise<Report> {
  const { path, isStream, buildBody } = encoding;
  const preference = buildPreference(cell);
  const fields = { ...buildBody(cell), w: 'majority', ...(isStream && { headers: preference }) };
  const { status, body } = await request(url + path, {
    method: 'POST',
    headers: isStream
      ? { 'content-type': 'application/x-ndjson' }
      : { 'content-type': 'application/json', ...preference },
    body: `${JSON.stringify(fields)}\n`,
    signal: cell.signal('disconnect'),
  });
  const statuses = path === '/appends' && status === 200 ? parseStatuses(body) : [status];
  if (statuses.includes(200) || statuses.includes(201)) return 'success';
  if (statuses.includes(202)) return 'pending';
  throw new Error(`${status}: ${JSON.stringify(body)}`);
}

function parseStatuses(ndjson: string): number[] {
  const lines = ndjson.split('\n').filter((line) => line.trim() !== '');
  return lines.map((line) => JSON.parse(line).status);
}
