/** Loads `examples/converter/` with the package's sources, where an installation would have its build. */
import { registerHooks } from 'node:module';
import type { ReplicatedLogClient } from '../../../src/client.ts';

const EVENTS = new URL('../../../src/events.ts', import.meta.url).href;
registerHooks({
  resolve: (name, context, next) => next(name === 'replicated-log/events' ? EVENTS : name, context),
});

export const { openConverter } = await import('../../../examples/converter/converter.mts');

/** A document's events, each as its type, or as its status if it ends the document. */
export async function readHistory(log: ReplicatedLogClient, id: string): Promise<string[]> {
  const { messages } = await log.read({ tags: [`document:${id}`] });
  return messages.map((message) => JSON.parse(message)).map(({ type, status }) => status ?? type);
}
