/**
 * `GET /`: the web UI, which shows the log and the cluster and is the same on every node. Its
 * sources in `src/lib/ui` are bundled into one HTML file at startup. The content security policy
 * allows only this script, this style, and requests to the nodes of this cluster.
 */

import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import type { Route } from '../http/inbound/server.ts';
import { digest, readSourceFile, staticRoute } from '../http/inbound/static-response.ts';

const STYLES = ['base', 'log', 'forms', 'side', 'cluster', 'consumers'].map(
  (name) => `styles/${name}.css`,
);

/**
 * Node settings that the scripts need before their first request, keyed by `data-` attribute name
 * (`ui/data/setup.js`).
 */
type Setup = Record<string, string | number>;

/**
 * Creates the route.
 * @param originsFor the origins at which the requesting browser reaches the other nodes; the web UI
 *   may connect to them
 */
export function webUiRoute(
  setup: Setup,
  originsFor: (req: IncomingMessage) => readonly string[],
): Route {
  const { html, policyFor } = assemble(setup);
  const headersFor = (req: IncomingMessage) => [
    ...['Content-Security-Policy', policyFor(originsFor(req))],
    ...['X-Content-Type-Options', 'nosniff'],
    ...['Referrer-Policy', 'no-referrer'],
  ];
  return staticRoute('/', 'text/html; charset=utf-8', html, headersFor);
}

/** Inlines the styles and the script into the document. */
function assemble(setup: Setup) {
  const style = STYLES.map(readAsset).join('\n');
  const script = bundle('main.js');
  const attributes = Object.entries(setup).map(
    ([key, value]) => `data-${key}="${escapeAttribute(value)}"`,
  );
  // Use replacer functions: `$&` and similar patterns are special in a replacement string.
  const html = readAsset('page.html')
    .replace('<html lang="en"', () => `<html lang="en" ${attributes.join(' ')}`)
    .replace('<style>', () => `<style>${style}`)
    .replace('<script type="module">', () => `<script type="module">${script}`);
  return { html, policyFor: createCspBuilder(style, script) };
}

/**
 * Matches named imports without aliases. An import with `as` is left in place and breaks the
 * script.
 */
const IMPORT = /^import \{\s*\w+(?:,\s*\w+)*,?\s*\} from '([^']+)';\n/gm;

/**
 * Concatenates a module after its imports, so that the web UI needs one request and its policy one
 * hash. All modules then share one scope, so top-level names must be unique (a test checks this).
 */
function bundle(path: string, visited = new Set<string>()): string {
  if (visited.has(path)) return '';
  visited.add(path);
  const text = readAsset(path);
  const imported = [...text.matchAll(IMPORT)].map(([, other = '']) => {
    return bundle(posix.join(posix.dirname(path), other), visited);
  });
  const body = text.replace(IMPORT, '').replace(/^export /gm, '');
  return imported.join('') + withoutComments(body);
}

/** Strips the doc comments that are on lines of their own. */
export function withoutComments(script: string): string {
  return script.replace(/^ *\/\*\*(?:[^*]|\*(?!\/))*\*\/\n/gm, '');
}

function escapeAttribute(value: string | number): string {
  return String(value).replaceAll('&', '&amp;').replaceAll('"', '&quot;');
}

/**
 * Origins that a CSP source list accepts: no IPv6 addresses or underscores. Browsers log an error
 * for the others.
 */
const CSP_ORIGIN = /^https?:\/\/[a-z\d.-]+(?::\d+)?$/;

/**
 * Returns a function that builds the CSP, allowing connections to the serving node and the given
 * origins.
 */
function createCspBuilder(style: string, script: string): (origins: readonly string[]) => string {
  const directives = [
    "default-src 'none'",
    `script-src 'sha256-${digest(script, 'base64')}'`,
    `style-src 'sha256-${digest(style, 'base64')}'`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  return (origins) => {
    const sources = ["'self'", ...origins.filter((origin) => CSP_ORIGIN.test(origin))].join(' ');
    return `${directives}; connect-src ${sources}; frame-ancestors 'none'`;
  };
}

function readAsset(name: string): string {
  return readSourceFile(new URL(`../../ui/${name}`, import.meta.url));
}
