/**
 * Which web pages are of this cluster: those of its other nodes. When its own node is gone, a page goes on at another one,
 * so the nodes permit each other's pages. A browser may know the nodes by other names than they know each other:
 *
 * - At its URL, as the nodes know it; at one of this machine only if the request has come to such a name as well.
 * - If it has, and the nodes are in containers, their names mean nothing to the browser. Their ports are published then,
 *   moved as far as the port of this node is (`addressHere` in `../page/data/setup.js`).
 */
import type { IncomingMessage } from 'node:http';
import type { Member } from '../core/member-list.ts';
import { isLoopback } from '../http/loopback.ts';
import { originIn, portOf } from '../http/node-address.ts';
import type { NodePort } from './ports.ts';

/** How old may be what the master has told of the readers, in ms. */
const READERS_MS = 5000;

type Request = Pick<IncomingMessage, 'headers' | 'socket'>;
type Port = Pick<NodePort, 'core' | 'masterFrom' | 'now' | 'readers'>;

export class ClusterPages {
  readonly #port: Port;
  readonly #masterUrl: string | null;
  #readers: readonly Member[] = [];
  #askedAt = Number.NEGATIVE_INFINITY;

  /** @param masterUrl where browsers find the page of a fixed master, if somebody has said so */
  constructor(port: Port, masterUrl: string | null = null) {
    this.#port = port;
    this.#masterUrl = masterUrl;
  }

  /** Whether the page of another node has sent this, by its `Origin`. */
  hasSent(request: Request): boolean {
    const { origin = '', host = '' } = request.headers;
    const name = nameIn(host);
    // A page that was opened at localhost asks a node that is listed at 127.0.0.1.
    const page = isLoopback(name) ? calledAs(name, origin) : origin;
    return this.originsFor(request).includes(page.toLowerCase());
  }

  /** The origins at which the browser that has sent this reaches the other nodes; that of this node may be among them. */
  originsFor({ headers, socket }: Request): string[] {
    const host = (headers.host ?? '').toLowerCase();
    const scheme = 'encrypted' in socket ? 'https' : 'http';
    const nodes = originsIn(this.#urls());
    const listed = [...nodes, ...originsIn([this.#masterUrl ?? ''])];
    const name = nameIn(host);
    if (!isLoopback(name)) return listed.filter((origin) => !isLoopback(nameIn(origin)));
    const distance = portOf(`${scheme}://${host}`) - (socket.localPort ?? Number.NaN);
    const moved = nodes.map((origin) => `${scheme}://${name}:${portOf(origin) + distance}`);
    const called = listed.map((origin) => calledAs(name, origin));
    return [...new Set([...listed, ...called, ...originsIn(moved)])];
  }

  /** Where the nodes of the cluster are, as far as this one knows; itself may be among them. */
  #urls(): string[] {
    const { core, masterFrom } = this.#port;
    const { members } = core;
    const listed = [...(members ?? core.fixedMembers), ...this.#readersNow()];
    // Who is elected is on the list.
    const master = members === null ? masterFrom : null;
    return [...listed.map(({ url }) => url), master].filter((url) => typeof url === 'string');
  }

  /** The master alone knows them. No request waits for what it tells: that counts for the next ones. */
  #readersNow(): readonly Member[] {
    const port = this.#port;
    const now = port.now();
    const { activeMaster } = port.core;
    if (activeMaster !== null) return activeMaster.readers(now);
    if (now - this.#askedAt >= READERS_MS) {
      this.#askedAt = now;
      port.readers().then((readers) => {
        this.#readers = readers;
      });
    }
    return this.#readers;
  }
}

/** The origins of those URLs that have one. */
function originsIn(urls: readonly string[]): string[] {
  return urls.flatMap((url) => originIn(url) ?? []);
}

/** The origin with this name for this machine, if it is of this machine. */
function calledAs(name: string, origin: string): string {
  const own = nameIn(origin);
  return isLoopback(own) ? origin.replace(own, name) : origin;
}

/** The name or address in an origin or a `Host` header. */
function nameIn(text: string): string {
  return text.replace(/^https?:\/\/|:\d+$/g, '');
}
