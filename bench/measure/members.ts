/** Starts a disk-backed cluster with elections, whose members can be restarted. */
import { join } from 'node:path';
import { type Health, ReplicatedLogClient } from '../../src/client.ts';
import { freePort } from '../../test/support/nodes/port.ts';
import { type Environment, type ServerProcess, startScript, until } from './processes.ts';

export interface Member {
  readonly id: string;
  readonly url: string;
  /** The current process, or the last one. */
  process: ServerProcess;
}

export class Members {
  readonly list: readonly Member[];
  readonly #start: (id: string) => Promise<ServerProcess>;

  private constructor(list: readonly Member[], start: (id: string) => Promise<ServerProcess>) {
    this.list = list;
    this.#start = start;
  }

  /** Starts members a, b, c and so on, and waits until the cluster is healthy. */
  static async start(count: number, directory: string, env: Environment = {}): Promise<Members> {
    const ports = new Map<string, number>();
    for (const id of 'abcdefghi'.slice(0, count)) ports.set(id, await freePort());
    const urlOf = (id: string) => `http://127.0.0.1:${ports.get(id)}`;
    const ids = [...ports.keys()];
    const start = (id: string) =>
      startScript('src/master.ts', {
        NODE_ID: id,
        PORT: ports.get(id) as number,
        MEMBERS: ids.map((each) => `${each}=${urlOf(each)}`).join(','),
        DATA_DIR: join(directory, id),
        ...env,
      });
    const list = ids.map(async (id) => ({ id, url: urlOf(id), process: await start(id) }));
    const members = new Members(await Promise.all(list), start);
    await members.untilHealthy();
    return members;
  }

  get urls(): string[] {
    return this.list.map(({ url }) => url);
  }

  /** For `Target.pids`. */
  get pids(): Record<string, number> {
    return Object.fromEntries(this.list.map((member) => [member.id, member.process.pid]));
  }

  async restart(member: Member): Promise<void> {
    member.process = await this.#start(member.id);
  }

  /**
   * Waits until all members are Healthy, have all acknowledged entries (`complete`) and follow one
   * master. Returns that master.
   */
  untilHealthy(): Promise<Member> {
    return until('all members to be complete', async () => {
      const views = await Promise.all(this.urls.map(healthAt));
      const master = views.find((view) => view.role === 'master' && view.status === 'ok');
      const isHealthy = views.every(
        (view) => view.complete !== false && view.master?.id === master?.nodeId,
      );
      return isHealthy && (this.list.find(({ id }) => id === master?.nodeId) ?? false);
    });
  }
}

function healthAt(url: string): Promise<Health> {
  return new ReplicatedLogClient({ nodes: [url] }).health();
}
