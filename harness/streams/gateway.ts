/** Starts `replicated-log streams` for a test. */
import type { TestContext } from 'node:test';
import { CommandRun } from '../support/command.ts';
import { programOf } from '../support/runtime.ts';
import { waitFor } from '../support/wait.ts';

export interface GatewayRun {
  readonly url: string;
  readonly run: CommandRun;
}

export function runStreams(
  t: TestContext,
  nodes: readonly { readonly url: string }[],
  args: readonly string[] = [],
  variables: NodeJS.ProcessEnv = {},
): CommandRun {
  const { command, env } = programOf('cli');
  const defaults = { '--nodes': nodes.map(({ url }) => url).join(), '--port': '0' };
  const omitted = Object.entries(defaults).filter(([flag]) => !args.includes(flag));
  const flags = [...omitted.flat(), ...args];
  // Stop it gracefully, or it would write no coverage data.
  t.after(() => run.child.kill('SIGTERM') && run.ended);
  const run = new CommandRun(t, [...command, 'streams', ...flags], { ...env, ...variables });
  return run;
}

export interface GatewayResponse {
  /** The status, followed by the problem type if there is one. */
  readonly summary: string;
  readonly text: string;
  readonly headers: Headers;
}

/** Returns a function that sends requests to a gateway, with `text/plain` as the default type. */
export function senderTo({ url }: Pick<GatewayRun, 'url'>) {
  return async (
    method: string,
    path: string,
    body: string | Buffer | null = null,
    extraHeaders = {},
  ): Promise<GatewayResponse> => {
    const headers = { 'content-type': 'text/plain', ...extraHeaders };
    const response = await fetch(url + path, { method, headers, body });
    const text = await response.text();
    const problem =
      response.status < 400 || text === '' ? '' : JSON.parse(text).type.replace('/problems/', ' ');
    return { summary: response.status + problem, text, headers: response.headers };
  };
}

/** Resolves when the gateway has logged this event. */
export async function untilLogged({ run }: Pick<GatewayRun, 'run'>, event: string): Promise<void> {
  await waitFor(`the event ${event}`, () => run.output.includes(`"event":"${event}"`));
}

/** Starts a gateway, and resolves when it has loaded the streams. */
export async function startGateway(...all: Parameters<typeof runStreams>): Promise<GatewayRun> {
  const run = runStreams(...all);
  await waitFor('the gateway to load the streams', () => run.output.includes('streams-loaded'));
  return { url: /"url":"([^"]+)"/.exec(run.output)?.[1] as string, run };
}

export async function stopGateway({ run }: Pick<GatewayRun, 'run'>): Promise<void> {
  run.child.kill('SIGTERM');
  await run.succeeded();
}

/** The lines that the gateway has logged for this event. */
export function listEvents({ run }: Pick<GatewayRun, 'run'>, event: string) {
  const lines = run.output.split('\n').slice(0, -1);
  return lines.map((line) => JSON.parse(line)).filter((line) => line.event === event);
}

export async function readReadiness({ url }: Pick<GatewayRun, 'url'>) {
  const response = await fetch(`${url}/readyz`);
  return (await response.json()) as { status: string; reason: string; streams: number };
}

/** The variables of a process whose wall clock is this many days ahead. */
export function daysLater(days: number): Record<string, string> {
  const preload = new URL('days-later.mjs', import.meta.url);
  return { NODE_OPTIONS: `--import ${preload}`, DAYS_LATER: `${days}` };
}
