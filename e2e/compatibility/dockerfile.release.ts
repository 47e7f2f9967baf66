/**
 * A Dockerfile that a user has copied from a release still finds its files, and its command starts
 * a node.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, posix } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { missingHistory, RELEASES, releasedText } from '../../harness/releases/history.ts';
import { inherited } from '../../harness/support/runtime.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { ServerProcess } from '../../src/lib/launcher/server-process.ts';
import { assertCompatible } from './guard.ts';

/** The same folder for each image, because tsx caches compiled files by their path. */
const IMAGE = join(tmpdir(), `image-${randomUUID()}`);

/** A typical Dockerfile of a Node application. */
const TYPICAL_DOCKERFILE = `
FROM node:26
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --omit=dev --no-audit --no-fund
COPY src src
CMD ["node", "src/master.ts"]
`;

/** Whether a path is in the build context. The last matching line of `.dockerignore` decides. */
function isInContext(ignored: string, path: string): boolean {
  const line = ignored.split('\n').findLast((one) => {
    const name = one.replace(/^!/, '');
    return name === '*' || path === name || path.startsWith(`${name}/`);
  });
  return line === undefined || line.startsWith('!');
}

/**
 * Emulates the COPY and npm steps of a Dockerfile in `IMAGE`, and starts a node from the result.
 */
async function buildAndStart(t: TestContext, dockerfile: string, ignored: string): Promise<void> {
  t.after(() => fs.rmSync(IMAGE, { recursive: true, force: true }));
  const command: string[] = [];
  let directory = '/';
  const at = (path: string) => join(IMAGE, posix.resolve(directory, path));
  for (const line of dockerfile.replaceAll('\\\n', '').split('\n')) {
    const [, instruction, text = ''] = /^([A-Z]+) (.*)$/.exec(line) ?? [];
    if (instruction === 'WORKDIR') directory = text;
    if (instruction === 'COPY' && !text.includes('--from=')) copy(text, ignored, at);
    if (instruction === 'RUN' && text.startsWith('npm ')) npm(text.split(' ').slice(1), at('.'));
    if (instruction === 'ENTRYPOINT' || instruction === 'CMD') command.push(...JSON.parse(text));
  }
  // Node 20 needs a loader for the sources.
  const words = [process.execPath, '--import', import.meta.resolve('tsx'), ...command.slice(1)];
  const environment = { ...inherited(), PORT: 0, HOST: '127.0.0.1', NODE_V8_COVERAGE: '' };
  const node = new ServerProcess({ command: words, environment, cwd: at('.') });
  t.after(() => node.stop());
  await node.listening();
}

/** @param at maps a path in the image to the folder */
function copy(text: string, ignored: string, at: (path: string) => string): void {
  const paths = text.split(/\s+/).filter((word) => !word.startsWith('--'));
  const to = paths.at(-1) as string;
  for (const path of paths.slice(0, -1)) {
    assert(isInContext(ignored, path), `.dockerignore excludes ${path}`);
    // As in Docker, a file is copied into the target folder, and a folder's contents are merged
    // into it.
    const isInto = to.endsWith('/') && fs.statSync(join(ROOT, path)).isFile();
    fs.cpSync(join(ROOT, path), at(isInto ? join(to, basename(path)) : to), { recursive: true });
  }
}

function npm(args: readonly string[], cwd: string): void {
  execFileSync('npm', args, { cwd, env: USER_ENV, stdio: 'pipe' });
}

describe('an image', () => {
  it('can run npm ci before the sources are copied', async (t) => {
    await buildAndStart(t, TYPICAL_DOCKERFILE, '');
  });

  for (const release of missingHistory ? [] : RELEASES) {
    it(`can be built with the Dockerfile of ${release}`, async (t) => {
      const dockerfile = releasedText(release, 'Dockerfile');
      const broken = await buildAndStart(t, dockerfile, textOf('.dockerignore')).then(
        () => [],
        ({ message }) => [{ what: 'a copy of the Dockerfile', how: message }],
      );
      assertCompatible(release, 'image', broken);
    });
  }
});
