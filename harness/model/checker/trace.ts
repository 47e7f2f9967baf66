/** Replays a counterexample, and formats it for people. */
import type { Model, Violation } from './model.ts';
import type { Path } from './search.ts';

interface ReplayedStep {
  readonly description: string;
  readonly violation: Violation | null;
  readonly after: Int32Array;
}

/**
 * Returns the lines of the trace: the initial state, each step with the state after it, and the
 * violation. Throws if the path does not end in a violation.
 *
 * @param model a new model with the configuration in which the search found the path
 */
export function formatTrace(model: Model, path: Path): string[] {
  canonicalizeKeepingNames(model);
  const lines = [`      ${model.format()}`];
  let violation: Violation | null = null;
  for (const [index, position] of path.entries()) {
    const step = takeStep(model, position);
    violation = step.violation;
    if (violation === null) {
      model.applyConstraint();
      canonicalizeKeepingNames(model);
    }
    lines.push(`${String(index + 1).padStart(4)}. ${step.description}`, `      ${model.format()}`);
  }
  violation ??= model.checkState();
  if (violation === null) throw new Error('the replay found no violation; is the model random?');
  return [...lines, `      ${violation.invariant} is violated: ${violation.detail}`];
}

/** Takes the enabled step at this position. */
function takeStep(model: Model, position: number): ReplayedStep {
  const before = model.words.slice();
  const steps: ReplayedStep[] = [];
  model.next((step) => {
    if (step === null) return;
    const violation = model.takeStepViolation();
    steps.push({ description: step(), violation, after: model.words.slice() });
    model.words.set(before);
  });
  const step = steps[position] as ReplayedStep;
  model.words.set(step.after);
  return step;
}

/** Symmetry reduction reorders the nodes. Each name moves with its node, to hide that. */
function canonicalizeKeepingNames(model: Model): void {
  const names = model.nodes.map(({ name }) => name);
  const order = model.canonicalize();
  for (const [index, node] of model.nodes.entries()) {
    node.name = names[order[index] as number] as string;
  }
}
