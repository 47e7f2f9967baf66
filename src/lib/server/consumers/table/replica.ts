/** A replica whose side table has the consumers. */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import { type Journal, MEMORY } from '../../core/log/journal.ts';
import { Replica, type Restored } from '../../core/log/replica.ts';
import type { Role } from '../../core/role.ts';
import { ConsumerTable, type TableStore } from './table.ts';

export interface ConsumerJournal extends Journal {
  /** The persistent store for consumers; absent if there is none. */
  readonly consumers?: TableStore;
}

export class ConsumerReplica extends Replica {
  override readonly table: ConsumerTable;

  constructor(
    journal: ConsumerJournal = MEMORY,
    restored: Restored | null = null,
    hashKey?: HashKey,
  ) {
    super(journal, restored, hashKey);
    this.table = new ConsumerTable(journal.consumers ?? null, () => this.logId);
  }
}

/** The table of a node that was given a `ConsumerReplica`. */
export function getTable({ table }: Role): ConsumerTable {
  return table as ConsumerTable;
}
