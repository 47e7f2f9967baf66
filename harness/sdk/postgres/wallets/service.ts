/** Runs copies of the installed wallet service, as a supervisor and a load balancer do. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { NPM_ENV } from '../../../deploy/shop.ts';
import { SERVICE_MS_MAX } from '../../../manual/production-machine.ts';
import { CommandRun } from '../../../support/command.ts';
import { DEADLINE_MS, explainWith, waitFor } from '../../../support/wait.ts';

export interface Copy {
  readonly url: string;
  readonly run: CommandRun;
}

export interface Command {
  readonly wallet: string;
  readonly operation: 'top-ups' | 'transfers' | 'payouts' | 'bonuses';
  readonly cents: number;
  readonly to?: string;
  readonly account?: string;
}

export async function call({ url }: Copy, path: string, init?: RequestInit) {
  const response = await fetch(url + path, init);
  return { status: response.status, text: await response.text() };
}

export function post(copy: Copy, { wallet, operation, ...body }: Command, key: string) {
  const init = { method: 'POST', headers: { 'idempotency-key': key }, body: JSON.stringify(body) };
  return call(copy, `/wallets/${wallet}/${operation}`, init);
}

/** The gauge's value, as text. */
export async function scrapeLag(copy: Copy, name: string): Promise<string | undefined> {
  const series = `replicated_log_read_model_lag_seconds{read_model="${name}"} `;
  const lines = (await call(copy, '/metrics')).text.split('\n');
  return lines.find((line) => line.startsWith(series))?.slice(series.length);
}

export class Service {
  /** The copies that get requests, oldest first. */
  readonly copies: Copy[] = [];
  readonly runs: CommandRun[] = [];
  readonly #spawn: () => CommandRun;

  constructor(t: TestContext, directory: string, env: NodeJS.ProcessEnv = {}) {
    // Without npm in between, SIGKILL reaches the service.
    const { scripts } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    const line = ['sh', '-c', `cd "$0" && exec ${scripts.wallets}`, directory];
    this.#spawn = () => new CommandRun(t, line, { ...NPM_ENV, ...env, PORT: '0' }, SERVICE_MS_MAX);
  }

  async start(): Promise<Copy> {
    const run = this.#spawn();
    this.runs.push(run);
    const findUrl = () => /^listening on (.+)\n/.exec(run.output)?.[1];
    const url = await waitFor('the service', findUrl, 3 * DEADLINE_MS).catch(
      explainWith(async () => run.errors),
    );
    const copy = { url, run };
    this.copies.push(copy);
    return copy;
  }

  async stopOldest(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const { run } = this.copies.shift() ?? assert.fail('no copy runs');
    assert(run.child.kill(signal), run.errors);
    await (signal === 'SIGTERM' ? run.succeeded() : run.ended);
  }

  /** Replaces the oldest copy with one of the current sources. */
  async replaceOldest(): Promise<Copy> {
    const copy = await this.start();
    await this.stopOldest();
    return copy;
  }

  async deploy(): Promise<void> {
    await Promise.all(this.copies.map(() => this.replaceOldest()));
  }
}
