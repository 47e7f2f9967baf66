/**
 * What the checker needs from a model. The parts correspond to those of a TLA+ specification, but
 * for speed there is a single mutable state, which is stored in a byte array.
 */

/**
 * The result of an action: null if it is not enabled, and has changed nothing. Otherwise the action
 * has changed the state in place, and returns a function that describes the step for a trace.
 */
export type Step = (() => string) | null;

/** Records the successor that an action has produced, and then undoes the action. */
export type Emit = (step: Step) => void;

export interface Violation<Invariant extends string = string> {
  readonly invariant: Invariant;
  readonly detail: string;
}

export interface Model<Invariant extends string = string> {
  /** The memory of the state. In a new model it contains the initial state (TLA+: `Init`). */
  readonly words: Int32Array;
  /** The interchangeable nodes. Their names are only for traces, and not part of the state. */
  readonly nodes: readonly { name: string }[];
  /** Tries every action with every argument, and passes each result to `emit` (TLA+: `Next`). */
  next(emit: Emit): void;
  /** Returns and resets the violation that the last action has found (TLA+: an action property). */
  takeStepViolation(): Violation<Invariant> | null;
  /** The invariant that the current state violates, if any. */
  checkState(): Violation<Invariant> | null;
  /** Runs after each step. False if the state is outside the fault model (TLC: `CONSTRAINT`). */
  applyConstraint(): boolean;
  /**
   * Replaces the state with the representative of all equivalent states (TLC: `SYMMETRY` and
   * `VIEW`). Returns the previous index of each node.
   */
  canonicalize(): readonly number[];
  /** The state as one line of a trace. */
  format(): string;
}
