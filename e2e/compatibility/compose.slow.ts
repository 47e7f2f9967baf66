/**
 * Every Compose service keeps the values that it had in the baseline, because users call it, mount
 * it and set it in `.env`.
 */
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { textOf } from '../../harness/manual/pages.ts';
import { BASELINE, missingHistory, releasedText } from '../../harness/releases/history.ts';
import { SETTINGS } from '../../src/lib/server/runtime/config/settings.ts';
import { configErrorsOf } from './config-errors.ts';
import { assertCompatible, type Broken } from './guard.ts';

const FILES = ['docker-compose.yml', 'docker-compose.failover.yml'];
const SETTINGS_PAGE = 'docs/reference/settings.md';
/** Compose interpolation: `${NAME}`, `${NAME:-default}`, `${NAME:+if set}`, `${NAME:?error}`. */
const VARIABLE = /\$\{(\w+)(?::?([-+?])([^}]*))?\}/g;

// biome-ignore lint/suspicious/noExplicitAny: a service has fields of many shapes
type Service = any;

/** The services, volumes and networks of a file, interpolated with these variables. */
function partsOf(text: string, env: Record<string, string> = {}): Map<string, Service> {
  const read = text.replaceAll(VARIABLE, (_, name, sign, other = '') => {
    const value = env[name] ?? '';
    if (sign === '+') return value && other;
    return value || (sign === '-' ? other : '');
  });
  const { services, volumes, networks } = parse(read, { merge: true });
  return new Map(Object.entries<Service>({ ...services, volumes, networks }));
}

/** Flattens a value to `path = value` strings. The items of a list share one path. */
function valuesIn(value: Service, place: string): string[] {
  if (typeof value !== 'object' || value === null) return [`${place} = ${value ?? ''}`];
  const parts = Object.entries(value);
  return parts.flatMap(([name, part]) => {
    return valuesIn(part, Array.isArray(value) ? place : `${place} ${name}`.trim());
  });
}

/** The settings that the baseline left at their defaults and that the service now overrides. */
function changedIn(now: Service, old: Service, isKnown: (name: string) => boolean): string[] {
  return Object.entries(SETTINGS).flatMap(([name, { fallback }]) => {
    const isNew = isKnown(name) && old?.environment && !(name in old.environment);
    const value = now?.environment?.[name] ?? '';
    return isNew && !['', String(fallback)].includes(`${value}`) ? [`environment ${name}`] : [];
  });
}

/**
 * The configuration errors of a current node that is started with the environment of this service.
 */
function configErrorsIn({ command, environment = {} }: Service): string[] {
  // The streams gateway is not a node, and has other settings.
  if (command[0] === 'streams') return [];
  const given = Object.entries(environment).map(([name, value]) => [name, `${value ?? ''}`]);
  const env = { ...Object.fromEntries(given), CLUSTER_TOKEN: 'a-secret-of-nodes' };
  return configErrorsOf(command[0], env).map((problem) => `setting ${problem}`);
}

/** The current values at the path of an old value, both in the format of `valuesIn`. */
function replacementOf(old: string, values: readonly string[]): string {
  const prefix = `${old.split(' = ')[0]} = `;
  const found = values.filter((value) => value.startsWith(prefix));
  if (found.length === 0) return 'missing';
  return `now ${found.map((value) => `'${value.slice(prefix.length)}'`).join(', ')}`;
}

describe('the Compose files', { skip: missingHistory }, () => {
  it('keep the values of the baseline, whose services can still start a current node', () => {
    const known = releasedText(BASELINE, SETTINGS_PAGE);
    const broken: Broken[] = [];
    for (const file of FILES) {
      const text = releasedText(BASELINE, file);
      const names = [...text.matchAll(VARIABLE)].map(([, name], index) => [
        name,
        `${9000 + index}`,
      ]);
      for (const env of [{}, Object.fromEntries(names)]) {
        const today = partsOf(textOf(file), env);
        for (const [name, old] of partsOf(text, env)) {
          const now = today.get(name);
          const values = valuesIn(now, '');
          const lost = [
            ...valuesIn(old, '').filter((value) => !values.includes(value)),
            ...changedIn(now, old, (setting) => known.includes(`\`${setting}\``)),
            ...(old.command && Object.keys(env).length === 0 ? configErrorsIn(old) : []),
          ];
          for (const value of lost) {
            broken.push({
              what: `${file}, ${name}: ${value}`,
              how: replacementOf(value, values),
            });
          }
        }
      }
    }
    assertCompatible('compose', broken);
  });
});
