/** A part of the check that has a namespace of its own. */
import type { Namespace } from './namespace.ts';

export interface ScenarioContext {
  readonly namespace: Namespace;
  readonly image: string;
  /** Runs a step, and prints its name, its duration, and the string that it resolves with, if any. */
  step(name: string, run: () => Promise<unknown>): Promise<void>;
}

export type Scenario = (context: ScenarioContext) => Promise<void>;
