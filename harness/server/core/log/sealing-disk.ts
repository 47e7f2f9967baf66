/** A `ManualDisk` that seals segments of a few entries, which are then read through `cold`. */

import type { LogKeys } from '../../../../src/lib/server/core/keys/log-keys.ts';
import type { Log } from '../../../../src/lib/server/core/log/log.ts';
import { SimColdLog } from '../../../simulator/world/sim-cold-log.ts';
import { ManualDisk } from './manual-disk.ts';

export class SealingDisk extends ManualDisk {
  readonly cold: SimColdLog;

  constructor(segmentEntries: number, blockEntries: number) {
    super();
    this.cold = new SimColdLog(segmentEntries, blockEntries);
  }

  sealIfFull(log: Log, keys: LogKeys): boolean {
    return this.cold.sealIfFull(log, keys);
  }

  seal(log: Log, keys: LogKeys): boolean {
    if (!this.isFull) this.cold.seal(log, keys);
    return !this.isFull;
  }

  override truncate(length: number, log: Log, keys: LogKeys): boolean {
    if (!super.truncate(length, log, keys)) return false;
    this.cold.seal(log, keys);
    return true;
  }
}
