/** The documents that the tests of `beginsWith` share. A state lists the names of the events that count. */
import type { TestContext } from 'node:test';
import { z } from 'zod';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { type EntityOptions, EventLog, event } from '../../../src/events.ts';
import type { Environment } from '../../support/nodes/local.ts';
import { startNodes } from '../client/layouts.ts';
import { clientOf } from '../client/support.ts';

const Fields = z.object({
  ids: z.array(z.string()),
  name: z.string(),
  padding: z.string().optional(),
});
const definition = event(Fields, ({ ids }) => ids.map((id) => `document:${id}`));
export const DEFINITIONS = { uploaded: definition, edited: definition };

type Options = EntityOptions<typeof DEFINITIONS, string[]>;
type Overrides = Partial<Pick<ReplicatedLogClient, 'append' | 'readCurrent'>>;

export const EXPIRED = { state: [], version: 0 };

export const upload = (name: string, ids = ['a']) => ({ type: 'uploaded', ids, name }) as const;
export const edit = (name: string, ids = ['a']) => ({ type: 'edited', ids, name }) as const;

/** The result of `load` after these events. */
export const loaded = (...state: string[]) => ({ state, version: state.length });

/** Each result has its own cache, as another process would. */
export function openDocuments(log: ReplicatedLogClient, options: Partial<Options> = {}) {
  return new EventLog(log, DEFINITIONS).entity<string[]>({
    tags: (id) => [`document:${id}`],
    beginsWith: 'uploaded',
    initial: () => [],
    evolve: (state, { name }) => [...state, name],
    ...options,
  });
}

/** A client for entities, with some methods replaced. */
export function override(log: ReplicatedLogClient, overrides: Overrides) {
  const methods = { append: log.append.bind(log), readCurrent: log.readCurrent.bind(log) };
  return { ...methods, ...overrides } as ReplicatedLogClient;
}

export async function setUp(t: TestContext, environment: Environment = {}) {
  const { nodes } = await startNodes(t, environment);
  const log = clientOf(nodes, { signal: t.signal });
  return { log, events: new EventLog(log, DEFINITIONS), documents: openDocuments(log) };
}
