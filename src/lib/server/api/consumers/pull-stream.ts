/**
 * `POST /consumers/{name}/pull-stream`, whose body a busy worker keeps open. Each line is one pull. Only
 * the master serves lines; after a rejection, the worker sends a plain request, which any member forwards.
 */

import {
  PULL_LINE_BYTES_MAX,
  PULL_LINE_WAIT_MS,
  PULL_PONG,
} from '../../../protocol/consumers/pull-stream.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import type { Delivery, DeliveryId } from '../../consumers/delivery/delivery.ts';
import type { PullReport } from '../../consumers/delivery/pull.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { responseAllowance } from '../../http/memory-budget.ts';
import { readCancel } from '../../wire/append-body.ts';
import { parsePullLine } from '../../wire/consumer-requests.ts';
import { parseJson } from '../../wire/fields.ts';
import { rejection } from '../append/bulk-append.ts';
import { PULL_LINES_MAX, PULL_RESULT_BYTES_MAX } from '../limits.ts';
import { LineStreamRequest } from '../line-stream.ts';
import type { NodePort } from '../ports.ts';
import { addPulled, buildStreamOffer, formatReport, type Source } from './encoding.ts';
import type { NamedLines } from './named-lines.ts';
import { type PullOutput, runPull } from './pull.ts';

/** Writes a result with these JSON members, which have these messages. */
type Send = (fields: string, deliveries: readonly DeliveryId[]) => void;

const utf8 = new TextDecoder();

export class PullStreamRequest extends LineStreamRequest {
  protected readonly pong = `${PULL_PONG}\n`;
  readonly #port: NodePort;
  readonly #name: string;
  readonly #record: ReturnType<NamedLines['watch']>;
  #openLines = 0;

  constructor(port: NodePort, context: RequestContext, name: string, named: NamedLines) {
    super(context, PULL_LINE_BYTES_MAX);
    this.#port = port;
    this.#name = name;
    this.#record = named.watch(name, context.res);
  }

  protected get openLines(): number {
    return this.#openLines;
  }

  /** A pull may have taken messages, which would be lost until their ack timeout. */
  protected onStop(): void {
    this.endAfterResults();
  }

  protected onLine(line: Uint8Array): void {
    if (readCancel(line) !== null) {
      this.write(this.pong);
      return;
    }
    const { context } = this;
    const port = this.#port;
    const { request, name, maxAfterWait } = parsePullLine(parseJson(line));
    if (this.#openLines >= PULL_LINES_MAX) {
      const detail = 'too many pulls of this stream have no result yet';
      throw new HttpProblem('overloaded', detail, { limit: PULL_LINES_MAX });
    }
    const at = this.nextIndex;
    this.nextIndex += 1;
    this.#openLines += 1;
    const deadline = maxAfterWait === undefined ? 0 : port.now() + PULL_LINE_WAIT_MS;
    const named = name === undefined ? null : this.#record(name);
    const send: Send = (fields, deliveries) => {
      if (named !== null) named.sent = deliveries;
      this.#openLines -= 1;
      this.write(`{"at":${at},"count":1,"status":200,${fields}}\n`);
    };
    const createOutput = (source: Source) => new LineOutput(context, source, send);
    const poll = { deadline, name, maxAfterWait };
    runPull(port, context, this.#name, request, poll, createOutput).catch((error: unknown) => {
      this.#openLines -= 1;
      this.writeResult(at, rejection(context, 0, 1, context.logAsProblem(error)));
    });
  }
}

/** Collects the result of one line as a string. */
class LineOutput implements PullOutput {
  readonly #context: RequestContext;
  readonly #source: Source;
  readonly #send: Send;
  readonly #bytesMax = Math.min(PULL_RESULT_BYTES_MAX, responseAllowance());
  readonly #deliveries: Delivery[] = [];
  #messages = '';
  /** The size of the messages with their other fields, including any that is too large to be added. */
  #bytes = 0;
  #isTooLarge = false;

  constructor(context: RequestContext, source: Source, send: Send) {
    this.#context = context;
    this.#source = source;
    this.#send = send;
  }

  get isGone(): boolean {
    return this.#context.res.destroyed;
  }

  add(delivery: Delivery): boolean {
    addPulled(this, this.#bytes === 0 ? '' : ',', this.#source, delivery);
    this.#deliveries.push(delivery);
    return this.#bytes < this.#bytesMax;
  }

  addText(text: string): void {
    this.#messages += text;
    this.#bytes += text.length;
  }

  addMessage(seq: number): void {
    const json = this.#source.log.textAt(seq);
    this.#bytes += json.length;
    if (json.length > this.#bytesMax) this.#isTooLarge = true;
    else this.#messages += utf8.decode(json);
  }

  /**
   * Only a plain response can send a large message in pieces. So the result then has no messages and no
   * offer, and the pull releases what it took.
   */
  send(report: PullReport): Promise<void> | null {
    const isTooLarge = this.#isTooLarge;
    const messages = isTooLarge ? '' : this.#messages;
    const rest = formatReport(isTooLarge ? { ...report, skipped: 0 } : report);
    const offer = buildStreamOffer(this.#bytes, !isTooLarge);
    const headers = JSON.stringify([...offer, ...this.#context.logHeaders()]);
    this.#send(
      `"headers":${headers},"body":{"messages":[${messages}${rest}`,
      isTooLarge ? [] : this.#deliveries,
    );
    return isTooLarge ? null : Promise.resolve();
  }

  clear(): void {
    this.#messages = '';
  }
}
