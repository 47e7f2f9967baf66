/** Breadth-first search of all reachable states. The first counterexample is a shortest one. */
import { areWordsEqual, copyWords } from './memory.ts';
import type { Model, Step, Violation } from './model.ts';
import { FingerprintSet, SearchTree, StateQueue } from './storage.ts';

/** For each step of a behaviour, its position among the enabled steps of the state before it. */
export type Path = readonly number[];

/** `states` counts the distinct states that were found, after symmetry reduction. */
export type Result =
  /** Every reachable state was checked. None is more than `depth` steps from the initial state. */
  | { readonly verdict: 'holds'; readonly states: number; readonly depth: number }
  /** The search stopped at its limit. No behaviour of up to `depth` steps has a violation. */
  | { readonly verdict: 'inconclusive'; readonly states: number; readonly depth: number }
  | {
      readonly verdict: 'breaks';
      readonly states: number;
      readonly violation: Violation;
      readonly path: Path;
    };

/** Searches from the model's initial state, and stops once it has found `statesMax` states. */
export function search(model: Model, statesMax: number): Result {
  return new Search(model).run(statesMax);
}

class Search {
  readonly #model: Model;
  readonly #visited = new FingerprintSet();
  readonly #tree = new SearchTree();
  readonly #queue: StateQueue;
  /** The state whose successors are being generated, its number, and its enabled steps so far. */
  readonly #current: Int32Array;
  #currentNumber = 0;
  #steps = 0;
  #counterexample: { readonly violation: Violation; readonly path: Path } | null = null;

  constructor(model: Model) {
    this.#model = model;
    this.#queue = new StateQueue(model.words.length);
    this.#current = new Int32Array(model.words.length);
  }

  run(statesMax: number): Result {
    this.#enqueueIfNew();
    let depth = 0;
    let firstOfNextDepth = 1;
    for (; this.#currentNumber < this.#visited.size; this.#currentNumber += 1) {
      if (this.#currentNumber === firstOfNextDepth) {
        depth += 1;
        firstOfNextDepth = this.#visited.size;
      }
      if (this.#visited.size >= statesMax) {
        // Some states at this depth have not been checked yet.
        return { verdict: 'inconclusive', states: this.#visited.size, depth: depth - 1 };
      }
      this.#expandNextState();
      if (this.#counterexample !== null) {
        return { verdict: 'breaks', states: this.#visited.size, ...this.#counterexample };
      }
    }
    return { verdict: 'holds', states: this.#visited.size, depth };
  }

  #expandNextState(): void {
    this.#queue.shiftInto(this.#current);
    copyWords(this.#current, this.#model.words);
    this.#steps = 0;
    const violation = this.#model.checkState();
    if (violation === null) this.#model.next(this.#emit);
    else this.#counterexample = { violation, path: this.#tree.pathTo(this.#currentNumber) };
  }

  readonly #emit = (step: Step): void => {
    if (step === null) return;
    if (this.#counterexample === null) this.#visitSuccessor();
    this.#steps += 1;
    copyWords(this.#current, this.#model.words);
  };

  #visitSuccessor(): void {
    const violation = this.#model.takeStepViolation();
    if (violation !== null) {
      const path = [...this.#tree.pathTo(this.#currentNumber), this.#steps];
      this.#counterexample = { violation, path };
      return;
    }
    const isStuttering = areWordsEqual(this.#current, this.#model.words);
    if (!isStuttering && this.#model.applyConstraint()) this.#enqueueIfNew();
  }

  #enqueueIfNew(): void {
    this.#model.canonicalize();
    if (!this.#visited.add(this.#model.words)) return;
    this.#tree.record(this.#visited.size - 1, this.#currentNumber, this.#steps);
    this.#queue.push(this.#model.words);
  }
}
