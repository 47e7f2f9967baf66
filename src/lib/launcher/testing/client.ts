/** The client of a test server. */
import { type ClientOptions, ReplicatedLogClient, type Retry } from '../../../client.ts';
import { emitWarning, STALL_MS } from '../../sdk/client/stall-warning.ts';
import { REAL_CLOCK } from './real-clock.ts';

/**
 * Creates a client that ends with `signal`. A test often leaves a worker or an append running, so
 * their rejection by that signal is not reported as unhandled. Any other rejection still is.
 * @param areNodesUp whether all nodes listen
 */
export function createTestClient(
  options: ClientOptions & { signal: AbortSignal },
  areNodesUp: () => boolean,
): ReplicatedLogClient {
  const { signal } = options;
  // With this timer, the client retries during a failover although the test's clock stands still.
  Reflect.set(signal, Symbol.for('replicated-log.startTimer'), REAL_CLOCK.after);
  const allowAbort = <Value>(call: Promise<Value>): Promise<Value> => {
    const result = call.catch((error) => {
      if (signal.aborted && error === signal.reason) result.catch(() => {});
      throw error;
    });
    return result;
  };

  class TestClient extends ReplicatedLogClient {
    override append(...args: Parameters<ReplicatedLogClient['append']>) {
      return allowAbort(super.append(...args));
    }

    override consume(...args: unknown[]) {
      return allowAbort(super.consume(...(args as Parameters<ReplicatedLogClient['consume']>)));
    }
  }
  return new TestClient({ ...options, onRetry: createStallReporter(areNodesUp) });
}

/**
 * Returns an `onRetry` that warns once per series of failures. Unlike the client's own warning, it
 * is silent while the test keeps a node down, and does not depend on timers that may be fake.
 */
function createStallReporter(areNodesUp: () => boolean): (retry: Retry) => void {
  /** When the series began; Infinity once it has been reported. */
  let since = Number.POSITIVE_INFINITY;
  return ({ failures, pauseMs, error }) => {
    const now = REAL_CLOCK.now();
    if (failures === 1 || !areNodesUp()) since = now;
    // The backoff counts, or the warning could come after the test's timeout.
    else if (now + pauseMs - since >= STALL_MS) {
      since = Number.POSITIVE_INFINITY;
      emitWarning(
        `the client of startLog() keeps retrying although all nodes are running; if the test mocks fetch or HTTP, let requests to 127.0.0.1 through: ${error.message}`,
      );
    }
  };
}
