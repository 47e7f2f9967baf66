/** Controls an application, a child process with its own clients and its own cache of entities. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { killOnExit } from '../measure/cleanup.ts';
import type { Calls } from './worker.ts';

export class Application {
  readonly #child = fork(new URL('worker.ts', import.meta.url));
  readonly #exited = once(this.#child, 'exit');
  readonly pid = this.#child.pid as number;

  constructor() {
    killOnExit(this.#child);
  }

  /** Calls must not overlap. Rejects if the process exits. */
  async call<Method extends keyof Calls>(
    method: Method,
    ...args: Parameters<Calls[Method]>
  ): Promise<Awaited<ReturnType<Calls[Method]>>> {
    this.#child.send({ method, args });
    const response = await Promise.race([
      once(this.#child, 'message'),
      this.#exited.then(() => null),
    ]);
    if (response === null) throw new Error(`the application has exited in ${method} of ${args[0]}`);
    return response[0].result;
  }

  async stop(): Promise<void> {
    this.#child.disconnect();
    await this.#exited;
  }
}
