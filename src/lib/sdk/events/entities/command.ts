/** One call of `decide`, `decideAcross` or `load`, until it is settled. */
import type { AsyncContext } from '../../client/consume/async-context.ts';
import type { Entity } from './entity.ts';

export interface Command {
  readonly entities: readonly Entity[];
  /** Null for `load`. */
  readonly decider: ((states: unknown[], versions: number[]) => unknown) | null;
  readonly commandId: string | undefined;
  readonly signal: AbortSignal | undefined;
  readonly context: AsyncContext;
  /** The tag of `commandId` for each entity, from its first cycle on. */
  idTags: readonly string[];
  /** How many of its cycles in a row have conflicted. */
  conflicts: number;
  /** When the first of those cycles ended. */
  firstConflictAt: number;
  /** Set when a node has rejected a batch that it shared, to find the command that is the cause. */
  runsAlone: boolean;
  isSettled: boolean;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}
