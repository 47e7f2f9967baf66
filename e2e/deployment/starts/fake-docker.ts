/**
 * A stand-in for `docker`, with the commands that the cluster scripts use. It runs no nodes, but
 * tracks their logs: a restarted node has only the log of its volume, and receives the others' log
 * only when a script waits for that. The release check runs the same tests on a real engine.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { withEnvFile } from '../../../tools/cluster/env-file.mjs';

/** A node as `compose config` resolves it. */
interface Definition {
  volume: string;
  isOnDisk: boolean;
  image: string;
  /** The machine to which a swarm's node is pinned. */
  machine?: string | undefined;
  hash: string;
  /** Why the node exits with 78. */
  problem: string | false;
}

interface FakeNode extends Definition {
  log: string[];
  failures?: number;
}

export interface Engine {
  /** The containers or the services, by the name of the node. */
  nodes: Record<string, FakeNode>;
  /** The log in each volume; null if it has none. */
  volumes: Record<string, string[] | null>;
  images: string[];
  /** The nodes in the order of their starts. */
  restarts: string[];
  /** Whether restarted nodes never receive the log. */
  isStuck: boolean;
  /** The host names of the swarm. */
  machines: string[];
  /** The address on which Compose publishes ports. */
  hostAddress: string;
  /** The Compose project of the containers. */
  project?: string | undefined;
}

export interface Invocation {
  readonly cwd: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly input: string;
}

/** One call of `docker`. It changes the engine. */
export class FakeDockerCall {
  readonly output: string[] = [];
  readonly errors: string[] = [];
  readonly #engine: Engine;
  readonly #invocation: Invocation;
  readonly #args: string[];
  readonly #line: string;
  readonly #last: string;
  readonly #envFile: string;
  readonly #settings: NodeJS.ProcessEnv;
  readonly #isFailover: boolean;

  constructor(engine: Engine, invocation: Invocation) {
    const args = [...invocation.args];
    const [, envFile = '.env'] = args[1] === '--env-file' ? args.splice(1, 2) : [];
    this.#engine = engine;
    this.#invocation = invocation;
    this.#args = args;
    this.#line = args.join(' ');
    this.#last = args.at(-1) ?? '';
    this.#envFile = resolve(invocation.cwd, envFile);
    this.#settings = withEnvFile(this.#envFile, invocation.env);
    this.#isFailover = `${this.#line} ${this.#settings.COMPOSE_FILE}`.includes('failover.yml');
  }

