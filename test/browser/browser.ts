/**
 * A browser for tests of the page, if one is installed: `CHROMIUM` names it, or it is searched for where
 * packages install it. Every page is watched: its console, its errors, and its requests.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { it, type TestContext } from 'node:test';
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Page,
  type Request,
} from 'playwright-core';
import { atEnd } from '../support/at-end.ts';
import { answersOf } from '../support/described.ts';
import { DEADLINE_MS } from '../support/wait.ts';
import { logPage } from './page.ts';

/** The headless shell is the same browser without its own windows: it needs half the time. */
const INSTALLED = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];
const CHROMIUM = process.env.CHROMIUM ?? INSTALLED.find(existsSync) ?? '/usr/bin/chromium';

/** Why there are no tests here; false if there are. */
export const skip = existsSync(CHROMIUM) ? false : `there is no browser: ${CHROMIUM} is missing`;

/** The header of an answer that a test gives in place of the node. */
export const PLAYED = 'x-played';

/** For each test, how its pages are closed. */
const closers = new WeakMap<TestContext, (() => Promise<void>)[]>();

/**
 * A test whose pages are closed before its nodes are stopped: hooks run in the order in which they were
 * registered, and a page would complain that its master is gone.
 */
export function itSees(name: string, body: (t: TestContext) => Promise<void>): void {
  it(name, async (t) => {
    closers.set(t, []);
    try {
      await body(t);
    } finally {
      for (const close of closers.get(t) ?? []) await close();
    }
  });
}

let browser: Promise<Browser> | null = null;

/** The browser of this test process. */
export function launch(): Promise<Browser> {
  browser ??= chromium.launch({ executablePath: CHROMIUM, args: ['--disable-gpu'] });
  return browser;
}

/** Closes it. */
export async function quit(): Promise<void> {
  await (await browser)?.close();
  browser = null;
}
// All files of tests that a process runs share it.
atEnd(quit);

/**
 * Another program has changed the network of this machine; the page asks again. Or the master was silent on a busy machine, and
 * the page has looked for another one, also at a node that has joined since it was opened.
 */
const NOT_OURS = /ERR_NETWORK_CHANGED|\/health.{1,40}violates/;

interface OpenOptions extends BrowserContextOptions {
  readonly tolerated?: RegExp;
  /** Waits until the page shows this mode. */
  readonly mode?: string;
  /** Opens it as another tab of the same browser. */
  readonly beside?: Page | undefined;
}

/**
 * Opens the page of a node. Each of its `complaints` (warnings and errors on its console, uncaught errors, violations of its
 * policy) fails the test, unless `tolerated` matches it. `asked` has the methods and paths of its requests.
 */
export async function open(
  t: TestContext,
  node: { readonly url: string },
  options: OpenOptions = {},
) {
  const { tolerated, mode, beside, ...contextOptions } = options;
  const context =
    beside?.context() ??
    (await (await launch()).newContext({ locale: 'en-GB', ...contextOptions }));
  context.setDefaultTimeout(DEADLINE_MS);
  const page = logPage(await context.newPage());
  const complaints: string[] = [];
  const asked: string[] = [];
  const hosts = new Set<string>();
  page.on('console', (message) => {
    if (message.type() !== 'error' && message.type() !== 'warning') return;
    complaints.push(`${message.text()} (${message.location().url})`);
  });
  page.on('pageerror', (error) => complaints.push(String(error)));
  page.on('request', (request) => {
    const { protocol, hostname, pathname } = new URL(request.url());
    if (protocol !== 'data:') hosts.add(hostname);
    asked.push(`${request.method()} ${pathname}`);
  });
  const held: Promise<void>[] = [];
  page.on('requestfinished', (request) => {
    held.push(hold(request).catch((error) => void complaints.push(String(error))));
  });
  closers.get(t)?.push(async () => {
    await Promise.all(held);
    await context.close();
    const serious = complaints.filter(
      (text) => !NOT_OURS.test(text) && tolerated?.test(text) !== true,
    );
    assert.deepEqual(serious, [], 'the page complained');
    assert.deepEqual([...hosts], [new URL(node.url).hostname], 'a request left the cluster');
  });
  await page.goto(node.url);
  if (mode !== undefined) await page.untilMode(mode);
  return Object.assign(page, { complaints, asked });
}

/** Checks a node's answer to the page against the description; a stream of events never ends. */
async function hold(request: Request): Promise<void> {
  const { protocol, port, pathname, search } = new URL(request.url());
  if (protocol === 'data:') return;
  const holdAnswer = answersOf(Number(port));
  // The answers to a page that was left or closed are lost.
  const answer = await answerTo(request).catch(() => null);
  if (answer === null) return;
  const { status, headers, body } = answer;
  if (headers.some(([name]) => name === PLAYED)) return;
  holdAnswer({ method: request.method(), target: `${pathname}${search}`, status, headers }, body);
}

async function answerTo(request: Request) {
  const response = await request.response();
  if (response === null) return null;
  // All headers of a 304 are few; the others are those of the answer that the browser had kept.
  const headers = Object.entries({ ...response.headers(), ...(await response.allHeaders()) });
  return { status: response.status(), headers, body: await response.text() };
}
