/**
 * Sends nearly valid frames to a real secondary. A rejected request must change nothing, and the
 * last ack must report exactly the node's visible length.
 */
import assert from 'node:assert/strict';
import http from 'node:http';
import * as fc from 'fast-check';
import { health, request } from '../support/http/client.ts';
import { type NodeProcess, processes } from '../support/nodes/processes.ts';
import { halfValid, json, mostly, mutated, text } from './arbitraries.ts';
import { exchange } from './exchange.ts';
import { onProcesses, type Property } from './property.ts';
import { stopAndCheck } from './requests.ts';

/** A recipe for a frame. Its numbers are relative to the node's state when the frame is sent. */
interface FramePlan {
  readonly ahead: number;
  readonly count: number;
  readonly epochStep: number;
  readonly isConflicting: boolean;
  readonly changes: Record<string, unknown>;
  readonly broken: string | null;
}

/** Picks from a space-separated list of JSON values. */
const oneOf = (text: string) => fc.constantFrom(...text.split(' ').map((item) => JSON.parse(item)));

const changes = halfValid({
  epochs: oneOf('[[1,1]] [] [[1,2]] [[2,1],[1,5]] "x" [[1]] [[1,1e99]]'),
  epochsPart: oneOf('[[1,1]] [[1,2]] [] "x" [[1,1],[2,5]]'),
  epochsOffset: fc.constantFrom(0, 1, 7, -1, 1.5, '1'),
  epochsMore: fc.constantFrom(true, false, 1),
  writer: fc.oneof(text, json),
  writers: json,
  keys: fc.oneof(
    json,
    fc.dictionary(fc.nat(30).map(String), text),
    fc.dictionary(
      fc.tuple(fc.nat(30), fc.nat(30)).map((seqs) => seqs.join('-')),
      text,
    ),
  ),
  from: fc.constantFrom(1, 2, 1e15, 2 ** 53 - 1, 2 ** 53),
  logId: fc.constantFrom('M', '漢\n', '\ud800', 'x'.repeat(256)),
  messages: fc.oneof(json, fc.array(text, { maxLength: 3 })),
  tags: fc.oneof(json, fc.dictionary(fc.nat(30).map(String), fc.oneof(text, fc.constant('a,b')))),
});

const plan: fc.Arbitrary<FramePlan> = fc.record({
  ahead: mostly(8, 0, -1, -3, 1, 2, 5, 9_990, 10_001, 2 ** 40),
  count: fc.integer({ min: 0, max: 3 }),
  epochStep: mostly(60, 0, 1, -1),
  isConflicting: mostly(20, false, true),
  changes: fc
    .tuple(changes, fc.array(fc.nat(10), { maxLength: 2 }), fc.nat(9))
    .map(([all, picks, dice]) => {
      const entries = Object.entries(all);
      const picked = picks.map((i) => entries[i]).filter((entry) => entry !== undefined);
      return Object.fromEntries(dice > 1 ? [] : picked);
    }),
  broken: fc.option(
    mutated(fc.constant('{"logId":"L","epoch":1,"from":1,"messages":["a"]}')).map((bytes) =>
      bytes.toString('latin1'),
    ),
    { freq: 12 },
  ),
});

interface LogState {
  readonly length: number;
  readonly epoch: number;
  readonly etag: string;
}

async function logState(node: NodeProcess): Promise<LogState> {
  const { length, epoch } = await health(node);
  const head = await request(`${node.url}/messages`, { method: 'HEAD' });
  return { length, epoch, etag: head.headers.get('etag') as string };
}

function lineOf(plan: FramePlan, { length, epoch }: LogState): string {
  if (plan.broken !== null) return plan.broken;
  const from = Math.max(1, length + 1 + plan.ahead);
  const messages = Array.from({ length: plan.count }, (_, i) =>
    plan.isConflicting ? `own ${from}` : `m${from + i}`,
  );
  const frame = { logId: 'L', epoch: Math.max(1, epoch + plan.epochStep), from, messages };
  return JSON.stringify({ ...frame, ...plan.changes });
}

function checker(node: NodeProcess) {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  return async ([plans, separator]: [FramePlan[], string]) => {
    const before = await logState(node);
    const body = plans.map((plan) => lineOf(plan, before)).join(separator);
    const headers = { 'content-type': 'application/x-ndjson' };
    const sent = { method: 'POST', path: '/replicate', headers, body: Buffer.from(body, 'utf8') };
    const response = await exchange(agent, node.port, sent);
    const after = await logState(node);
    if (response.status !== 200) {
      assert([400, 409, 413].includes(response.status), `status ${response.status}`);
      assert.deepEqual(after, before, 'a rejected request must change nothing');
      return;
    }
    const acks = response.body.trimEnd().split('\n');
    assert(acks.length <= plans.length + body.split('\n').length);
    const last = JSON.parse(acks.at(-1) as string);
    for (const ack of acks.map((line) => JSON.parse(line))) {
      assert(Number.isSafeInteger(ack.length) && typeof ack.bootId === 'string');
    }
    assert.equal(last.length, after.length, 'the last ack must report the visible length');
    assert.equal(last.epoch, after.epoch);
  };
}

export const frameProperties: readonly Property[] = [
  onProcesses(
    'frames to a secondary',
    0.07,
    fc.tuple(fc.array(plan, { minLength: 1, maxLength: 3 }), fc.constantFrom('\n', '\r\n', '\n\n')),
    async () => {
      const node = await processes.startSecondary(null);
      return { check: checker(node), stop: () => stopAndCheck(node) };
    },
  ),
];
