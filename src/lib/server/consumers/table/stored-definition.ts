/**
 * The codec between a consumer's definition and its form in files and frames. That form has only the settings
 * of the features that the consumer needs. An older version therefore accepts a table exactly if it can run it.
 */

import {
  type ConsumerSettings,
  DEFAULT_SETTINGS,
  isIntegerIn,
  listSettingFeatures,
  pickSettings,
  SETTINGS,
  type SettingFields,
  type SettingName,
  type SettingRule,
  type TableFeature,
} from '../../../protocol/consumers/settings.ts';
import { ALTERNATIVES_MAX, brokenTagRule, TAGS_MAX } from '../../../protocol/tags/tags.ts';
import type { Definition } from './state.ts';

export interface StoredDefinition extends Omit<Definition, 'settings' | 'features'> {
  readonly settings: Partial<ConsumerSettings>;
}

/** Unchanged settings keep their stored object, by which `wire/table-bytes.ts` finds their bytes. */
const storedForms = new WeakMap<
  ConsumerSettings,
  Pick<Definition, 'features'> & Pick<StoredDefinition, 'settings'>
>();

/** Copies a definition in the order in which it is stored, without its absent fields. */
export function pickDefinition(source: StoredDefinition): StoredDefinition {
  const { name, id, generation, settings, epochKeysFrom, paused, reset, filterChanges } = source;
  const optional = {
    ...(epochKeysFrom !== undefined && { epochKeysFrom }),
    ...(paused && { paused }),
    ...(reset && { reset }),
    ...(filterChanges && { filterChanges }),
    ...(source.tagsAtPause !== undefined && { tagsAtPause: source.tagsAtPause }),
  };
  return { id, generation, settings, ...optional, name };
}

export function encodeDefinition(definition: Definition): StoredDefinition {
  const { settings, features } = definition;
  let stored = storedForms.get(settings);
  if (stored?.features !== features) {
    stored = { features, settings: pickKnown(settings, features) };
    storedForms.set(settings, stored);
  }
  return { ...pickDefinition(definition), settings: stored.settings };
}

export function decodeDefinition(stored: StoredDefinition): Definition {
  const settings = { ...DEFAULT_SETTINGS, ...stored.settings };
  const features = decodeFeatures(stored);
  storedForms.set(settings, { features, settings: stored.settings });
  return { ...pickDefinition(stored), settings, features };
}

export function decodeFeatures({ settings }: StoredDefinition): TableFeature[] {
  return listSettingFeatures(settings);
}

/** Whether a value from a file or a frame has valid values for all settings of its features, and nothing else. */
export function isStoredSettings(value: unknown): boolean {
  const fields = (value ?? {}) as SettingFields;
  const names = Object.keys(
    pickKnown(fields, ['consumers', ...listSettingFeatures(fields)]),
  ) as SettingName[];
  return (
    Object.keys(fields).length === names.length &&
    names.every((name) => isValid(SETTINGS[name], fields[name]))
  );
}

export function isStoredFilter(value: unknown): boolean {
  return isValid(SETTINGS.tags, value);
}

function pickKnown<Source extends SettingFields>(
  settings: Source,
  features: readonly TableFeature[],
) {
  return pickSettings(settings, (name) => features.includes(SETTINGS[name].feature));
}

function isValid(rule: SettingRule, value: unknown): boolean {
  if (value === rule.default) return true;
  switch (rule.kind) {
    case 'filter':
      return isListOf(value, ALTERNATIVES_MAX, (tags) => isListOf(tags, TAGS_MAX, isTag));
    case 'start':
      return value === 'end' || isIntegerIn(value, 1, Number.MAX_SAFE_INTEGER);
    case 'prefix':
      return isTag(value);
    case 'flag':
      return typeof value === 'boolean';
    case 'integer':
      return isIntegerIn(value, ...rule.range);
  }
}

function isListOf(value: unknown, lengthMax: number, isItem: (item: unknown) => boolean): boolean {
  return Array.isArray(value) && isIntegerIn(value.length, 1, lengthMax) && value.every(isItem);
}

function isTag(value: unknown): boolean {
  return typeof value === 'string' && brokenTagRule(value) === null;
}
