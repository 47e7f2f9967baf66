/** Fakes, wrappers and overrides that use the times of a read as Dates. */
import { mock } from 'node:test';
import { type Page, type ReadOptions, ReplicatedLogClient } from '../../../src/client.ts';

declare const log: ReplicatedLogClient;
declare const page: Page;
const calls: ReadOptions[] = [];

export const fake: Pick<ReplicatedLogClient, 'read' | 'readAll'> = {
  async read(options = {}) {
    calls.push(options);
    return page;
  },
  async *readAll({ from = 1, since } = {}) {
    yield { seq: from, message: since?.toISOString() ?? '' };
  },
};

export const tail: ReplicatedLogClient['tail'] = (options) => log.tail({ ...options, from: 1 });

const read = log.read.bind(log);
log.read = async (...all) => read(...all);
mock.method(log, 'read', async () => page);

export class Traced extends ReplicatedLogClient {
  override read(options?: ReadOptions) {
    return super.read(options);
  }
}

export const readSince = (options: Parameters<ReplicatedLogClient['read']>[0]) =>
  options?.since?.getTime();
