/**
 * Appends that travel together, each with a key of its own. Where all keys are new they are one step for the log. They get
 * their positions as they arrive, so that later ones do not overtake them; each is answered when it would have been alone.
 */
import type { Accepted } from '../core/appends.ts';
import type { WaitEnd, Waiter } from '../core/concerns/write-concern.ts';
import {
  copyMessages,
  messageText,
  type PackedMessages,
  sliceMessages,
} from '../core/log/messages.ts';
import type { Master } from '../core/master.ts';
import { HttpProblem, problemOf } from '../http/problems.ts';
import type { Origin } from '../http/trace.ts';
import { type AppendsBody, tooLarge } from '../wire/append-body.ts';
import type { AppendsAnswer } from '../wire/appends-answer.ts';
import { type AppendOptions, restsOnLog } from './append.ts';
import { receiptOf, statusOf, unheld } from './held-answer.ts';
import type { NodePort, WaitListener } from './ports.ts';
import { isElected, isStillMaster } from './still-master.ts';

/** Who has sent such appends. */
export interface GroupSender {
  readonly origin: Origin;
  /** Calls `here` if this node is the master, and no other one has taken over; answers in another way if it is not. */
  atMaster(body: AppendsBody, here: () => void): Promise<void>;
  /** Takes what has become of some. */
  tell(answer: AppendsAnswer): void;
  /** All is told that is known now; `isOver`: nothing more comes. */
  told(isOver: boolean): void;
  /** All are refused. */
  fail(error: unknown): void;
}

/** Appends that got one place after the other. */
class Run implements WaitListener {
  /** Which is the first of them, in the order of the request. */
  readonly at: number;
  readonly #onEnd: (run: Run, end: WaitEnd) => void;
  place!: Accepted;
  /** Under which epoch they were written. They may be trimmed when the wait ends. */
  epoch = 0;
  count = 1;

  constructor(at: number, onEnd: (run: Run, end: WaitEnd) => void) {
    this.at = at;
    this.#onEnd = onEnd;
  }

  /** Takes the append of that run if it is the next one, and got the place behind this run. */
  joins({ at, epoch, place: { seq, isDuplicate, wait } }: Run): boolean {
    const { place } = this;
    if (at !== this.at + this.count || epoch !== this.epoch) return false;
    const isNext = seq === place.seq + this.count && isDuplicate === place.isDuplicate;
    if (!isNext || wait !== place.wait) return false;
    this.count += 1;
    return true;
  }

  over(end: WaitEnd): void {
    this.#onEnd(this, end);
  }
}

export class AppendGroup {
  readonly #port: NodePort;
  readonly #options: AppendOptions;
  readonly #sender: GroupSender;
  readonly #deadline: number;
  /** Those that wait for other nodes. */
  readonly #waiting = new Set<Run>();
  /** The master that has taken them; it may be over when a wait ends. */
  #master!: Master;
  /** Whether refusals wait until a majority has confirmed this master. */
  #hasDoubts = false;
  /** Whether all messages are one append. */
  #isBatch = false;

  /** @param deadline when their wait for other nodes ends */
  constructor(port: NodePort, options: AppendOptions, sender: GroupSender, deadline: number) {
    this.#port = port;
    this.#options = options;
    this.#sender = sender;
    this.#deadline = deadline;
  }

