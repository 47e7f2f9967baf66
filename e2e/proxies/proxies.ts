/** Starts the real nginx and HAProxy. A configuration listens on port 8000, and has its nodes from 8080 on. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { waitFor } from '../../harness/support/wait.ts';

export interface ProxySetup {
  readonly name: string;
  readonly program: 'nginx' | 'haproxy';
  readonly config: string;
}

export const skip =
  ['nginx', 'haproxy'].some((program) => spawnSync(program, ['-v']).status !== 0) &&
  'nginx or HAProxy is not installed';

export const DEFAULT_NGINX: ProxySetup = {
  name: 'nginx with its defaults',
  program: 'nginx',
  config: `events {}
http { server { listen 127.0.0.1:8000; location / { proxy_pass http://127.0.0.1:8080; } } }`,
};

export const DEFAULT_HAPROXY: ProxySetup = {
  name: 'HAProxy with its defaults',
  program: 'haproxy',
  config: `listen log
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
  bind 127.0.0.1:8000
  server node1 127.0.0.1:8080
`,
};

export const SUPPLIED: readonly ProxySetup[] = [
  { name: 'deploy/nginx.conf', program: 'nginx', config: textOf('deploy/nginx.conf') },
  { name: 'deploy/haproxy.cfg', program: 'haproxy', config: textOf('deploy/haproxy.cfg') },
];

/** The code block in this language on the manual's page about proxies. */
export function readSnippet(language: string): string {
  const [, rest] = textOf('docs/operate/proxies.md').split(`\`\`\`${language}\n`);
  assert.ok(rest, `the page has no ${language} block`);
  return rest.slice(0, rest.indexOf('```'));
}

/** Starts a proxy on a free port, in front of these nodes. */
export async function startRealProxy(
  t: TestContext,
  { program, config }: ProxySetup,
  nodes: readonly { readonly port: number }[],
): Promise<{ url: string; run: CommandRun }> {
  // After a SIGKILL, the workers of nginx would keep running.
  t.after(() => run.child.kill('SIGTERM') && run.ended);
  const port = await freePort();
  const directory = newDirectory(t);
  const file = join(directory, 'config');
  const text = config
    .replaceAll(/:808(\d)\b/g, (_, index) => `:${nodes[index]?.port}`)
    .replace(/:8000\b/, `:${port}`);
  writeFileSync(file, program === 'nginx' ? confineNginx(text, directory) : text);
  const args = program === 'nginx' ? ['-e', 'stderr', '-c'] : ['-db', '-n', '500', '-f'];
  const run = new CommandRun(t, [program, ...args, file], {}, NEVER_MS);
  await waitFor(`${program} to listen`, () => {
    assert.equal(run.child.exitCode, null, run.errors);
    return isListening(port);
  });
  return { url: `http://127.0.0.1:${port}`, run };
}

/** Keeps nginx in the foreground, and its files in `directory`. */
function confineNginx(config: string, directory: string): string {
  // Under root, its workers run as another user.
  chmodSync(directory, 0o755);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${directory}/${kind};`,
  );
  const confined = config.replace(/^http \{/m, `http { access_log off; ${paths.join(' ')}`);
  return `${confined}\ndaemon off; pid ${directory}/pid; error_log stderr;\n`;
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
  }).finally(() => socket.destroy());
}

/** Waits until HAProxy has found that this many nodes are not a writable master. */
export async function waitForChecks({ run }: { run: CommandRun }, failures: number): Promise<void> {
  if (run.child.spawnfile !== 'haproxy') return;
  const countDown = () => run.errors.match(/log_master\/\w+ is DOWN/g)?.length ?? 0;
  await waitFor('the health checks of HAProxy', () => countDown() >= failures);
}
