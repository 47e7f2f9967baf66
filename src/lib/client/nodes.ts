/**
 * The nodes of a client: which one is the master, and which one it reads from. Both are kept until they fail. An
 * elected master is followed by its id. Members have addresses for each other that may lead nowhere, or to another
 * host, from where the client is; so it calls no URL that it was not given, and its token goes nowhere else.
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

  /** @throws TypeError if there is no URL, or one cannot be that of a node */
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

  /** The health of a node; throws a NoAnswerError or ProblemError. */
  health(scope: Scope, url: string): Promise<Health> {
    return this.#router.health(scope, url);
  }

  /**
   * The node to send appends to: the master, or a member that forwards while the client cannot reach the master. If none
   * can be the master it is one of them, whose refusal says why.
   * @throws NoAnswerError if no master answers now, but one may later
   */
  master(scope: Scope): Promise<AssumedMaster> {
    return this.#router.route(scope, this.#mayForward);
  }

  /** As `master`, but a search is not shared with other calls, and is cancelled when the scope ends. */
  async masterWithin(scope: Scope): Promise<AssumedMaster> {
    return this.#router.cached(this.#mayForward) ?? this.#router.search(scope, this.#mayForward);
  }

  /** Makes the next call look for the master again, if it is this one. */
  forgetMaster(url: string): void {
    this.#router.forget(url);
  }

  /**
   * Takes the master that a node has named when it refused. False if no node is known to be that one: a search may
   * tell.
   * @param refused the URL that is not the master's
   */
  follow(named: KnownMaster, refused: string): boolean {
    return this.#router.follow(named, refused);
  }

  /**
   * Resolves when a pending request should be retried at another node: a newer master is elected, or the node is
   * unresponsive and another route to the master works. A node that hangs keeps its connections open.
   * @throws the reason for which the scope ends
   */
  succeeded(scope: Scope, asked: AssumedMaster): Promise<void> {
    return this.#router.untilObsolete(scope, asked, this.#mayForward);
  }

  /** The newest master that nodes other than this one name; concurrent calls share the question. */
  newestMaster(master: string): Promise<KnownMaster | null> {
    return this.#router.newestMaster(master);
  }

  /** All nodes, the one that is read from first. */
  readers(): string[] {
    return [...this.urls.slice(this.#reader), ...this.urls.slice(0, this.#reader)];
  }

  /** Makes reads use this node. */
  readFrom(url: string): void {
    this.#reader = this.urls.indexOf(url);
  }

  /** Makes reads use the next node, if they still use this one. */
  leaveReader(url: string): void {
    if (this.urls[this.#reader] === url) this.#reader = (this.#reader + 1) % this.urls.length;
  }
}

/**
 * The URL of a node, of what people write for it: also `host:port`, the port of a node on this machine, or the URL of a
 * request, as copied from a line of curl. Another path is where a proxy has the node.
 * @throws TypeError if it is none
 */
export function urlOfNode(given: string): string {
  const text = /^\d+$/.test(given.trim()) ? `127.0.0.1:${given.trim()}` : given.trim();
  const written = text.includes('://') ? text : `http://${text}`;
  const url = URL.canParse(written) ? new URL(written) : null;
  const isPlain = url !== null && /^https?:$/.test(url.protocol) && url.username === '';
  if (!isPlain || url.search !== '' || url.hash !== '') {
    // A password is nothing for an error message.
    const shown = given.replace(/\/\/[^/]*@/, '//...@');
    throw new TypeError(`a node must be http://host:port; got '${shown}'`);
  }
  // Port 0 cannot be called either; newer lists of bad ports include it.
  if (url.port === '0' || isRefusedPort(Number(url.port))) {
    throw new TypeError(`the port of a node ${REFUSED_PORT_RULE}; got '${given}'`);
  }
  return url.href.replace(/\/(messages|health)?\/*$/, '');
}
