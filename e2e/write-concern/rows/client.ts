/** The JavaScript client, `EventLog` and entities. A call that resolves reports success, unless its `status` is `pending`. */
import assert from 'node:assert/strict';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import {
  type Cell,
  interruptBy,
  keepWaiting,
  limitBy,
  POSITIVE_TIMES_MS,
  type Row,
} from '../table.ts';
import { connect, createEvents } from './support.ts';

/** More appends than a client sends before it opens a bulk stream. */
const WARM_UP_APPENDS = 20;
/** On a busy machine, a command can time out before its append is sent. */
const ENTITY_ATTEMPTS_MAX = 25;

const ABORT_COLUMNS = [
  ...limitBy('AbortSignal.timeout'),
  ...interruptBy('signal', 'client signal'),
];
const COLUMNS = [
  ...limitBy('waitMs'),
  ...ABORT_COLUMNS,
  ...keepWaiting(limitBy('timeoutMs', POSITIVE_TIMES_MS)),
];

type Call = (log: ReplicatedLogClient, cell: Cell) => Promise<{ readonly status: string } | null>;
type Entities = ReturnType<typeof defineEntities>;

export const CLIENT_ROWS: readonly Row[] = [
  buildRow('append', 1, (log, cell) => log.append(cell.text, buildOptions(cell))),
  buildRow('append of a batch', 3, (log, cell) => log.append(cell.texts, buildOptions(cell))),
  buildRow('coalesced appends', 3, async (log, cell) => {
    const options = buildOptions(cell);
    const calls = cell.texts.map((text) => log.append(text, options));
    const results = await Promise.allSettled(calls);
    const receipts = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    return receipts.find(({ status }) => status !== 'pending') ?? Promise.race(calls);
  }),
  buildRow('append under steady traffic', 1, async (log, cell) => {
    for (let count = 0; count < WARM_UP_APPENDS; count += 1) await log.append('warm-up', { w: 1 });
    return log.append(cell.text, buildOptions(cell));
  }),
  buildRow('append of a duplicate', 1, async (log, cell) => {
    await log.append(cell.text, { key: cell.id, w: 1, waitMs: 0 });
    return log.append(cell.text, { key: cell.id, ...buildOptions(cell) });
  }),
  buildRow('decide', 1, (log, cell) => {
    const tags = [cell.id];
    return log.decide({ tags, ...buildOptions(cell) }, () => ({ message: cell.text, tags }));
  }),
  buildRow('EventLog append', 1, (log, cell) =>
    createEvents(log).append(buildEvent(cell), buildOptions(cell)),
  ),
  buildRow('EventLog decide', 1, (log, cell) =>
    createEvents(log).decide({ tags: [cell.id], ...buildOptions(cell) }, () => buildEvent(cell)),
  ),
  buildEntityRow('decide', (entities, cell) =>
    entities.decide(cell.id, () => buildEvent(cell), { signal: selectSignal(cell) }),
  ),
  buildEntityRow('decideAcross', (entities, cell) => {
    const options = { signal: selectSignal(cell), commandId: cell.id };
    return entities.decideAcross(listEntityIds(cell), () => buildEvent(cell), options);
  }),
];

function buildRow(name: string, count: number, call: Call): Row {
  return {
    name: `JavaScript ${name}`,
    columns: COLUMNS,
    count,
    run(cell) {
      const log = connect(cell);
      return cell.write(async () => {
        const receipt = await call(log, cell);
        return receipt?.status === 'pending' ? 'pending' : 'success';
      });
    },
  };
}

function buildEntityRow(
  name: string,
  call: (entities: Entities, cell: Cell) => Promise<unknown>,
): Row {
  return {
    name: `entity ${name}`,
    columns: ABORT_COLUMNS,
    async run(cell) {
      // Without a cached state, a command would wait for a linearizable read, and append nothing.
      // It also reads after an abort, so each attempt needs its own cache.
      const attempts = cell.limitMs('AbortSignal.timeout') ? ENTITY_ATTEMPTS_MAX : 1;
      const caches = Array.from({ length: attempts }, () => defineEntities(cell));
      for (const entities of caches) for (const id of listEntityIds(cell)) await entities.load(id);
      return cell.write(async () => {
        const entities = caches.pop();
        assert(entities, 'no attempt has reached the master');
        await call(entities, cell);
        return 'success';
      });
    },
  };
}

function defineEntities(cell: Cell) {
  return createEvents(connect(cell)).entity({
    tags: (id: string) => [id],
    initial: () => 0,
    evolve: (count) => count + 1,
  });
}

function listEntityIds({ id }: Cell): string[] {
  return [id, `${id}_other`];
}

function buildEvent({ id, text }: Cell) {
  return { type: 'written' as const, text, tags: [id] };
}

function buildOptions(cell: Cell) {
  return { w: 'majority', waitMs: cell.limitMs('waitMs'), signal: selectSignal(cell) } as const;
}

function selectSignal(cell: Cell): AbortSignal {
  const limitMs = cell.limitMs('AbortSignal.timeout');
  return limitMs === undefined ? cell.signal('signal') : AbortSignal.timeout(limitMs);
}
