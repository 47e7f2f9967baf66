/**
 * A patch describes a consumer table by the table in `consumers.json`, for a disk that has no space
 * for a second copy of it. A consumer whose definition is unchanged is only named, and keeps the
 * older progress of that file. Older progress is safe: some messages are delivered again.
 */
import { pickDefinition, type StoredDefinition } from '../consumers/table/stored-definition.ts';
import type { TableSnapshot } from '../consumers/table/table.ts';

export interface ConsumerPatch {
  /** The checksum of the table to which the patch applies. */
  readonly base: number;
  /** The ids of the consumers that are taken from that table. */
  readonly kept: readonly string[];
  /** The new table, without those consumers. */
  readonly table: TableSnapshot;
}

/** What a patch needs to know about the table in the file. */
export interface PatchBase {
  readonly crc: number;
  readonly definitions: ReadonlyMap<string, StoredDefinition>;
}

export function buildPatchBase(crc: number, { consumers }: TableSnapshot): PatchBase {
  const pairs = consumers.map((row) => [row.id, pickDefinition(row)] as const);
  return { crc, definitions: new Map(pairs) };
}

/**
 * Compares definitions as JSON, so both sides need the complete settings of `pickDefinition`. Otherwise every
 * consumer of a file with omitted settings would count as changed, and the patch would not fit on a full disk.
 */
export function buildPatch(base: PatchBase, table: TableSnapshot): ConsumerPatch {
  const isUnchanged = (row: StoredDefinition) =>
    JSON.stringify(base.definitions.get(row.id)) === JSON.stringify(pickDefinition(row));
  const kept = table.consumers.filter(isUnchanged).map(({ id }) => id);
  const consumers = table.consumers.filter(({ id }) => !kept.includes(id));
  return { base: base.crc, kept, table: { ...table, consumers } };
}

export function applyPatch(base: TableSnapshot, { kept, table }: ConsumerPatch): TableSnapshot {
  const consumers = [...base.consumers.filter(({ id }) => kept.includes(id)), ...table.consumers];
  return { ...table, consumers };
}
