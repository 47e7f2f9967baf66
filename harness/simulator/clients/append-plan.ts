/** The options of a simulated append, beyond its messages, keys and write concern. */
import type { ResultInputs } from '../../../src/lib/server/core/result-input.ts';
import type { World } from '../world/world.ts';
import type { Received } from './pull-server.ts';
import type { Unless } from './tag-workload.ts';

export interface AppendPlan {
  /** The condition of each append; empty if none has one. */
  readonly conditions: readonly (Unless | null)[];
  readonly expectedLength: number | null;
  readonly isPreconditionMet: boolean | null;
  /** For a worker's result: its input, and what the master learns of it. */
  readonly delivery?: Received;
  readonly inputs?: ResultInputs;
  /** The master's limit varies by request, so that some of the short texts exceed it. */
  readonly messageBytesMax: number;
}

export const PLAIN: AppendPlan = {
  conditions: [],
  expectedLength: null,
  isPreconditionMet: null,
  messageBytesMax: Number.POSITIVE_INFINITY,
};

/** Only simulations with workloads use these options. */
export function generatePlan(world: World, texts: readonly string[], isBulk: boolean): AppendPlan {
  const { tags } = world;
  if (tags === null) return PLAIN;
  const conditions = (isBulk ? texts : ['']).map(() => tags.newUnless());
  const plan = {
    ...PLAIN,
    conditions: conditions.some((unless) => unless !== null) ? conditions : [],
    ...(world.happens(0.05) && { messageBytesMax: world.pick(texts).length - world.pick([0, 1]) }),
  };
  if (isBulk || !world.happens(0.12)) return plan;
  if (world.happens(0.3)) return { ...plan, isPreconditionMet: world.happens(0.5) };
  return { ...plan, expectedLength: (world.master?.node.length ?? 0) + world.pick([0, 0, 1]) };
}
