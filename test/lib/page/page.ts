/** Opens the page without a browser: its modules run here, with what they find in the global scope of a browser. */
import { register } from 'node:module';
import type { HealthBody } from '../../../src/lib/page/data/answers.d.ts';

/** Every page that is opened has modules of its own: the number of a page goes on from each to those that it imports. */
const NUMBERED = `export async function resolve(name, context, next) {
  const found = await next(name, context);
  const number = /\\?page=\\d+$/.exec(context.parentURL ?? '')?.[0] ?? '';
  return { ...found, url: found.url + number };
}`;
register(`data:text/javascript,${encodeURIComponent(NUMBERED)}`);

interface Modules {
  'data/appends.js': typeof import('../../../src/lib/page/data/appends.js');
  'data/cluster.js': typeof import('../../../src/lib/page/data/cluster.js');
  'views/curl.js': typeof import('../../../src/lib/page/views/curl.js');
  'views/history.js': typeof import('../../../src/lib/page/views/history.js');
  'data/setup.js': typeof import('../../../src/lib/page/data/setup.js');
}

let opened = 0;

/** Where the page is open, unless a test says otherwise. */
export const HERE = 'http://here:8080';

/**
 * Opens a page of a node that is set up like this (`data-` attributes), with further globals. Returns what imports its
 * modules.
 */
export function openPage(setup: Record<string, string>, globals: object = {}) {
  const { document = {} } = globals as { document?: object };
  const documentElement = { dataset: setup };
  const location = new URL(HERE);
  Object.assign(globalThis, { location }, globals, { document: { documentElement, ...document } });
  opened += 1;
  const number = `?page=${opened}`;
  return <Name extends keyof Modules>(name: Name): Promise<Modules[Name]> => {
    return import(new URL(`../../../src/lib/page/${name}${number}`, import.meta.url).href);
  };
}

/** As much of a health as a test needs. */
export const healthOf = (some: object) => some as HealthBody;
