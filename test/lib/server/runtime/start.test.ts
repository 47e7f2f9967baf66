/** The warnings that a node logs at startup, before it contacts any peer. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import { Logger } from '../../../../src/lib/server/runtime/logging/logger.ts';
import { buildRole, parseConfig } from '../../../../src/lib/server/runtime/start.ts';

/** Builds a master without starting it, and returns its warnings. */
function warningsOf(environment: Record<string, string>): string[] {
  const lines: string[] = [];
  const logger = new Logger('m', 'warn', 'json', (line) => {
    const { level, event, tokens, to } = JSON.parse(line);
    lines.push(`${level} ${event} ${tokens} ${to}`);
  });
  buildRole(parseConfig('master', environment), logger, new ConsumerReplica());
  return lines;
}

it('a master warns once about tokens sent over plain http to other machines', () => {
  const safe = 'http://127.0.0.1:81,http://[::1]:81,http://localhost:81,https://d.invalid:81';
  const plain = 'e=http://e.invalid:81,f=http://127.invalid:81';
  const SECONDARIES = `${safe},${plain}`;
  const tokens = { CLUSTER_TOKEN: 'x'.repeat(16), API_TOKEN: 'sesame' };
  const warning = (names: string) => [`warn tokens-in-plain-http ${names} ${plain}`];
  assert.deepEqual(warningsOf({ SECONDARIES, ...tokens }), warning('CLUSTER_TOKEN'));
  const withFaults = { SECONDARIES, ...tokens, FAULT_INJECTION: 'true' };
  assert.deepEqual(warningsOf(withFaults), warning('CLUSTER_TOKEN,API_TOKEN'));
  assert.deepEqual(warningsOf({ SECONDARIES }), []);
  assert.deepEqual(warningsOf({ SECONDARIES: safe, ...tokens }), []);
});
