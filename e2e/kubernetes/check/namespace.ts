/**
 * A temporary namespace, with a copy of the manifests. Commands run in a shell whose `kubectl` always
 * names the context and the namespace, so that none can reach the current ones.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Resource } from '../../../harness/deploy/kustomization.ts';
import { ROOT } from '../../../harness/manual/pages.ts';

/** The limit for a command, such as a whole rollout, and for a wait. */
const WAIT_MS_MAX = 600_000;
const POLL_MS = 1000;
const KUBECTL = `kubectl() { command kubectl --context "$CHECK_CONTEXT" --namespace "$CHECK_NAMESPACE" "$@"; }`;

export class Namespace {
  readonly name = `replicated-log-check-${randomBytes(4).toString('hex')}`;
  readonly #context: string;
  readonly #directory = fs.mkdtempSync(join(tmpdir(), 'kubernetes-check-'));
  readonly #stop = new AbortController();
  #exists = false;

  constructor(context: string) {
    this.#context = context;
    // The operator's own tokens stay out of the check.
    const filter = (path: string) => !path.endsWith('tokens.env');
    const folder = 'deploy/kubernetes';
    fs.cpSync(ROOT + folder, join(this.#directory, folder), { recursive: true, filter });
  }

  async create(): Promise<void> {
    await this.run(`kubectl create namespace ${this.name}`);
    this.#exists = true;
    await this.waitFor('a service account', () =>
      this.succeeds('kubectl get serviceaccount default'),
    );
  }

  /** Ends the running commands, and deletes the namespace with its volumes. */
  async delete(): Promise<void> {
    this.#stop.abort();
    if (this.#exists) await this.#spawn(`kubectl delete namespace ${this.name}`, '');
    fs.rmSync(this.#directory, { recursive: true, force: true });
  }

  /** Edits a copied manifest, as an operator would. */
  edit(file: string, text: string | RegExp, replacement: string): void {
    const path = join(this.#directory, 'deploy/kubernetes', file);
    const before = fs.readFileSync(path, 'utf8');
    assert.notEqual(before.replace(text, '\0'), before, `${file} lacks ${text}`);
    fs.writeFileSync(path, before.replace(text, replacement));
  }

  /** Resolves with the output of a script. Rejects if one of its commands fails. */
  async run(script: string, input = ''): Promise<string> {
    const { code, output, errors } = await this.try(script, input);
    assert.equal(code, 0, `${script}\n${output}${errors}`);
    return output;
  }

  async succeeds(script: string): Promise<boolean> {
    return (await this.try(script)).code === 0;
  }

  try(script: string, input = '') {
    this.#stop.signal.throwIfAborted();
    return this.#spawn(script, input, this.#stop.signal);
  }

  async #spawn(script: string, input: string, signal?: AbortSignal) {
    const env = { ...process.env, CHECK_CONTEXT: this.#context, CHECK_NAMESPACE: this.name };
    // In a process group of its own, so that its end also ends kubectl.
    const options = { cwd: this.#directory, env, detached: true };
    const child = spawn('sh', ['-ec', `${KUBECTL}\n${script}`], options);
    const kill = () => process.kill(-(child.pid as number), 'SIGKILL');
    const timer = setTimeout(kill, WAIT_MS_MAX);
    signal?.addEventListener('abort', kill);
    child.once('exit', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', kill);
    });
    child.stdin.on('error', () => {}).end(input);
    const [output, errors, [code]] = await Promise.all([
      child.stdout.setEncoding('utf8').toArray(),
      child.stderr.setEncoding('utf8').toArray(),
      once(child, 'close'),
    ]);
    return { code: code as number | null, output: output.join(''), errors: errors.join('') };
  }

  async get(resource: string): Promise<Resource> {
    return JSON.parse(await this.run(`kubectl get ${resource} -o json`));
  }

  async apply(...items: readonly Resource[]): Promise<void> {
    await this.run('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  }

  /** Polls slowly, because each probe starts kubectl. */
  async waitFor<Value>(
    what: string,
    probe: () => Promise<Value | false | undefined>,
  ): Promise<Value> {
    for (const deadline = Date.now() + WAIT_MS_MAX; Date.now() < deadline; await sleep(POLL_MS)) {
      const value = await probe();
      if (value) return value;
    }
    return assert.fail(`waited ${WAIT_MS_MAX} ms for ${what}`);
  }

  /** The state of the pods, for the report of a failure. */
  async describe(): Promise<string> {
    const { output } = await this.try(`kubectl get pods,jobs,pvc -o wide
      kubectl get events --field-selector type=Warning | tail -n 15
      for pod in $(kubectl get pods -o name); do echo "--- $pod"; kubectl logs --tail=25 "$pod" || true; done`);
    return output;
  }
}
