/**
 * Builds, packs and installs the package once for all test processes. The result is cached under
 * a hash of its sources, and replaces the previous one.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ROOT, textOf } from '../manual/pages.ts';
import { createOnce } from '../support/create-once.ts';
import { USER_ENV } from '../support/user-env.ts';

const CACHE = join(ROOT, 'node_modules/.cache/package');
const TARBALL = 'replicated-log.tgz';
/** The inputs of the build, besides the `files` of package.json. The lock file pins the compilers. */
const SOURCES = [
  'src',
  'deploy',
  'tools',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'README.md',
  'LICENSE',
];
/** Tests and examples write these while the package is in use. */
const GENERATED = /\/(node_modules|__pycache__)$|^(bench\/results|examples\/shop\/data)$/;
/** How long to wait for another process's build, in case its pid has been reused. */
const BUILD_WAIT_MS = 120_000;

let cached: Promise<string> | undefined;
let shared: Promise<string> | undefined;

/** The path of the tarball that `make package` writes. */
export async function packedTarball(): Promise<string> {
  cached ??= buildOnce();
  return join(await cached, TARBALL);
}

/**
 * An ES module project outside the checkout that has installed the tarball. The tests of a process
 * share it, so they must not modify the package.
 */
export async function installedProject(): Promise<string> {
  if (shared === undefined) {
    const folder = fs.mkdtempSync(join(tmpdir(), 'project-'));
    process.once('exit', () => remove(folder));
    shared = copyProject(folder);
  }
  return shared;
}

/** Fills an empty folder with a private copy of the installed project, and returns the folder. */
export async function copyProject(folder: string): Promise<string> {
  cached ??= buildOnce();
  fs.cpSync(await cached, folder, { recursive: true, verbatimSymlinks: true });
  return folder;
}

/** Fills an empty folder with all that a build needs, and returns the folder. */
export function copySources(folder: string): string {
  for (const path of listSources()) fs.cpSync(join(ROOT, path), join(folder, path));
  fs.symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

function listSources(): string[] {
  const { files } = JSON.parse(textOf('package.json')) as { files: string[] };
  const listed = files.flatMap((pattern) => /^(?!dist)[\w.-]+/.exec(pattern) ?? []);
  return [...new Set([...SOURCES, ...listed])].flatMap(listFiles).sort();
}

function listFiles(path: string): string[] {
  if (GENERATED.test(path)) return [];
  if (!fs.statSync(join(ROOT, path)).isDirectory()) return [path];
  return fs.readdirSync(join(ROOT, path)).flatMap((name) => listFiles(join(path, name)));
}

function hashSources(): string {
  const hash = createHash('sha256');
  for (const path of [...listSources(), 'harness/deploy/tarball.ts']) {
    const { mode, size } = fs.statSync(join(ROOT, path));
    hash.update(`${path} ${mode} ${size}\n`).update(fs.readFileSync(join(ROOT, path)));
  }
  return hash.digest('hex').slice(0, 16);
}

/** Returns the cached project. The lock only saves work: `createOnce` makes concurrent builds safe. */
async function buildOnce(): Promise<string> {
  const hash = hashSources();
  const project = join(CACHE, hash, 'project');
  fs.mkdirSync(join(CACHE, hash), { recursive: true });
  const lock = join(CACHE, hash, 'lock');
  const deadlineMs = performance.now() + BUILD_WAIT_MS;
  while (!fs.existsSync(project) && !tryLock(lock) && performance.now() < deadlineMs) {
    await sleep(100);
  }
  if (fs.existsSync(project)) return project;

  for (const name of fs.readdirSync(CACHE)) if (name !== hash) remove(join(CACHE, name));
  try {
    await createOnce(project, async (draft) => {
      await packAndInstall(draft);
      if (hashSources() !== hash)
        throw new Error('the sources changed during the build; run again');
    });
  } finally {
    remove(lock);
  }
  return project;
}

/** The lock file contains its owner's pid. The lock of a dead process is removed. */
function tryLock(lock: string): boolean {
  try {
    fs.writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  try {
    process.kill(Number(fs.readFileSync(lock, 'utf8')), 0);
  } catch {
    remove(lock);
  }
  return false;
}

/** Builds in a copy, so that the checkout's `dist/` stays as it is. */
async function packAndInstall(project: string): Promise<void> {
  using sources = fs.mkdtempDisposableSync(join(tmpdir(), 'sources-'));
  const pack = join(copySources(sources.path), 'tools/package/pack.mjs');
  const name = await run(project, process.execPath, pack, '--silent');
  fs.renameSync(join(project, name.trim()), join(project, TARBALL));
  fs.writeFileSync(join(project, 'package.json'), '{"type":"module"}');
  await run(project, 'npm', 'install', '--offline', '--no-audit', '--no-fund', `./${TARBALL}`);
}

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const options = { cwd, env: USER_ENV };
  const { stdout } = await promisify(execFile)(program, args, options).catch((error) => {
    // The compiler prints its errors to stdout.
    throw new Error(error.message + error.stdout);
  });
  return stdout;
}

function remove(path: string): void {
  fs.rmSync(path, { recursive: true, force: true });
}
