/** A document converter whose jobs have a status. docs/build/job-life.md explains it. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReplicatedLogClient } from 'replicated-log';
import { type EventInput, EventLog, event, type Job } from 'replicated-log/events';

type Id = { id: string };
type Task = Id & { queue: string };
type State = { status: string; pages: number; texts: Map<number, string>; result?: string };
export interface Tools {
  convertPage(id: string, page: number, signal: AbortSignal): Promise<string>;
  merge(texts: string[], signal: AbortSignal): Promise<string>;
}

const tagDocument = ({ id }: Id) => [`document:${id}`];
const tagQueue = ({ queue }: Task) => [`to:${queue}`];
const definitions = {
  uploaded: event<Task & { pages: number }>((e) => [...tagDocument(e), ...tagQueue(e)]),
  'page-due': event<Task & { page: number }>(tagQueue),
  'merge-due': event<Task & { texts: string[] }>((e) => [...tagDocument(e), ...tagQueue(e)]),
  started: event<Id>(tagDocument),
  converted: event<Id & { page: number; text: string }>(tagDocument),
  ended: event<Id & { status: 'done' | 'failed' | 'cancelled'; result?: string }>(tagDocument),
};
const isOver = ({ status }: State) => ['done', 'failed', 'cancelled'].includes(status);
export const isActive = ({ status }: State) => ['queued', 'running'].includes(status);

export function openConverter(log: ReplicatedLogClient, tools: Tools) {
  const events = new EventLog(log, definitions);
  const documents = events.entity({
    tags: (id) => tagDocument({ id }),
    beginsWith: 'uploaded',
    initial: (): State => ({ status: 'unknown', pages: 0, texts: new Map() }),
    evolve(state, e) {
      if (e.type === 'uploaded') return { ...state, status: 'queued', pages: e.pages };
      if (e.type === 'started') return { ...state, status: 'running' };
      if (e.type === 'ended') return { ...state, status: e.status, result: e.result ?? '' };
      if (e.type === 'converted') state.texts.set(e.page, e.text);
      return state;
    },
  });

  const upload = (id: string, pages: number, queue: string) =>
    documents.decide(id, (_, version) => (version ? null : { type: 'uploaded', id, pages, queue }));
  const record = (e: EventInput<typeof definitions>) =>
    documents.decide(e.id, (state) => (isOver(state) ? null : e));

  const cancel = (id: string) =>
    documents.decide(id, (s) => (isActive(s) ? { type: 'ended', id, status: 'cancelled' } : null));

  async function runStep(job: Job<typeof definitions>, run: (signal: AbortSignal) => unknown) {
    const { id } = job.event;
    if ((await record({ type: 'started', id })) === null) return;
    const stop = new AbortController();
    const signal = AbortSignal.any([job.signal, stop.signal]);
    const pollUntilOver = async () => {
      do await sleep(1000, null, { signal });
      while (!isOver((await documents.load(id, { signal })).state));
    };
    await Promise.race([run(signal), pollUntilOver()]).finally(() => stop.abort());
  }

  const finishPage = ({ id, queue, page }: Task & { page: number }, text: string) =>
    documents.decide(id, (state) => {
      if (isOver(state) || state.texts.has(page)) return null;
      const converted = { type: 'converted', id, page, text } as const;
      if (state.texts.size + 1 !== state.pages) return converted;
      const texts = Array.from({ length: state.pages }, (_, i) => state.texts.get(i + 1) ?? text);
      return [converted, { type: 'merge-due', id, queue, texts }];
    });

  const work = (queue: string, concurrency: number, signal: AbortSignal) =>
    events.work(
      `convert-${queue}`,
      {
        tags: [`to:${queue}`],
        concurrency,
        signal,
        handlerTimeoutMs: 60_000,
        ackTimeoutMs: 5000, // The jobs of a crashed worker wait this long.
        onFinalFailure: ({ event: { id }, error }) =>
          record({ type: 'ended', id, status: 'failed', result: error.message }),
      },
      {
        async uploaded({ event: { id, pages }, emit }) {
          if ((await record({ type: 'started', id })) === null) return;
          for (let page = 1; page <= pages; page += 1) emit({ type: 'page-due', id, queue, page });
        },
        'page-due': (job) =>
          runStep(job, async (signal) => {
            const text = await tools.convertPage(job.event.id, job.event.page, signal);
            await finishPage(job.event, text);
          }),
        'merge-due': (job) =>
          runStep(job, async (signal) => {
            const result = await tools.merge(job.event.texts, signal);
            await record({ type: 'ended', id: job.event.id, status: 'done', result });
          }),
      },
    );

  const runWorkers = (signal: AbortSignal) =>
    Promise.all([work('urgent', 4, signal), work('bulk', 4, signal)]);

  async function* watch(id: string, signal: AbortSignal) {
    while (!signal.aborted) {
      const round = AbortSignal.any([signal, AbortSignal.timeout(5000)]);
      try {
        yield (await documents.load(id, { signal })).state;
        const changes = events.tailBatches({ tags: tagDocument({ id }), last: 1, signal: round });
        for await (const _ of changes) yield (await documents.load(id, { signal })).state;
      } catch (error) {
        if (!round.aborted) throw error;
      }
    }
  }

  return { upload, cancel, watch, runWorkers };
}
