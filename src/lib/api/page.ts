/**
 * `GET /`: the page that shows the log and the cluster, the same on every node. Its parts in `../page/` are joined
 * at the start into one HTML file. The content security policy permits exactly this script and this style, and requests
 * to the nodes of this cluster only.
 */

import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import type { Route } from '../http/server.ts';
import { digest, readPart, staticRoute } from '../http/static-answer.ts';

const STYLES = ['base', 'log', 'forms', 'side'].map((name) => `styles/${name}.css`);

/** What the scripts must know of the node before they ask it, by the names of `data-` attributes (`data/setup.js`). */
type Setup = Record<string, string | number>;

/** @param originsFor where the browser that has sent this reaches the other nodes; the page may send requests there */
export function pageRoute(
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

/** Joins the document with its style and its script. */
function assemble(setup: Setup) {
  const style = STYLES.map(part).join('\n');
  const script = joined('main.js');
  const attributes = Object.entries(setup).map(([key, value]) => `data-${key}="${escaped(value)}"`);
  // Functions, because `$&` and the like have a meaning in a replacement that is a string.
  const html = part('page.html')
    .replace('<html lang="en"', () => `<html lang="en" ${attributes.join(' ')}`)
    .replace('<style>', () => `<style>${style}`)
    .replace('<script type="module">', () => `<script type="module">${script}`);
  return { html, policyFor: policyOf(style, script) };
}

/** An import of names that stay as they are: one that renames them is left, and does not run. */
const IMPORT = /^import \{\s*\w+(?:,\s*\w+)*,?\s*\} from '([^']+)';\n/gm;

/**
 * A module behind all that it imports, as one script: so the page needs one request, and its policy one hash. They share
 * one scope then, so no two modules define the same name at their top (the tests see to that).
 */
function joined(path: string, known = new Set<string>()): string {
  if (known.has(path)) return '';
  known.add(path);
  const text = part(path);
  const imported = [...text.matchAll(IMPORT)].map(([, other = '']) => {
    return joined(posix.join(posix.dirname(path), other), known);
  });
  const own = text.replace(IMPORT, '').replace(/^export /gm, '');
  return imported.join('') + withoutComments(own);
}

/** A script without the comments that have their lines for themselves. */
export function withoutComments(script: string): string {
  return script.replace(/^ *\/\*\*(?:[^*]|\*(?!\/))*\*\/\n/gm, '');
}

/** The value as the text of an attribute. */
function escaped(value: string | number): string {
  return String(value).replaceAll('&', '&amp;').replaceAll('"', '&quot;');
}

/** An origin that a policy can name: none with an address of IPv6 or an underscore. Browsers complain of others. */
const NAMEABLE = /^https?:\/\/[a-z\d.-]+(?::\d+)?$/;

/** The policy of a page that may send requests to its own node, and to these origins. */
function policyOf(style: string, script: string): (origins: readonly string[]) => string {
  const own = [
    "default-src 'none'",
    `script-src 'sha256-${digest(script, 'base64')}'`,
    `style-src 'sha256-${digest(style, 'base64')}'`,
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  return (origins) => {
    const sources = ["'self'", ...origins.filter((origin) => NAMEABLE.test(origin))].join(' ');
    return `${own}; connect-src ${sources}; frame-ancestors 'none'`;
  };
}

function part(name: string): string {
  return readPart(new URL(`../page/${name}`, import.meta.url));
}
