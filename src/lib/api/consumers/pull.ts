/** `POST /consumers/{name}/pull` at the master: runs the core's `Pull`, and encodes its response. */
import type { ServerResponse } from 'node:http';
import { withConsumer } from '../../core/consumers/access.ts';
import {
  type PollOptions,
  Pull,
  type PullReport,
  type PullRequest,
  type PullResponse,
  type PullWait,
} from '../../core/consumers/pull.ts';
import type { ConsumerState } from '../../core/consumers/state.ts';
import type { Log } from '../../core/log/log.ts';
import { parsePrefer, type WaitPreference } from '../../http/headers.ts';
import { toHttpProblem } from '../../http/problems.ts';
import type { RequestContext } from '../../http/server/request-context.ts';
import { deliveryIdText } from '../../wire/consumer-requests.ts';
import { PULL_BYTES_MAX, PULL_WAIT_MS_MAX } from '../limits.ts';
import type { NodePort } from '../ports.ts';
import { ResponseWriter } from '../read/response-writer.ts';
import { awaitVisible } from '../read/visibility.ts';
import { runRequest } from './access.ts';
import { addDelivery, STOPPED } from './encoding.ts';

/** The wait of a long poll. Its deadline stays the same if the request moves to another master. */
export interface PollWait {
  readonly preference: WaitPreference;
  readonly deadline: number;
}

/** The wait that a pull asks for, up to `PULL_WAIT_MS_MAX`; null without a preference. */
export function parsePullWait({ req }: RequestContext, now: number): PollWait | null {
  const asked = parsePrefer(req.headers.prefer);
  if (asked === null) return null;
  const longest = { waitMs: PULL_WAIT_MS_MAX, applied: `wait=${PULL_WAIT_MS_MAX / 1000}` };
  const preference = asked.waitMs > PULL_WAIT_MS_MAX ? longest : asked;
  return { preference, deadline: now + preference.waitMs };
}

/** The preferences of a pull. */
export interface Poll extends Omit<PollOptions, 'deadline'> {
  readonly wait: PollWait | null;
}

export function servePull(
  port: NodePort,
  context: RequestContext,
  name: string,
  request: PullRequest,
  poll: Poll,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const now = port.now();
    const { res } = context;
    withConsumer(
      port.core,
      name,
      now,
      (rejection) => reject(toHttpProblem(rejection)),
      (consumer, master) => {
        const writer = new ResponseWriter(res, master.log);
        const response = beginResponse(res, writer, master.log, consumer.state);
        const options = { ...poll, deadline: poll.wait?.deadline ?? 0 };
        const pull = new Pull(master, consumer, request, options, response, now, Date.now());
        resolve(runPull(port, context, pull, writer, poll));
      },
    );
    // Neither the leadership check of a 404 nor the settlement of a long poll may wait for a later flush.
    port.flushSoon();
  });
}

function beginResponse(
  res: ServerResponse,
  writer: ResponseWriter,
  log: Log,
  state: ConsumerState,
): PullResponse {
  const source = { log, state };
  let separator = '';
  writer.addText('{"messages":[');
  return {
    get isGone() {
      return res.destroyed;
    },
    add(delivery) {
      addDelivery(writer, separator, source, delivery, delivery.timedOut ? ',"timedOut":true' : '');
      separator = ',';
      return !writer.isFull(PULL_BYTES_MAX);
    },
  };
}

async function runPull(
  port: NodePort,
  context: RequestContext,
  pull: Pull,
  writer: ResponseWriter,
  { wait, ends }: Poll,
): Promise<void> {
  const { res } = context;
  try {
    if (pull.needsStep) await runSteps(port, res, pull);
    const report = await runRequest<PullReport>(port, (now, onEnd) => pull.confirm(now, onEnd));
    const rest = JSON.stringify({
      expired: report.expired.map(deliveryIdText),
      superseded: report.superseded.length > 0 ? report.superseded.map(deliveryIdText) : undefined,
      skipped: report.skipped || undefined,
      stopped: report.isStopped ? STOPPED : undefined,
    });
    const headers = context.logHeaders();
    const applied = [wait?.preference.applied, ends && 'end-poll'].filter(Boolean);
    if (applied.length > 0) headers.push('Preference-Applied', applied.join(', '));
    writer.addText(`],${rest.slice(1)}`);
    if (!res.destroyed) {
      const sent = writer.endAsJson(200, headers);
      pull.finish();
      return await sent;
    }
  } catch (error) {
    undo(port, pull, writer);
    throw error;
  }
  undo(port, pull, writer);
}

function undo(port: NodePort, pull: Pull, writer: ResponseWriter): void {
  writer.clear();
  pull.undo(port.now());
  port.flushSoon();
}

async function runSteps(port: NodePort, res: ServerResponse, pull: Pull): Promise<void> {
  for (;;) {
    const next = await port.consumerViews.turns.run((log) =>
      pull.step(log, port.now(), Date.now()),
    );
    if (next === null) return;
    if ('problem' in next) throw toHttpProblem(next);
    // The step may have applied acks, or set the timer for a due time.
    port.flushSoon();
    if (await awaitWork(port, res, pull, next)) return;
  }
}

/** Waits until the next step is due. Returns true if the node is stopping. */
async function awaitWork(
  port: NodePort,
  res: ServerResponse,
  pull: Pull,
  wait: PullWait,
): Promise<boolean> {
  const { entry, deadline } = wait;
  const wake = { now: () => {} };
  const onChange = () => wake.now();
  if (res.destroyed || !pull.beginWait(wait, onChange)) return false;
  const watch = port.tagWatches.majority;
  const isSeq = typeof entry === 'number';
  const watcher = isSeq || entry === null ? null : watch.watch(entry, onChange);
  const seq = isSeq ? entry : Number.MAX_SAFE_INTEGER;
  const end = await awaitVisible(port, res, seq, deadline, 'majority', wake);
  pull.endWait();
  if (watcher !== null) watch.cancel(watcher);
  return end === 'stopping';
}
