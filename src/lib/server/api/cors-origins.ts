/**
 * The CORS allowlist: the origins of the other nodes of this cluster. The web UI fails over to
 * another node when its own node is down, so the nodes allow each other's origins. A browser may
 * reach the nodes under other names than they use among themselves, so a node is allowed:
 *
 * - At its configured URL. A loopback URL is allowed only if the request was also sent to a
 *   loopback name.
 * - For a request to a loopback name, also at that name with a shifted port. Container names mean
 *   nothing to a browser, which uses published ports instead. They are assumed to have the same
 *   offset as this node's port (`toBrowserUrl` in the web UI).
 */
import type { IncomingMessage } from 'node:http';
import type { Member } from '../core/member-list.ts';
import { isLoopback } from '../http/loopback.ts';
import { parseOrigin, parsePort } from '../http/node-address.ts';
import type { NodePort } from './ports.ts';

/** How long the list of read replicas from the master is cached, in ms. */
const READERS_CACHE_MS = 5000;

type Request = Pick<IncomingMessage, 'headers' | 'socket'>;
type Port = Pick<NodePort, 'core' | 'lastMasterUrl' | 'now' | 'readers'>;

export class CorsOrigins {
  readonly #port: Port;
  readonly #masterUrl: string | null;
  #readers: readonly Member[] = [];
  #fetchedAt = Number.NEGATIVE_INFINITY;

  /**
   * @param masterUrl the URL at which browsers reach the web UI of a fixed master, if configured
   */
  constructor(port: Port, masterUrl: string | null = null) {
    this.#port = port;
    this.#masterUrl = masterUrl;
  }

  /** Whether the request's `Origin` is the web UI of another node of this cluster. */
  isAllowed(request: Request): boolean {
    const { origin = '', host = '' } = request.headers;
    const name = parseHostname(host);
    // A web UI that was opened at localhost may call a node that is listed at 127.0.0.1.
    const uiOrigin = isLoopback(name) ? withLoopbackName(name, origin) : origin;
    return this.originsFor(request).includes(uiOrigin.toLowerCase());
  }

  /**
   * The origins at which the requesting browser reaches the other nodes. May include this node's
   * origin.
   */
  originsFor({ headers, socket }: Request): string[] {
    const host = (headers.host ?? '').toLowerCase();
    const scheme = 'encrypted' in socket ? 'https' : 'http';
    const nodes = parseOrigins(this.#urls());
    const listed = [...nodes, ...parseOrigins([this.#masterUrl ?? ''])];
    const name = parseHostname(host);
    if (!isLoopback(name)) return listed.filter((origin) => !isLoopback(parseHostname(origin)));
    const portOffset = parsePort(`${scheme}://${host}`) - (socket.localPort ?? Number.NaN);
    const published = nodes.map(
      (origin) => `${scheme}://${name}:${parsePort(origin) + portOffset}`,
    );
    const aliases = listed.map((origin) => withLoopbackName(name, origin));
    return [...new Set([...listed, ...aliases, ...parseOrigins(published)])];
  }

  /** The URLs of all nodes that this node knows. May include its own. */
  #urls(): string[] {
    const { core, lastMasterUrl } = this.#port;
    const { members } = core;
    const listed = [...(members ?? core.fixedMembers), ...this.#cachedReaders()];
    // An elected master is already in the member list.
    const master = members === null ? lastMasterUrl : null;
    return [...listed.map(({ url }) => url), master].filter((url) => typeof url === 'string');
  }

  /**
   * Only the master knows the read replicas. Other nodes refresh the list in the background, so no
   * request waits for it.
   */
  #cachedReaders(): readonly Member[] {
    const port = this.#port;
    const now = port.now();
    const { activeMaster } = port.core;
    if (activeMaster !== null) return activeMaster.readers(now);
    if (now - this.#fetchedAt >= READERS_CACHE_MS) {
      this.#fetchedAt = now;
      port.readers().then((readers) => {
        this.#readers = readers;
      });
    }
    return this.#readers;
  }
}

/** The origins of these URLs, skipping invalid ones. */
function parseOrigins(urls: readonly string[]): string[] {
  return urls.flatMap((url) => parseOrigin(url) ?? []);
}

/** Replaces the host of a loopback origin with `name`. Returns any other origin unchanged. */
function withLoopbackName(name: string, origin: string): string {
  const hostname = parseHostname(origin);
  return isLoopback(hostname) ? origin.replace(hostname, name) : origin;
}

/** The host name or IP address in an origin or a `Host` header. */
function parseHostname(text: string): string {
  return text.replace(/^https?:\/\/|:\d+$/g, '');
}
