/** The internal options of `consume` that `work` sets. They are registered, because it may be in another bundle. */

export const WAITS_FOR_ROOM = Symbol.for('replicated-log.waitsForRoom');
export const WARNS_OF_HANG = Symbol.for('replicated-log.warnsOfHang');

export interface WorkOptions {
  readonly [WAITS_FOR_ROOM]?: boolean;
  readonly [WARNS_OF_HANG]?: boolean;
}
