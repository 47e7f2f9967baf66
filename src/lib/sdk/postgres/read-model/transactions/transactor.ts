/** What `project` needs from a SQL library. */
import type { CancelScope } from '../../../client/cancel-scope.ts';
import type { Driver } from '../../database.ts';
import type { Fence, Gate } from './fence.ts';

/**
 * @param createTx returns the argument for one call of the handler
 * @param db runs SQL through the fence, by the route of such a `tx`
 */
export type Work = (createTx: (gate: Gate) => unknown, db: Driver) => Promise<void>;

export interface Transactor {
  /**
   * Runs `work` in a transaction, which commits if it resolves. The level is READ COMMITTED: the checkpoint's lock
   * already serializes a read model, and SERIALIZABLE would abort it while any long transaction runs.
   * @param scope ends at a timeout
   */
  run(fence: Fence, work: Work, scope: CancelScope): PromiseLike<unknown>;
  /** Whether it closes its connection after a failure, instead of sending a ROLLBACK. */
  readonly closesConnection?: true;
}
