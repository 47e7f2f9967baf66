/**
 * A node accepts every setting that the baseline accepted, with the same default, and the same tokens
 * work.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { BASELINE, missingHistory, releasedProgram } from '../../harness/releases/history.ts';
import { request } from '../../harness/support/http/client.ts';
import { startSecondary } from '../../harness/support/nodes/local.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { nodeHelp } from '../../src/lib/server/runtime/config/help/variables.ts';
import { configErrorsOf } from './config-errors.ts';
import { assertCompatible, type Broken } from './guard.ts';

const START_REPEATEDLY = join(import.meta.dirname, 'start-repeatedly.mjs');

/**
 * Values as users write them in shells and env files. No value is valid for all settings, so no
 * node starts.
 */
const VALUES = [
  ...['1', '0.5', '007', ' 20 ', '"20"', 'TRUE', 'http://127.0.0.1:8081/'],
  ...['always', 'never', 'majority', 'all', 'debug', 'info', 'WARN', 'error', 'json', 'pretty'],
];
/** Left out, because it switches a node to another set of settings. */
const ELECTED = 'MEMBERS';

/** The defaults in a help text, by variable name. */
function defaultsIn(help: string): Map<string, string> {
  const rows = help.split(/\n(?= {2}[A-Z])/).flatMap((row) => {
    const [, names = '', text = ''] = /^ {2}([A-Z_]+(?:, [A-Z_]+)*)\s(.*)/s.exec(row) ?? [];
    const [section = ''] = text.split('\n\n');
    const [, fallback = ''] = /default: (.*)$/.exec(section.replaceAll(/\s+/g, ' ').trim()) ?? [];
    const all = names.split(', ');
    const values = all.length > 1 ? fallback.split(', ') : [fallback];
    return all.map((name, index) => [name, values[index] ?? ''] as const);
  });
  return new Map(rows.filter(([name]) => name !== ''));
}

/** The variables that the baseline's program rejects, for each of these environments. */
function rejectedBy(program: string, environments: readonly object[]): Set<string>[] {
  const input = JSON.stringify(environments);
  const options = { cwd: tmpdir(), env: {}, input, encoding: 'utf8' } as const;
  const { status, stderr } = spawnSync(process.execPath, [START_REPEATEDLY, program], options);
  assert.equal(status, 0, stderr);
  const outputs = stderr.split('exit 78\n').slice(0, -1);
  assert.equal(outputs.length, environments.length, stderr);
  return outputs.map((output) => new Set(output.match(/(?<=^configuration: )\w+/gm)));
}

describe('the settings of the baseline', { skip: missingHistory }, () => {
  it('are accepted and have the same defaults', async () => {
    const args = [await releasedProgram(BASELINE, 'master'), '--help'];
    const help = spawnSync(process.execPath, args, { env: {}, encoding: 'utf8' }).stdout;
    const now = defaultsIn(nodeHelp());
    const old = defaultsIn(help);
    assert(old.size > 30);
    const broken: Broken[] = [];
    for (const [name, fallback] of old) {
      const today = now.get(name) ?? 'unknown setting';
      // A later version may append a case to the default.
      if (!today.startsWith(fallback))
        broken.push({ what: `${name}, default ${fallback}`, how: today });
    }
    const names = [...old.keys()].filter((name) => name !== ELECTED);
    const environments = VALUES.map((value) =>
      Object.fromEntries(names.map((name) => [name, value])),
    );
    for (const kind of ['master', 'secondary'] as const) {
      const before = rejectedBy(await releasedProgram(BASELINE, kind), environments);
      for (const [index, env] of environments.entries()) {
        for (const how of configErrorsOf(kind, env)) {
          const [name = ''] = how.split(' ');
          if (!before[index]?.has(name))
            broken.push({ what: `${name}=${VALUES[index]}`, how: `${kind}: ${how}` });
        }
      }
    }
    assertCompatible('settings', broken);
  });

  it('accept the same bearer tokens, with or without quotes', async (t) => {
    const { starters } = await OldRelease.of(t, BASELINE);
    const broken: Broken[] = [];
    for (const quote of ['', '"', "'"]) {
      const token = `${quote}a-secret-of-clients${quote}`;
      const env = { API_TOKEN: token, CLUSTER_TOKEN: token };
      const old = await starters.startSecondary(t, env);
      const now = await startSecondary(t, env);
      for (const sent of [token, token.replaceAll(quote, '')]) {
        const headers = { authorization: `Bearer ${sent}` };
        for (const path of ['/messages', '/heartbeat']) {
          const statusAt = async ({ url }: typeof now) =>
            (await request(url + path, { headers })).status;
          const what = `${path} with the token ${sent}, configured as ${token}`;
          const status = await statusAt(now);
          if (status !== 200 && (await statusAt(old)) === 200)
            broken.push({ what, how: `${status}` });
        }
      }
    }
    assertCompatible('tokens', broken);
  });
});
