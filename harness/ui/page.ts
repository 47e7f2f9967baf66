/** Runs the web UI's modules in Node, with stubs for the browser globals. */
import { type ResolveHookSync, registerHooks } from 'node:module';
import type { HealthBody } from '../../src/lib/ui/data/responses.d.ts';

/**
 * A resolve hook that gives each opened page its own module instances, by propagating `?page=N` to
 * all imports.
 */
const resolve: ResolveHookSync = (name, context, next) => {
  const number = /\?page=\d+$/.exec(context.parentURL ?? '')?.[0] ?? '';
  return next(name + number, context);
};
registerHooks({ resolve });

interface Modules {
  'data/api.js': typeof import('../../src/lib/ui/data/api.js');
  'data/outcome.js': typeof import('../../src/lib/ui/data/outcome.js');
  'data/appends.js': typeof import('../../src/lib/ui/data/appends.js');
  'data/cluster.js': typeof import('../../src/lib/ui/data/cluster.js');
  'data/cluster-state.js': typeof import('../../src/lib/ui/data/cluster-state.js');
  'data/faults.js': typeof import('../../src/lib/ui/data/faults.js');
  'data/consumer-monitor.js': typeof import('../../src/lib/ui/data/consumer-monitor.js');
  'data/consumers.js': typeof import('../../src/lib/ui/data/consumers.js');
  'data/json-tokens.js': typeof import('../../src/lib/ui/data/json-tokens.js');
  'data/samples.js': typeof import('../../src/lib/ui/data/samples.js');
  'data/search.js': typeof import('../../src/lib/ui/data/search.js');
  'data/message-cache.js': typeof import('../../src/lib/ui/data/message-cache.js');
  'data/tag-filter.js': typeof import('../../src/lib/ui/data/tag-filter.js');
  'data/typed-time.js': typeof import('../../src/lib/ui/data/typed-time.js');
  'views/format.js': typeof import('../../src/lib/ui/views/format.js');
  'views/consumers/consumer-status.js': typeof import('../../src/lib/ui/views/consumers/consumer-status.js');
  'views/curl.js': typeof import('../../src/lib/ui/views/curl.js');
  'views/cluster/history.js': typeof import('../../src/lib/ui/views/cluster/history.js');
  'views/cluster/cluster-status.js': typeof import('../../src/lib/ui/views/cluster/cluster-status.js');
  'views/cluster/storage-status.js': typeof import('../../src/lib/ui/views/cluster/storage-status.js');
  'data/setup.js': typeof import('../../src/lib/ui/data/setup.js');
}

let opened = 0;

/** The default URL of the page. */
export const HERE = 'http://here:8080';

/**
 * Sets up a page with these `data-` attributes and additional globals. Returns a function that
 * imports its modules.
 */
export function openPage(setup: Record<string, string>, globals: object = {}) {
  const { document = {} } = globals as { document?: object };
  const documentElement = { dataset: setup };
  const location = new URL(HERE);
  Object.assign(globalThis, { location }, globals, { document: { documentElement, ...document } });
  opened += 1;
  const number = `?page=${opened}`;
  return <Name extends keyof Modules>(name: Name): Promise<Modules[Name]> => {
    return import(new URL(`../../src/lib/ui/${name}${number}`, import.meta.url).href);
  };
}

/** Casts a partial health body for a test. */
export const healthOf = (partial: object) => partial as HealthBody;