  /** Returns the exit code, or null if the command never ends. */
  run(): number | null {
    const line = this.#line;
    if (/^compose (?!version)/.test(line) && readFileSync(this.#envFile).includes(0)) {
      this.errors.push(`failed to read ${this.#envFile}`);
      return 1;
    }
    // Like the real command, it does not return while the job waits.
    if (line.startsWith('service create') && this.#engine.isStuck) return null;
    const [, run] = this.#listCommands().find(([pattern]) => pattern.test(line)) ?? [];
    if (run === undefined) throw new Error(`the stand-in does not know this command: ${line}`);
    return run() === false ? 1 : 0;
  }

  /** The first pattern that matches selects the command. A result of false is exit code 1. */
  #listCommands(): [RegExp, () => unknown][] {
    const { nodes, volumes, images, machines, project, isStuck } = this.#engine;
    const last = this.#last;
    const ofKind = this.#isFailover ? ['a', 'b', 'c'] : ['master', 's1', 's2'];
    const named = ofKind.filter((id) => this.#args.includes(id));
    const selected = named.length > 0 ? named : ofKind;
    const container = nodes[named[0] ?? ''];
    const service = nodes[last.replace(`${this.#settings.STACK}_`, '')];
    /** Compose finds only the containers of the project that its settings name. */
    const isOwnProject = project === this.#settings.COMPOSE_PROJECT_NAME;
    const print = (text: string) => this.output.push(text);
    const printExit = (id: string) => print(`${nodes[id]?.problem ? 78 : 0} ${id} started ${id}`);
    return [
      [/^ps --all --filter/, () => print(`COMPOSE_PROJECT_NAME=${project}`)],
      [
        /^(info|compose version|compose (-f \S+ )?build|service rm|ps|stack ps|network ls)/,
        () => {},
      ],
      [/^version/, () => print('1.41')],
      [/^build/, () => images.push(...this.#listValues('--tag').slice(0, 1))],
      [/^image inspect/, () => print('id')],
      [/^inspect -f \{\{\.State\.ExitCode/, () => selected.map(printExit)],
      [/^inspect/, () => this.#inspect()],
      [/^logs/, () => this.errors.push(`configuration: ${nodes[last]?.problem}`)],
      [/^node ls/, () => print(machines.join('\n'))],
      [/^volume inspect/, () => last in volumes],
      [/^run /, () => this.#listVolumesWithLog()],
      [/^compose -f - config/, () => this.#printSetting()],
      [/^compose .*config --services/, () => print(ofKind.join('\n'))],
      [/^compose .*config --hash/, () => print(`${last} ${this.#define(last).hash}`)],
      [/^compose .*config/, () => this.#printConfig(selected)],
      [/^compose .*\bps .*streams$/, () => {}],
      [/^compose .*\bps /, () => print(selected.filter((id) => nodes[id]).join('\n'))],
      [
        /^compose .*exec .* -e const/,
        () => container?.isOnDisk === false && container.log.length > 0,
      ],
      [/^compose .*exec /, () => !isStuck && this.#replicate()],
      [/^compose .*--no-recreate/, () => {}],
      [/^compose .*up --no-start/, () => selected.map((id) => this.#create(id))],
      [/^compose .*up -d/, () => selected.map((id) => this.#startIfChanged(id, this.#define(id)))],
      [/^compose .*port /, () => !container?.problem && print('127.0.0.1:1')],
      [/^compose .*logs/, () => {}],
      [/^compose .*down/, () => this.#removeNodes(() => isOwnProject)],
      [/^stack rm/, () => this.#removeNodes(() => true)],
      [/^stack deploy/, () => this.#deploy()],
      [/^service ps --no-trunc/, () => this.#listTasks()],
      [/^service inspect/, () => !!service && print(service.isOnDisk ? 'DATA_DIR=/data' : '')],
      [/^service ps/, () => !!service && print(this.#isRunning(service) ? 'Running' : '')],
      [/^service logs/, () => print(last.endsWith('_ready') ? 's2 is Unhealthy' : '')],
      [/^service create/, () => this.#replicate()],
    ];
  }

  get #image(): string {
    return this.#settings.IMAGE ?? 'replicated-log';
  }

  /** The argument after each use of an option. */
  #listValues(option: string): string[] {
    return this.#args.filter((_, index) => this.#args[index - 1] === option);
  }

  #define(id: string): Definition {
    const settings = this.#settings;
    const image = this.#image;
    const port = settings[`${id.toUpperCase()}_PORT`];
    const volume = `${settings.STACK}_${this.#isFailover ? 'data-' : ''}${id}`;
    const { LOG_LEVEL, IGNORE_STORED_LOG, MAX_WAITING } = settings;
    const delay = settings[`${id.toUpperCase()}_FAULT_DELAY_MS`];
    const machine = settings[`${id.toUpperCase()}_MACHINE`];
    const isOnDisk = this.#isFailover || Boolean(settings.DATA_DIR);
    const hash = [isOnDisk, port, image, LOG_LEVEL, IGNORE_STORED_LOG, MAX_WAITING, delay].join();
    const hidesLog = !isOnDisk && this.#engine.volumes[volume] && IGNORE_STORED_LOG !== 'true';
    const isInvalid = MAX_WAITING === 'none';
    const problem = hidesLog ? '/data has a log' : isInvalid && 'MAX_WAITING must be an integer';
    return { volume, isOnDisk, image, machine, hash, problem };
  }

  #printConfig(selected: readonly string[]): boolean {
    if (this.#settings.S2_PORT === 'none') {
      this.errors.push('invalid port');
      return false;
    }
    const definitions = Object.fromEntries(selected.map((id) => [id, this.#define(id)]));
    const ports = `- mode: ingress\n  host_ip: ${this.#engine.hostAddress}`;
    this.output.push(this.#args.includes('streams') ? ports : JSON.stringify(definitions));
    return true;
  }

  /** A container that has never been started has no settings that a start could keep. */
  #create(id: string): void {
    this.#engine.nodes[id] ??= { ...this.#define(id), hash: '', log: [] };
  }

  #listVolumesWithLog(): void {
    const mounted = this.#listValues('--volume').map((mount) => mount.replace(/:.*/, ''));
    this.output.push(...mounted.filter((volume) => this.#engine.volumes[volume]));
  }

  #startIfChanged(id: string, definition: Definition): void {
    const { nodes, volumes, restarts } = this.#engine;
    if (nodes[id]?.hash === definition.hash) return;
    const { volume, isOnDisk } = definition;
    this.#engine.project = this.#settings.COMPOSE_PROJECT_NAME;
    const log = (isOnDisk && volumes[volume]) || [];
    volumes[volume] ??= isOnDisk ? log : null;
    nodes[id] = { ...definition, log };
    restarts.push(id);
  }

  /** Gives all nodes the longest log. */
  #replicate(): void {
    const all = Object.values(this.#engine.nodes);
    const [log = []] = all.map((node) => node.log).sort((a, b) => b.length - a.length);
    for (const node of all) {
      node.log = log;
      if (node.isOnDisk) this.#engine.volumes[node.volume] = log;
    }
  }

  #removeNodes(isRemoved: (id: string) => boolean): void {
    const { nodes } = this.#engine;
    for (const id of Object.keys(nodes).filter(isRemoved)) delete nodes[id];
  }

  #isRunning(node: FakeNode): boolean {
    return this.#engine.images.includes(node.image) && !node.problem;
  }

  #printSetting(): void {
    const [, variable = ''] = /\$\{(\w+)/.exec(this.#invocation.input) ?? [];
    this.output.push(`x${this.#settings[variable] ?? ''}`);
  }

  #inspect(): boolean {
    const node = this.#engine.nodes[this.#last];
    if (node === undefined) return false;
    const fields = {
      working_dir: this.#invocation.cwd,
      'project"': this.#settings.STACK,
      'config-hash': `${node.hash} id`,
    };
    const [, value] = Object.entries(fields).find(([field]) => this.#line.includes(field)) ?? [];
    this.output.push(value ?? this.#image);
    return true;
  }

  #deploy(): void {
    const definitions: Record<string, Definition> = JSON.parse(this.#invocation.input);
    if (this.#args.includes('--prune')) this.#removeNodes((id) => !definitions[id]);
    for (const [id, definition] of Object.entries(definitions))
      this.#startIfChanged(id, definition);
  }

  /** A node without its image fails once more at each call. */
  #listTasks(): void {
    for (const [id, node] of Object.entries(this.#engine.nodes)) {
      const service = `${this.#settings.STACK}_${id}`;
      if (this.#isRunning(node) || !this.#args.includes(service)) continue;
      node.failures = (node.failures ?? 0) + 1;
      for (let task = node.failures; task > 0; task -= 1)
        this.output.push(
          `Rejected 1 second ago|${id}-task-${task}-id ${service}.1 "No such image"`,
        );
    }
  }
}
