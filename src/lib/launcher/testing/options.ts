/** Validates the options of `startLog`. */

import { resolve } from 'node:path';
import { inspect } from 'node:util';
import { requireOptions } from '../../sdk/client/arguments.ts';
import { SETTINGS } from '../../server/runtime/config/settings.ts';
import { isWithinEditDistance } from './edit-distance.ts';

/** Each node is a process, and no test needs more. */
const NODES_MAX = 9;
/** The settings that differ between the nodes of a cluster, or define it. */
const TOPOLOGY_SETTINGS = ['PORT', 'NODE_ID', 'MEMBERS', 'SECONDARIES', 'JOIN'];
/**
 * A setting with this many letters may be misspelled by two edits, and any other by one. Shorter
 * names are two edits away from real variables, such as `SSL_CERT_FILE` and `NPM_TOKEN`.
 */
const TWO_EDITS_LENGTH = 12;

export interface ParsedOptions {
  readonly nodeCount: number;
  /** `DATA_DIR`; null if it is not set. */
  readonly dataDirectory: string | null;
  /** The other variables of `env`, without the empty ones. */
  readonly settings: Readonly<Record<string, string>>;
}

/** @throws TypeError or RangeError for an unknown or invalid option */
export function parseOptions(options: unknown): ParsedOptions {
  const given = requireObject('the options', options);
  const { nodes = 1, env = {} } = requireOptions('startLog', given, ['nodes', 'env']);
  if (typeof nodes !== 'number' || !Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX) {
    const rule = `nodes must be an integer from 1 to ${NODES_MAX}; got ${inspect(nodes)}`;
    throw typeof nodes === 'number' ? new RangeError(rule) : new TypeError(rule);
  }
  const { DATA_DIR, ...settings } = parseSettings(requireObject('env', env));
  const reserved = nodes > 1 && TOPOLOGY_SETTINGS.find((name) => name in settings);
  if (reserved) {
    throw new TypeError(
      `env.${reserved} needs nodes: 1, because startLog() configures a cluster itself`,
    );
  }
  const dataDirectory = DATA_DIR === undefined ? null : resolveDirectory(DATA_DIR);
  return { nodeCount: nodes, dataDirectory, settings };
}

function requireObject(name: string, value: unknown): Record<string, unknown> {
  // Not `instanceof`: under Jest, objects may come from another realm.
  if (typeof value === 'object' && value !== null && !(Symbol.iterator in value))
    return value as Record<string, unknown>;
  throw new TypeError(`${name} of startLog() must be an object; got ${inspect(value)}`);
}

function parseSettings(env: Record<string, unknown>): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const [name, value] of Object.entries(env)) {
    if (value === undefined) continue;
    rejectMisspelling(name);
    if (!['string', 'number', 'boolean'].includes(typeof value)) {
      // Only the type, because a URL or an array may contain a password.
      const got = inspect(value, { depth: -1 });
      throw new TypeError(`env.${name} must be a string, a number or a boolean; got ${got}`);
    }
    const text = String(value);
    if (text.trim() !== '') settings[name] = text;
  }
  return settings;
}

/** A node ignores unknown variables, so a test would run without the setting that it meant. */
function rejectMisspelling(name: string): void {
  if (Object.hasOwn(SETTINGS, name)) return;
  const normalize = (text: string) => text.toUpperCase().replace(/[_-]/g, '');
  const meant = Object.keys(SETTINGS).find((setting) => {
    const letters = normalize(setting);
    const edits = letters.length >= TWO_EDITS_LENGTH ? 2 : 1;
    return isWithinEditDistance(edits, normalize(name), letters);
  });
  if (meant !== undefined)
    throw new TypeError(`env.${name} is not a setting; did you mean ${meant}?`);
}

/** The nodes have another working directory. They expand `~` and `$NAME` themselves. */
function resolveDirectory(path: string): string {
  return /^[~$]/.test(path) ? path : resolve(path);
}
