/**
 * The routes under `/consumers`. With elections, every node forwards them to the master. With a fixed
 * master, the other nodes serve the reads from their own copy, and reject the rest with 405.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import {
  type Changed,
  deleteConsumer,
  noSuchConsumer,
  putConsumer,
  resetConsumer,
  retryDead,
  type Stored,
  setPaused,
} from '../../consumers/access.ts';
import type { PullRequest } from '../../consumers/pull.ts';
import { getTable } from '../../consumers/replica.ts';
import type { ConsumerState } from '../../consumers/state.ts';
import type { Feature } from '../../core/features.ts';
import type { Rejection } from '../../core/rejection.ts';
import { parseIdempotencyKey, requireContentType } from '../../http/headers.ts';
import { HttpProblem, toHttpProblem } from '../../http/problems.ts';
import {
  decodePathSegment,
  parsePosition,
  parseQuery,
  positiveParameter,
} from '../../http/server/query.ts';
import { type RequestContext, sendJson } from '../../http/server/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../http/server/server.ts';
import { NDJSON } from '../../wire/bulk-request.ts';
import {
  parseConsumerName,
  parsePull,
  parseReset,
  parseResetTarget,
  parseRetry,
  parseSettingsRequest,
} from '../../wire/consumer-requests.ts';
import { parseJson, requireObject } from '../../wire/fields.ts';
import { ForwardedRequest } from '../forward/forwarded-request.ts';
import {
  confirmUnlessReplaced,
  isForwarded,
  MasterRetry,
  NOT_MASTER_PROBLEMS,
} from '../forward/master-retry.ts';
import { readJsonBody } from '../json-body.ts';
import { usesElections } from '../leadership-check.ts';
import { CONSUMER_BODY_BYTES_MAX } from '../limits.ts';
import { type NodePort, requireMaster } from '../ports.ts';
import { runRequest } from './access.ts';
import { NamedLines } from './named-lines.ts';
import { type Poll, parsePoll, servePull } from './pull.ts';
import { PullStreamRequest } from './pull-stream.ts';
import type { ConsumerViews } from './views.ts';

/** Twelve characters in base64, the prefix length of a key with a counter (`key-parts.ts`). */
const ID_BYTES = 9;
const NO_BODY = Buffer.from('{}');
const ROUTES_WITH_QUERY = ['/{}/dead', '/{}/reset-preview'];

type Serve = () => Promise<void>;

/** What a member needs to forward a request, beyond its path and body. */
interface Forwarding {
  /** What an older master lacks if it does not know the request; default `consumers`. */
  readonly feature?: Feature;
  readonly poll?: Poll;
  readonly idempotencyKey?: string;
}

const DELAYS: Forwarding = { feature: 'delays' };

/** @param electionWaitMs how long a request waits for a master; null if the master is fixed */
export function consumerRoutes(
  port: NodePort,
  views: ConsumerViews,
  electionWaitMs: number | null,
): Route[] {
  const api = new ConsumerApi(port, views, electionWaitMs);
  const one = (method: Route['method'], path: string, handle: Route['handle']) =>
    route(method, `/consumers${path}`, 'client', JSON_ONLY, (context) => {
      context.log = port.core;
      if (!ROUTES_WITH_QUERY.includes(path)) parseQuery(context.query, []);
      return handle(context);
    });
  return [
    one('GET', '', (context) => api.list(context)),
    one('GET', '/{}', (context) => api.describe(context)),
    one('GET', '/{}/dead', (context) => api.dead(context)),
    { ...one('PUT', '/{}', (context) => api.put(context)), grantedTo: 'append' },
    one('DELETE', '/{}', (context) => api.delete(context)),
    { ...one('POST', '/{}/pull', (context) => api.pull(context)), grantedTo: 'append' },
    {
      ...one('POST', '/{}/pull-stream', (context) => api.streamPulls(context)),
      grantedTo: 'append',
      produces: [NDJSON],
    },
    one('POST', '/{}/retry', (context) => api.retry(context)),
    one('POST', '/{}/pause', (context) => api.setPaused(context, 'pause')),
    one('POST', '/{}/resume', (context) => api.setPaused(context, 'resume')),
    one('POST', '/{}/reset', (context) => api.reset(context)),
    one('GET', '/{}/reset-preview', (context) => api.previewReset(context)),
  ];
}

class ConsumerApi {
  readonly #port: NodePort;
  readonly #views: ConsumerViews;
  readonly #electionWaitMs: number | null;
  readonly #namedLines = new NamedLines();

  constructor(port: NodePort, views: ConsumerViews, electionWaitMs: number | null) {
    this.#port = port;
    this.#views = views;
    this.#electionWaitMs = electionWaitMs;
  }

