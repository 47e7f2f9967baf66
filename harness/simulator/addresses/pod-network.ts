/**
 * The addresses of pods. Each start of a pod gets an IP address, often one that another pod had.
 * A pod's DNS cache returns the old address of a name for a while, separately for each pod.
 */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { Clock } from '../world/clock.ts';
import type { Pod } from './pod.ts';

export class PodNetwork {
  readonly clock = new Clock();
  readonly random: () => number;
  /** The running pods by IP address. */
  readonly #pods = new Map<string, Pod>();
  readonly #freeAddresses: string[] = [];
  #addressCount = 0;
  /** By `<client id> <name>`: the address that the client's cache returns. */
  readonly #cache = new Map<string, string>();
  /** By name: the address of its newest pod. */
  readonly #records = new Map<string, string>();
  readonly #ids: readonly string[];
  /** The situations that have occurred, including the nodes' log events. */
  readonly reached = new Set<string>();
  readonly trace: string[] = [];

  constructor(seed: number, ids: readonly string[]) {
    this.random = seededRandom(seed);
    this.#ids = ids;
  }

  get running(): Pod[] {
    return [...this.#pods.values()];
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.random() * items.length)] as Item;
  }

  log(text: string): void {
    this.trace.push(`${Math.round(this.clock.now)} ${text}`);
  }

  /** Gives the pod an address. With `mayReuse` that may be one of a pod that has ended. */
  attach(pod: Pod, mayReuse: boolean): string {
    const isReused = mayReuse && this.#freeAddresses.length > 0 && this.random() < 0.5;
    const index = Math.floor(this.random() * this.#freeAddresses.length);
    this.#addressCount += 1;
    const [ip = `10.0.0.${this.#addressCount}`] = this.#freeAddresses.splice(index, +isReused);
    this.#pods.set(ip, pod);
    return ip;
  }

  detach({ ip }: Pod): void {
    this.#pods.delete(ip);
    this.#freeAddresses.push(ip);
  }

  /** Points the name at the address. Each client sees that after its own delay of at most `delayMsMax`. */
  publish(name: string, ip: string, delayMsMax: number): void {
    this.#records.set(name, ip);
    for (const id of this.#ids) {
      const refresh = () => this.#cache.set(`${id} ${name}`, this.#records.get(name) as string);
      if (delayMsMax === 0) refresh();
      else this.clock.after(delayMsMax * (0.5 + this.random() / 2), refresh);
    }
  }

  /** The pod that a request from `client` to `url` reaches now. */
  route(client: Pod, url: string): Pod | undefined {
    const host = url.slice('http://'.length);
    return this.#pods.get(this.#cache.get(`${client.id} ${host}`) ?? host);
  }
}