  take(body: AppendsBody): void {
    const { core } = this.#port;
    this.#isBatch = body.keys.length < body.messages.ends.length;
    try {
      if (core.activeMaster !== null && !core.isHandingOver && this.#take(body, false)) return;
    } catch (error) {
      this.#sender.fail(error);
      return;
    }
    const own = { ...body, messages: copyMessages(body.messages) };
    const here = () => {
      // Who has passed them on asks the master then, but not for appends that are refused one by one.
      if (core.activeMaster === null) throw problemOf(core.notMaster(this.#port.now()));
      this.#take(own, true);
    };
    const turn = new Promise<void>((go) => this.#port.whenHandedOver(go) || go());
    turn
      .then(() => this.#sender.atMaster(own, here))
      .catch((error: unknown) => this.#sender.fail(error));
  }

  /** Nobody waits for them any more. */
  leave(): void {
    for (const { place } of this.#waiting) this.#master.cancel(place.wait as Waiter);
    this.#waiting.clear();
  }

  /**
   * Throws what is said of all. Returns false, and appends nothing, if only a confirmed master may say that.
   * @param isSure whether a majority has just confirmed this master
   */
  #take(body: AppendsBody, isSure: boolean): boolean {
    const { messages, keys } = body;
    const tooLarge = this.#tooLarge(messages);
    if (this.#isBatch && tooLarge !== null) throw tooLarge;
    if (this.#isBatch || (tooLarge === null && this.#port.core.keys.areNew(keys))) {
      const run = this.#runAt(0);
      const keyed = this.#isBatch ? { key: keys[0] as string } : { key: null, keys };
      const w = body.w ?? this.#options.defaultW;
      const request = { messages, ...keyed, w, deadline: this.#deadline };
      const outcome = this.#port.append(request, run, this.#sender.origin);
      if (outcome.kind === 'accepted') {
        run.count = keys.length;
        run.epoch = this.#epochAt(outcome.seq);
        this.#placed(run, outcome);
        this.#told();
        return true;
      }
      if (restsOnLog(outcome) && !isSure) return false;
      // Some may still fit.
      if (outcome.problem !== 'log-full' || keys.length === 1) throw problemOf(outcome);
    }
    this.#takeEach(body, isSure || !isElected(this.#port));
    return true;
  }

  /** Appends one after the other. */
  #takeEach({ messages, keys, w }: AppendsBody, isSure: boolean): void {
    const port = this.#port;
    const concern = w ?? this.#options.defaultW;
    const runs: Run[] = [];
    const doubts: [at: number, HttpProblem][] = [];
    // They wait in runs, below. Where no more may wait, each is refused as it would be alone: before it is appended.
    const deadline = port.core.master?.isCrowded ? this.#deadline : port.now();
    for (const [at, key] of keys.entries()) {
      const message = sliceMessages(messages, at, at + 1);
      const run = this.#runAt(at);
      const request = { messages: message, key, w: concern, deadline };
      const outcome = this.#tooLarge(message) ?? port.append(request, run, this.#sender.origin);
      if (outcome instanceof HttpProblem) this.#refuse(at, 1, outcome);
      else if (outcome.kind === 'accepted') {
        run.place = outcome;
        run.epoch = this.#epochAt(outcome.seq);
        if (!runs.at(-1)?.joins(run)) runs.push(run);
      } else if (restsOnLog(outcome) && !isSure) doubts.push([at, problemOf(outcome)]);
      // What concerns the node, and not this append, is said of all.
      else if (at === 0 && outcome.problem !== 'overloaded' && problemOf(outcome).status === 503)
        throw problemOf(outcome);
      else this.#refuse(at, 1, problemOf(outcome));
    }
    for (const run of runs) {
      const { place, count } = run;
      // A repeat may need a majority, whatever it asks for.
      const needed = place.isDuplicate && typeof concern === 'number' ? place.w : concern;
      const waited = port.await(place.seq + count - 1, needed, this.#deadline, run);
      if (waited.kind === 'accepted') this.#placed(run, { ...place, count, wait: waited.wait });
      // What is new must not be told to try again: its client may not know its key.
      else if (waited.problem !== 'overloaded' || !place.isDuplicate)
        this.#placed(run, { ...place, count });
      else this.#refuse(run.at, count, problemOf({ ...waited, appended: true }));
    }
    if (doubts.length > 0) this.#refuseIfMaster(doubts);
    this.#told();
  }

  /** A master that was replaced knows nothing of it, and its log may be old: then these are to be asked again. */
  async #refuseIfMaster(doubts: readonly (readonly [at: number, HttpProblem])[]): Promise<void> {
    this.#hasDoubts = true;
    const isMaster = await isStillMaster(this.#port).catch(() => false);
    const reason = 'no majority has confirmed that this node is the master';
    const unsure = problemOf({ kind: 'refused', problem: 'no-master', reason });
    for (const [at, problem] of doubts) this.#refuse(at, 1, isMaster ? problem : unsure);
    this.#hasDoubts = false;
    this.#told();
  }

  #told(): void {
    this.#sender.told(this.#waiting.size === 0 && !this.#hasDoubts);
  }

  #epochAt(seq: number): number {
    return (this.#port.core.master as Master).log.epochAt(seq);
  }

  #runAt(at: number): Run {
    return new Run(at, (run, end) => {
      this.#waiting.delete(run);
      this.#end(run, end);
      this.#told();
    });
  }

  #tooLarge(messages: PackedMessages): HttpProblem | null {
    const { messageBytesMax: limit } = this.#options;
    const { ends } = messages;
    for (let index = 0; index < ends.length; index += 1) {
      // A message has at most as many bytes as its JSON between the quotes.
      if ((ends[index] as number) - (ends[index - 1] ?? 0) - '"",'.length <= limit) continue;
      const bytes = Buffer.byteLength(JSON.parse(utf8.decode(messageText(messages, index))));
      if (bytes > limit)
        return tooLarge(this.#isBatch ? `'messages[${index}]'` : 'the message', bytes, limit);
    }
    return null;
  }

  #placed(run: Run, place: Accepted): void {
    this.#master = this.#port.core.master as Master;
    run.place = place;
    if (typeof place.wait === 'string') this.#end(run, place.wait);
    else this.#waiting.add(run);
  }

  #end({ at, count, place, epoch }: Run, end: WaitEnd): void {
    const { isDuplicate, wait } = place;
    // A majority, and all, may be other numbers by now.
    const { w } = typeof wait === 'string' ? place : wait;
    const receipt = receiptOf(this.#master, { ...place, w }, epoch, this.#isBatch);
    if (end === 'holds' || end === 'time-is-up') {
      this.#sender.tell({ at, count, status: statusOf(end, isDuplicate), body: receipt });
    } else this.#refuse(at, count, unheld(this.#port, this.#master, end, receipt));
  }

  #refuse(at: number, count: number, problem: HttpProblem): void {
    const body = JSON.parse(problem.body(this.#sender.origin.requestId));
    this.#sender.tell({ at, count, status: problem.status, body });
  }
}

const utf8 = new TextDecoder();
