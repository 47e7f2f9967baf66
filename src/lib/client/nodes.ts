/**
 * The client's nodes, with the current master and the current read node. Both are cached until they
 * fail.
 *
 * An elected master is identified by its id. The addresses that members use for each other may be
 * unreachable from the client, or lead to another host. So the client calls only its configured
 * URLs, and never sends its token elsewhere.
 */
import { isRefusedPort, REFUSED_PORT_RULE } from '../http/refused-ports.ts';
import type { Caller } from './caller.ts';
import type { Health, KnownMaster } from './health.ts';
import { MasterRouter } from './master-router.ts';
import type { AssumedMaster } from './master-search.ts';
import type { Scope } from './scope.ts';

export class Nodes {
  readonly urls: readonly string[];
  readonly #caller: Caller;
  #router: MasterRouter;
  /** Whether `master` may return a member that forwards to the master. */
  #mayForward = true;
  #reader = 0;

  /** @throws TypeError if `urls` is empty or contains an invalid URL */
  constructor(urls: readonly string[], caller: Caller, signal: AbortSignal | undefined) {
    if (!Array.isArray(urls) || urls.length === 0) {
      throw new TypeError('nodes must be a list of at least one URL');
    }
    this.urls = urls.map(urlOfNode);
    this.#caller = caller;
    this.#router = new MasterRouter(this.urls, caller, signal);
  }

  /** A view for requests that members do not forward. It shares the cached master with these nodes. */
  withoutForwarding(): Nodes {
    const view = new Nodes(this.urls, this.#caller, undefined);
    view.#router = this.#router;
    view.#mayForward = false;
    return view;
  }

  /** The health of a node. Throws a NoAnswerError or ProblemError. */
  health(scope: Scope, url: string): Promise<Health> {
    return this.#router.health(scope, url);
  }

  /**
   * The node to send appends to: the master, or a member that forwards while the client cannot
   * reach the master. If the master is not among the nodes, returns a node whose rejection explains
   * that.
   * @throws NoAnswerError if no master responds now, but one may later
   */
  master(scope: Scope): Promise<AssumedMaster> {
    return this.#router.route(scope, this.#mayForward);
  }

  /** As `master`, but a search is not shared with other calls, and is cancelled when the scope ends. */
  async masterWithin(scope: Scope): Promise<AssumedMaster> {
    return this.#router.cached(this.#mayForward) ?? this.#router.search(scope, this.#mayForward);
  }

  /** Drops the cached master if it is `url`, so that the next call searches again. */
  forgetMaster(url: string): void {
    this.#router.forget(url);
  }

  /**
   * Switches to the master named in a `not-master` rejection. Returns false if no configured URL is
   * known to lead to that master, so that a search is needed.
   * @param rejectedBy the URL that returned the rejection
   */
  follow(named: KnownMaster, refused: string): boolean {
    return this.#router.follow(named, refused);
  }

  /**
   * Resolves when a pending request should be retried at another node: a newer master is elected,
   * or the node is unresponsive and another route to the master works. A node that hangs keeps its
   * connections open.
   * @throws the reason why the scope ended
   */
  succeeded(scope: Scope, asked: AssumedMaster): Promise<void> {
    return this.#router.untilObsolete(scope, asked, this.#mayForward);
  }

  /**
   * The newest master that the nodes other than `master` report. Concurrent calls share the
   * requests.
   */
  newestMaster(master: string): Promise<KnownMaster | null> {
    return this.#router.newestMaster(master);
  }

  /** All URLs, starting with the current read node. */
  readers(): string[] {
    return [...this.urls.slice(this.#reader), ...this.urls.slice(0, this.#reader)];
  }

  /** Makes `url` the read node. */
  readFrom(url: string): void {
    this.#reader = this.urls.indexOf(url);
  }

  /** Moves reads to the next node, if `url` is still the read node. */
  leaveReader(url: string): void {
    if (this.urls[this.#reader] === url) this.#reader = (this.#reader + 1) % this.urls.length;
  }
}

/**
 * Normalizes a node address. Also accepts `host:port`, a bare port on this machine, and a
 * `/messages` or `/health` URL copied from a curl command. Any other path is kept as the prefix
 * under which a proxy serves the node.
 * @throws TypeError if the address is invalid
 */
export function urlOfNode(given: string): string {
  const text = /^\d+$/.test(given.trim()) ? `127.0.0.1:${given.trim()}` : given.trim();
  const written = text.includes('://') ? text : `http://${text}`;
  const url = URL.canParse(written) ? new URL(written) : null;
  const isPlain = url !== null && /^https?:$/.test(url.protocol) && url.username === '';
  if (!isPlain || url.search !== '' || url.hash !== '') {
    // Keeps credentials out of the error message.
    const shown = given.replace(/\/\/[^/]*@/, '//...@');
    throw new TypeError(`a node must be http://host:port; got '${shown}'`);
  }
  // Port 0 cannot be connected to either; newer versions of the WHATWG list of bad ports include
  // it.
  if (url.port === '0' || isRefusedPort(Number(url.port))) {
    throw new TypeError(`the port of a node ${REFUSED_PORT_RULE}; got '${given}'`);
  }
  return url.href.replace(/\/(messages|health)?\/*$/, '');
}
