// @ts-check
/**
 * Exits immediately if the Node version is too old. Entry points call this before importing
 * anything else, because an old Node may fail to parse the other modules. This file must therefore
 * run on Node 12. It is JavaScript, so that `make` can call it on a Node that cannot load TypeScript.
 */
import { readFileSync } from 'node:fs';

/** sysexits.h EX_CONFIG, used for all errors that a restart cannot fix. */
const EXIT_CONFIG = 78;

/**
 * Prints the required and the actual Node version and exits with 78, unless this version is
 * supported.
 */
export function requireNode() {
  const needed = neededVersion();
  // The Node version that Bun reports does not reflect what Bun supports.
  if (needed === null || process.versions.bun || isAtLeast(process.versions.node, needed)) return;
  const found = `this is Node ${process.versions.node} (${process.execPath})`;
  process.stderr.write(`replicated-log needs Node ${needed} or later; ${found}\n`);
  process.exit(EXIT_CONFIG);
}

/**
 * The minimum version from `engines` in package.json, such as `26`; null if the sources were
 * copied without that file.
 * @returns {string | null}
 */
function neededVersion() {
  try {
    const text = readFileSync(new URL('../../../../../package.json', import.meta.url), 'utf8');
    return JSON.parse(text).engines.node.replace(/^>=/, '');
  } catch {
    return null;
  }
}

/**
 * Whether a version such as `26.1.0` is `needed` or later.
 * @param {string} version @param {string} needed
 */
export function isAtLeast(version, needed) {
  const actual = version.split('.');
  const minimum = needed.split('.');
  const at = minimum.findIndex((part, index) => part !== actual[index]);
  return at === -1 || Number(actual[at]) > Number(minimum[at]);
}
