/** The production page's single node on a simulated calendar, with its daily backup and its restore. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { findBlock, Machine } from '../../../harness/manual/production-machine.ts';
import { type Entry, ReplicatedLogClient } from '../../../src/client.ts';
import { Calendar } from './calendar.ts';

export const BACKUP_DIR = '/mnt/backup/replicated-log';
/** Has the copy of the backup that is restored. */
const KEPT_DIR = '/mnt/backup/kept';

const parent = fs.mkdtempSync(join(tmpdir(), 'two-months-'));
process.once('exit', () => fs.rmSync(parent, { recursive: true, maxRetries: 5 }));

export class Site {
  readonly machine: Machine;
  readonly calendar: Calendar;
  readonly #t: TestContext;
  readonly #script: string;
  #log: ReplicatedLogClient;

  /**
   * @param script the daily backup
   * @param settings further lines of the env file
   */
  static async start(t: TestContext, script: string, settings = ''): Promise<Site> {
    const [machine] = await Machine.create(t, parent);
    machine.set(settings);
    const site = new Site(t, machine, script);
    await site.run(findBlock('mkdir'));
    await site.#startNode();
    return site;
  }

  private constructor(t: TestContext, machine: Machine, script: string) {
    this.#t = t;
    this.#script = script;
    this.machine = machine;
    this.calendar = new Calendar(machine.root);
    this.calendar.installDate(join(dirname(machine.root), 'bin'));
    machine.serviceEnv = this.calendar.env;
    this.#log = this.#connect();
  }

  /** The operator's client, which is new after a restore. */
  get log(): ReplicatedLogClient {
    return this.#log;
  }

  /** The variables of an application's process. */
  get appEnv(): NodeJS.ProcessEnv {
    const { REPLICATED_LOG_NODES, APPEND_TOKEN } = this.machine.settings;
    return { ...this.calendar.env, REPLICATED_LOG_NODES, APPEND_TOKEN, NODE_V8_COVERAGE: '' };
  }

  #connect(): ReplicatedLogClient {
    const token = this.machine.settings.API_TOKEN as string;
    return new ReplicatedLogClient({ nodes: [this.machine.url], token, signal: this.#t.signal });
  }

  async #startNode(): Promise<void> {
    this.machine.start();
    await this.machine.waitForHealth();
  }

  /** Runs an operator's commands with the machine's settings, and returns their output. */
  run(commands: string): Promise<string> {
    const env = { ...this.machine.settings, ...this.calendar.env };
    return this.machine.run(commands, env).succeeded();
  }

  /** A step of a scenario. Each needs the one before, so a failure ends the scenario. */
  async step(name: string, action: () => Promise<void>): Promise<void> {
    let outcome: Promise<void> | undefined;
    await this.#t.test(name, () => {
      outcome = action();
      return outcome;
    });
    await outcome;
  }

  /** Runs `work` and then the backup on each day up to `lastDay`. */
  async liveUntil(lastDay: number, work: (day: number) => Promise<void>): Promise<void> {
    const { calendar } = this;
    while (calendar.day < lastDay) {
      calendar.advance();
      // This deletes nothing, but runs the master's timers. If an append came before them, the master would take
      // the jump for a hung fsync, and lose seconds in an election.
      await this.#log.trim(1);
      await work(calendar.day);
      const { code, output, errors } = await this.machine.run(this.#script, calendar.env).ended;
      assert.deepEqual([code, output + errors], [0, ''], `the backup of day ${calendar.day}`);
    }
  }

  /** Keeps the present state of a backup for `restore`, with hard links as the manual allows. */
  async keepBackup(directory = BACKUP_DIR): Promise<void> {
    await this.run(`cp -al ${directory} ${KEPT_DIR}`);
  }

  /** The range of seqs in a backup. */
  async verify(directory = BACKUP_DIR): Promise<{ start: number; length: number }> {
    const { start, length } = JSON.parse(
      await this.run(`replicated-log verify --json ${directory}`),
    );
    return { start, length };
  }

  /** Steps 1 to 3 of a restore, for the kept backup. */
  async restore(): Promise<void> {
    await this.machine.stop();
    await this.run(findBlock('mktemp').replace(/^systemctl stop .*/, ''));
    const command = findBlock('replicated-log restore').replace(BACKUP_DIR, KEPT_DIR);
    assert.match(await this.run(command), /^restored /);
    await this.#startNode();
    this.#log = this.#connect();
  }

  async readRange(): Promise<{ start: number; length: number }> {
    const { start, length } = await this.#log.read({ last: 0, readConcern: 'linearizable' });
    return { start, length };
  }

  async readLog(tags?: string[]): Promise<Entry[]> {
    const entries = [];
    const options = { ...(tags && { tags }), readConcern: 'linearizable' } as const;
    for await (const entry of this.log.readAll(options)) entries.push(entry);
    return entries;
  }
}
