/** Helpers for the tests of `consume`. */
import type { TestContext } from 'node:test';
import type {
  ConsumeOptions,
  Delivery,
  Handler,
  ReplicatedLogClient,
} from '../../../../src/client.ts';
import { waitFor } from '../../../support/wait.ts';

/** A promise that the test resolves. */
export function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

/** Runs a worker of the consumer `jobs` until the test ends, and records what its handler gets. */
export function startWorker(
  t: TestContext,
  client: ReplicatedLogClient,
  options: ConsumeOptions,
  handler: (entry: Delivery, signal: AbortSignal) => ReturnType<Handler>,
) {
  const controller = new AbortController();
  const { signal } = controller;
  const entries: Delivery[] = [];
  const ended = client.consume('jobs', { ...options, signal }, (entry) => {
    entries.push(entry);
    return handler(entry, signal);
  });
  ended.catch(() => {}); // A test that expects an error awaits it later.
  const stop = () => {
    controller.abort();
    return ended;
  };
  t.after(() => controller.abort());
  const until = (count: number) => waitFor(`${count} deliveries`, () => entries.length >= count);
  return { entries, ended, stop, until };
}

/** Until the test ends, the returned function moves `performance.now` ahead, as a pause of the process does. */
export function mockPauses(t: TestContext): (ms: number) => void {
  const now = performance.now.bind(performance);
  let aheadMs = 0;
  t.mock.method(performance, 'now', () => now() + aheadMs);
  return (ms) => {
    aheadMs += ms;
  };
}
