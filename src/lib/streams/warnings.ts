/** The states of a gateway that need an operator. Each is logged when it begins, and shown by `/readyz`. */

type LogFunction = (event: string, fields: Readonly<Record<string, unknown>>) => void;
export type StreamsLog = Record<'debug' | 'info' | 'warn' | 'error', LogFunction>;

/** The message of each warning, by log event. */
const WARNINGS = {
  'streams-foreign-message':
    'the log contains a message that no gateway wrote, so it is not trimmed; give the streams their own cluster: see "A shared log" in docs/operate/streams.md. --drop-foreign deletes all such messages, including events and unfinished jobs',
  'streams-nearly-full':
    "the streams take 90% or more of their limit, at which writes get 507; delete streams, or raise --max-bytes and the nodes' MAX_LOG_BYTES",
  'streams-shorter-lifetime':
    'some streams expire sooner than --lifetime says, because another gateway has a shorter one; restart all gateways with the same --lifetime, the last one with --renew-lifetimes',
  'streams-lifetimes-shortened':
    '--renew-lifetimes has shortened the lifetime of streams; to undo that, start again with the longer --lifetime and that flag. Otherwise restart this gateway without the flag',
  'streams-retention-set':
    'the nodes have RETAIN_* set, which deletes what a starting gateway needs; remove it',
  'streams-snapshot-trimmed':
    'the log was trimmed past its last snapshot, so only the running gateways have the streams; remove RETAIN_* from the nodes, and keep a gateway up until it has written a snapshot',
  'streams-log-full':
    'MAX_LOG_BYTES has no room for further writes and a snapshot, so writes get 507; raise it. Deleting streams helps only once the rest fit into the free part of the log',
} as const;

type WarningEvent = keyof typeof WARNINGS;

export class Warnings {
  readonly #log: StreamsLog;
  readonly #current = new Set<WarningEvent>();

  constructor(log: StreamsLog) {
    this.#log = log;
  }

  /** The messages of the warnings that currently apply. */
  get messages(): string[] {
    return [...this.#current].map((event) => WARNINGS[event]);
  }

  has(event: WarningEvent): boolean {
    return this.#current.has(event);
  }

  /** Logs a warning when it begins to apply. */
  set(event: WarningEvent, applies: boolean, fields: object): void {
    if (!applies) this.#current.delete(event);
    if (!applies || this.#current.has(event)) return;
    this.#current.add(event);
    this.#log.warn(event, { ...fields, reason: WARNINGS[event] });
  }
}
