/** `POST /consumers/{name}/pull` at the master: runs the core's `Pull`, and encodes its response. */

import type { ServerResponse } from 'node:http';
import { withConsumer } from '../../consumers/access.ts';
import {
  type PollOptions,
  Pull,
  type PullReport,
  type PullRequest,
  type PullResponse,
  type PullWait,
} from '../../consumers/delivery/pull.ts';
import { findWait, splitPreferences, type WaitPreference } from '../../http/headers.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { describeRequester } from '../../http/inbound/requester.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import { type PollPreferences, parsePollPreferences } from '../../wire/consumer-requests.ts';
import type { PollWait } from '../forward/at-master.ts';
import { isForwarded } from '../forward/master-retry.ts';
import { PULL_BYTES_MAX, PULL_WAIT_MS_MAX } from '../limits.ts';
import type { NodePort } from '../ports.ts';
import { ResponseWriter } from '../read/response-writer.ts';
import { awaitVisible } from '../read/visibility.ts';
import { runRequest } from './access.ts';
import { addPulled, buildStreamOffer, formatReport, type Source } from './encoding.ts';

/** The preferences of a pull. */
export interface Poll extends PollPreferences {
  readonly wait: PollWait | null;
}

const LONGEST_WAIT: WaitPreference = {
  waitMs: PULL_WAIT_MS_MAX,
  applied: `wait=${PULL_WAIT_MS_MAX / 1000}`,
};

/** Parses the `Prefer` header of a pull. The wait is limited to `PULL_WAIT_MS_MAX`. */
export function parsePoll({ req }: RequestContext, now: number): Poll {
  const preferences = splitPreferences(req.headers.prefer);
  const asked = findWait(preferences);
  const preference = asked !== null && asked.waitMs > PULL_WAIT_MS_MAX ? LONGEST_WAIT : asked;
  const wait = preference && { preference, deadline: now + preference.waitMs };
  return { wait, ...parsePollPreferences(preferences) };
}

/** The response of a pull: a whole HTTP response, or a line of a pull stream. */
export interface PullOutput extends PullResponse {
  /** Resolves when the response is sent. Returns null if it lacks the messages, which are then released. */
  send(report: PullReport): Promise<void> | null;
  /** Drops the messages. */
  clear(): void;
}

export function servePull(
  port: NodePort,
  context: RequestContext,
  name: string,
  request: PullRequest,
  poll: Poll,
): Promise<void> {
  const { ends, maxAfterWait, wait } = poll;
  const options = { name: poll.name, ends, maxAfterWait, deadline: wait?.deadline ?? 0 };
  return runPull(port, context, name, request, options, (source) =>
    beginResponse(context, source, poll),
  );
}

function beginResponse(context: RequestContext, source: Source, { wait, ends }: Poll): PullOutput {
  const { res } = context;
  const writer = new ResponseWriter(res, source.log);
  let separator = '';
  writer.addText('{"messages":[');
  return {
    get isGone() {
      return res.destroyed;
    },
    add(delivery) {
      addPulled(writer, separator, source, delivery);
      separator = ',';
      return !writer.isFull(PULL_BYTES_MAX);
    },
    send(report) {
      writer.addText(formatReport(report));
      const headers = context.logHeaders();
      const applied = [wait?.preference.applied, ends && 'end-poll'].filter(Boolean);
      if (applied.length > 0) headers.push('Preference-Applied', applied.join(', '));
      headers.push(...buildStreamOffer(writer.countBytes(), !isForwarded(context)));
      return writer.endAsJson(200, headers);
    },
    clear: () => writer.clear(),
  };
}

/** @param context the request whose response has the output; the pull ends if that closes */
export function runPull(
  port: NodePort,
  context: RequestContext,
  name: string,
  request: PullRequest,
  poll: PollOptions,
  createOutput: (source: Source) => PullOutput,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const now = port.now();
    withConsumer(
      port.core,
      name,
      now,
      (rejection) => reject(toHttpProblem(rejection)),
      (consumer, master) => {
        const output = createOutput({ log: master.log, state: consumer.state });
        const pull = new Pull(master, consumer, request, poll, output, now, Date.now());
        if (pull.discarded.length > 0) {
          const fields = { consumer: name, seqs: pull.discarded, ...describeRequester(context) };
          context.logger.audit?.('messages-discarded', fields);
        }
        resolve(completePull(port, context.res, name, pull, output));
      },
    );
    // Neither the leadership check of a 404 nor the settlement of a long poll may wait for a later flush.
    port.flushSoon();
  });
}

async function completePull(
  port: NodePort,
  res: ServerResponse,
  name: string,
  pull: Pull,
  output: PullOutput,
): Promise<void> {
  try {
    if (pull.needsStep) await runSteps(port, res, pull);
    const { lastTaken } = pull;
    if (lastTaken !== undefined) port.consumerViews.leases.move(name, lastTaken.seq);
    const report = await runRequest<PullReport>(port, (now, onEnd) => pull.confirm(now, onEnd));
    const sent = output.isGone ? null : output.send(report);
    if (sent !== null) {
      pull.finish();
      return await sent;
    }
  } catch (error) {
    undo(port, pull, output);
    throw error;
  }
  undo(port, pull, output);
}

function undo(port: NodePort, pull: Pull, output: PullOutput): void {
  output.clear();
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
