/** The inputs of a decision cycle, which its steps share. `run-cycle.ts` has the order of the steps. */
import type { ReplicatedLogClient } from '../../client/client.ts';
import type { Codec } from '../codec.ts';
import type { Tracing } from '../tracing.ts';
import type { Command } from './command.ts';
import type { Entity } from './entity.ts';

/** The same for all cycles of one kind of entity. */
export interface CycleParts {
  readonly log: Pick<ReplicatedLogClient, 'append' | 'readCurrent'>;
  readonly codec: Codec;
  readonly tracing: Tracing | undefined;
  readonly from: number;
  /** Whether the kind has `beginsWith`. */
  readonly mayExpire: boolean;
}

export interface Cycle {
  readonly parts: CycleParts;
  readonly commands: readonly Command[];
  /** `catchUp` replaces this list, to remove an entity that has failed to load. */
  entities: readonly Entity[];
  readonly signal: AbortSignal | undefined;
}
