/**
 * Launches a browser for the web UI tests, if one is installed: the path in `CHROMIUM`, or a
 * standard package location. Records the console output, errors and requests of every page.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { after, it, type TestContext } from 'node:test';
import {
  type Browser,
  type BrowserContextOptions,
  chromium,
  type Page,
  type Request,
} from 'playwright-core';
import { responseValidator } from '../../support/http/response-validation.ts';
import { DEADLINE_MS } from '../../support/wait.ts';
import { logPage } from './page.ts';

/** The headless shell is the same browser without its UI, and takes half the time. */
const INSTALLED = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'];
const CHROMIUM = process.env.CHROMIUM ?? INSTALLED.find(existsSync) ?? '/usr/bin/chromium';

/** The reason to skip the browser tests; false if they can run. */
export const skip = existsSync(CHROMIUM) ? false : `no browser installed: ${CHROMIUM} is missing`;

/** The header that marks a response as mocked by a test. */
export const MOCKED = 'x-played';

/** A public host name, which the browser resolves to this machine. */
export const PUBLIC_NAME = 'site.example';

/** The functions that close each test's pages. */
const closers = new WeakMap<TestContext, (() => Promise<void>)[]>();

/**
 * Defines a test whose pages are closed before its nodes stop. Hooks run in registration order, and
 * a page that outlived its master would log errors.
 */
export function browserTest(name: string, body: (t: TestContext) => Promise<void>): void {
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

/** Returns the browser of this test process, launching it on first use. */
export function launch(): Promise<Browser> {
  const args = ['--disable-gpu', `--host-resolver-rules=MAP ${PUBLIC_NAME} 127.0.0.1`];
  browser ??= chromium.launch({ executablePath: CHROMIUM, args });
  return browser;
}

/** Closes the browser. */
export async function quit(): Promise<void> {
  await (await browser)?.close();
  browser = null;
}
// The tests of a file share the browser.
if (process.env.NODE_TEST_CONTEXT !== undefined) after(quit);

/**
 * Errors caused by the environment. Either another program changed the machine's network, and the
 * web UI retries; or the master stalled on a busy machine, and the web UI probed a node that joined
 * after loading, which its CSP blocks.
 */
const IGNORED_ERRORS = /ERR_NETWORK_CHANGED|\/health.{1,40}violates/;

interface OpenOptions extends BrowserContextOptions {
  readonly tolerated?: RegExp;
  /** Wait until the web UI shows this mode. */
  readonly mode?: string;
  /** Open a new tab in the browser context of this page. */
  readonly sameBrowserAs?: Page | undefined;
}

/**
 * Opens the web UI of a node. Any entry in `errors` (console warnings and errors, uncaught
 * exceptions, CSP violations) fails the test unless `tolerated` matches it. `requests` lists the
 * method and path of each request.
 */
export async function open(
  t: TestContext,
  node: { readonly url: string },
  options: OpenOptions = {},
) {
  const { tolerated, mode, sameBrowserAs, ...contextOptions } = options;
  const context =
    sameBrowserAs?.context() ??
    (await (await launch()).newContext({ locale: 'en-GB', ...contextOptions }));
  context.setDefaultTimeout(DEADLINE_MS);
  const page = logPage(await context.newPage());
  const errors: string[] = [];
  const requests: string[] = [];
  const hosts = new Set<string>();
  page.on('console', (message) => {
    if (message.type() !== 'error' && message.type() !== 'warning') return;
    errors.push(`${message.text()} (${message.location().url})`);
  });
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('request', (request) => {
    const { protocol, hostname, pathname } = new URL(request.url());
    if (protocol !== 'data:') hosts.add(hostname);
    requests.push(`${request.method()} ${pathname}`);
  });
  const checks: Promise<void>[] = [];
  page.on('requestfinished', (request) => {
    checks.push(checkAgainstOpenApi(request).catch((error) => void errors.push(String(error))));
  });
  closers.get(t)?.push(async () => {
    await Promise.all(checks);
    await context.close();
    const unexpected = errors.filter(
      (text) => !IGNORED_ERRORS.test(text) && tolerated?.test(text) !== true,
    );
    assert.deepEqual(unexpected, [], 'the page logged errors');
    assert.deepEqual([...hosts], [new URL(node.url).hostname], 'a request left the cluster');
  });
  await page.goto(node.url);
  if (mode !== undefined) await page.untilMode(mode);
  return Object.assign(page, { consoleErrors: errors, requests });
}

/**
 * Checks a finished response against the OpenAPI description. Event streams never finish and are
 * not checked.
 */
async function checkAgainstOpenApi(request: Request): Promise<void> {
  const { protocol, port, pathname, search } = new URL(request.url());
  if (protocol === 'data:') return;
  const checkResponse = responseValidator(Number(port));
  // Responses are unavailable once the page has navigated away or closed.
  const response = await responseOf(request).catch(() => null);
  if (response === null) return;
  const { status, headers, body } = response;
  if (headers.some(([name]) => name === MOCKED)) return;
  checkResponse(
    { method: request.method(), target: `${pathname}${search}`, status, headers },
    body,
  );
}

async function responseOf(request: Request) {
  const response = await request.response();
  if (response === null) return null;
  // For a 304, `allHeaders` returns only a few headers; the rest come from the cached response.
  const headers = Object.entries({ ...response.headers(), ...(await response.allHeaders()) });
  return { status: response.status(), headers, body: await response.text() };
}