  list(context: RequestContext): Promise<void> {
    return this.#read(context, () => this.#views.sendList(context));
  }

  describe(context: RequestContext): Promise<void> {
    const name = consumerName(context);
    return this.#read(context, async () => {
      await respondCounted(context, 200, this.#views.describe(this.#requireState(name)));
    });
  }

  dead(context: RequestContext): Promise<void> {
    const name = consumerName(context);
    const parameters = parseQuery(context.query, ['from', 'limit']);
    const from = positiveParameter(parameters, 'from', 1);
    const limit = positiveParameter(parameters, 'limit', Number.MAX_SAFE_INTEGER);
    return this.#read(context, () =>
      this.#views.sendDead(this.#requireState(name), from, limit, context),
    );
  }

  put(context: RequestContext): void {
    const port = this.#port;
    this.#write(context, "tags=@('paid')", parseSettingsRequest, async (name, settings) => {
      const request = { name, settings, id: generateId() };
      const { state, isCreated } = await runRequest<Stored>(port, (now, onEnd) =>
        putConsumer(port.core, request, now, onEnd),
      );
      await respondCounted(context, isCreated ? 201 : 200, this.#views.describe(state));
    });
  }

  delete(context: RequestContext): Promise<void> {
    this.#requireWritesHere(context);
    const port = this.#port;
    const name = consumerName(context);
    return this.#serveAtMaster(context, null, async () => {
      await runRequest<null>(port, (now, onEnd) => deleteConsumer(port.core, name, now, onEnd));
      respond(context, 200, { name, deleted: true });
    });
  }

  pull(context: RequestContext): void {
    const port = this.#port;
    const poll = parsePoll(context, port.now());
    const serve = (name: string, request: PullRequest) => {
      if (poll.lost === undefined) return servePull(port, context, name, request, poll);
      const release = request.release.concat(this.#namedLines.reclaim(name, poll.lost));
      return servePull(port, context, name, { ...request, release }, poll);
    };
    this.#write(context, 'max=10', parsePull, serve, { poll });
  }

  streamPulls(context: RequestContext): void {
    this.#requireWritesHere(context);
    const name = consumerName(context);
    requireContentType(context.req, NDJSON);
    new PullStreamRequest(this.#port, context, name, this.#namedLines).listen(this.#port.stopping);
  }

  retry(context: RequestContext): void {
    const port = this.#port;
    this.#write(context, 'seqs=@(17)', parseRetry, async (name, seqs) => {
      const body = await runRequest<{ retried: number }>(port, (now, onEnd) =>
        retryDead(port.core, name, seqs, now, onEnd),
      );
      respond(context, 200, body);
    });
  }

  setPaused(context: RequestContext, action: 'pause' | 'resume'): void {
    const port = this.#port;
    const parse = (body: unknown) => requireObject(body, `POST /consumers/{name}/${action}`);
    const serve = async (name: string) => {
      const { state } = await runRequest<Changed>(port, (now, onEnd) =>
        setPaused(port.core, name, action === 'pause', now, onEnd),
      );
      await respondCounted(context, 200, this.#views.describe(state));
    };
    this.#write(context, '', parse, serve, DELAYS);
  }

  reset(context: RequestContext): void {
    const port = this.#port;
    // This node may retry the request at the next master, so it needs a key even if the client has sent none.
    const key = parseIdempotencyKey(context.req) ?? randomUUID();
    const serve = async (name: string, body: ReturnType<typeof parseReset>) => {
      const { state } = await runRequest<Changed>(port, (now, onEnd) =>
        resetConsumer(port.core, name, { ...body, key }, now, onEnd),
      );
      await respondCounted(context, 200, this.#views.describe(state));
    };
    const idempotencyKey = String(context.req.headers['idempotency-key'] ?? key);
    this.#write(context, 'from=1', parseReset, serve, { ...DELAYS, idempotencyKey });
  }

  previewReset(context: RequestContext): Promise<void> {
    const name = consumerName(context);
    const parameters = parseQuery(context.query, ['from', 'since']);
    const from = parameters.get('from');
    const target = parseResetTarget(from && (parsePosition(from) ?? from), parameters.get('since'));
    const serve = () =>
      respondCounted(context, 200, this.#views.previewReset(this.#requireState(name), target));
    return this.#read(context, serve, DELAYS);
  }

  #requireState(name: string): ConsumerState {
    const state = getTable(this.#port.core).consumers.get(name);
    if (state === undefined) throw toHttpProblem(noSuchConsumer(name));
    return state;
  }

  get #usesElections(): boolean {
    return usesElections(this.#port, this.#electionWaitMs);
  }

  #read(context: RequestContext, serve: Serve, forwarding?: Forwarding): Promise<void> {
    const port = this.#port;
    const confirmAndServe = async () => {
      if (this.#usesElections) {
        await confirmUnlessReplaced(port);
        requireMaster(port);
      }
      // A fixed master does not know the consumers until it has recovered them.
      const { activeMaster: master } = port.core;
      if (master?.leadership === null) throw toHttpProblem(master.writeRejection() as Rejection);
      await serve();
    };
    return this.#serveAtMaster(context, null, confirmAndServe, forwarding);
  }

  /** Reads and validates the body, which may be absent, and serves the request at the master. */
  #write<Body>(
    context: RequestContext,
    example: string,
    parse: (body: unknown) => Body,
    serve: (name: string, body: Body) => Promise<void>,
    forwarding?: Forwarding,
  ): void {
    this.#requireWritesHere(context);
    const name = consumerName(context);
    const onBody = (bytes: Uint8Array) => {
      const body = parse(parseJson(bytes));
      // The buffer is reused after this call.
      const copy = this.#usesElections ? Buffer.from(bytes) : null;
      return this.#serveAtMaster(context, copy, () => serve(name, body), forwarding);
    };
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = context.req.headers;
    // CSRF protection: a web page can send a POST without a body to any site, but not a POST with a
    // JSON content type. So a POST with an `Origin` must have a body.
    const mayBeEmpty = context.req.method === 'PUT' || context.req.headers.origin === undefined;
    if (length === '0' && encoding === undefined && mayBeEmpty)
      onBody(NO_BODY).catch((error: unknown) => context.fail(error));
    else readJsonBody(context, CONSUMER_BODY_BYTES_MAX, example, onBody);
  }

  #requireWritesHere({ req }: RequestContext): void {
    if (this.#usesElections || this.#port.core.activeMaster !== null) return;
    const detail = 'this request goes to the master; a secondary only lists the consumers';
    const headers = { Allow: req.method === 'POST' ? '' : 'GET, HEAD' };
    throw new HttpProblem('method-not-allowed', detail, {}, headers);
  }

  /**
   * Serves the request here if this node is the master. Forwards it if this node is not the master,
   * or steps down while serving it.
   */
  async #serveAtMaster(
    context: RequestContext,
    body: Uint8Array | null,
    serve: Serve,
    forwarding: Forwarding = {},
  ): Promise<void> {
    const port = this.#port;
    if (!this.#usesElections || isForwarded(context)) return serve();
    try {
      if (port.core.activeMaster !== null) return await serve();
    } catch (error) {
      const isDeposed = error instanceof HttpProblem && NOT_MASTER_PROBLEMS.includes(error.problem);
      if (!isDeposed || port.core.activeMaster !== null) throw error;
    }
    // A pull whose wait has run out is forwarded like any other request, so it may still wait for
    // an election.
    const wait = forwarding.poll?.wait ?? null;
    const waitMs = wait === null ? 0 : Math.ceil(wait.deadline - port.now());
    const left = wait !== null && waitMs > 0 ? { ...wait.preference, waitMs } : null;
    const retry = new MasterRetry(port, context, left, this.#electionWaitMs as number, false);
    context.res.once('close', () => retry.cancel());
    // If this node is elected meanwhile, it may also step down again before the response.
    const serveHere = () => this.#serveAtMaster(context, body, serve, forwarding);
    const serveIfFixed = () => {
      if (!['GET', 'HEAD'].includes(context.req.method as string)) this.#requireWritesHere(context);
      return serve();
    };
    const options = { body, feature: 'consumers', serveIfFixed, ...forwarding } as const;
    await retry.run(new ForwardedRequest(context, wait?.preference ?? null, serveHere, options));
  }
}

/** An id may begin a key or a delivery id, which commands would take for an option if it began with a dash. */
function generateId(): string {
  return randomBytes(ID_BYTES).toString('base64url').replace(/^-/, '_');
}

function consumerName({ parameter }: RequestContext): string {
  return parseConsumerName(decodePathSegment(parameter));
}

function respond(context: RequestContext, status: number, body: object): void {
  sendJson(context.res, status, JSON.stringify(body), context.logHeaders());
}

/** Takes the headers as the count begins, so that the body covers all entries up to `Log-Committed`. */
async function respondCounted(
  context: RequestContext,
  status: number,
  body: Promise<object>,
): Promise<void> {
  const headers = context.logHeaders();
  sendJson(context.res, status, JSON.stringify(await body), headers);
}
