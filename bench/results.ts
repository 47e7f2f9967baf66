/** Stores the results of a run as JSON: tables, series, and the machine they were measured on. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { basename, join } from 'node:path';
import { stop } from '../harness/support/settings.ts';
import type { Outcome } from './scenarios/scenario.ts';
import { settings } from './settings.ts';

const DIRECTORY = join(import.meta.dirname, 'results/');

interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGiB: number;
  readonly kernel: string;
  /** The runtime of the servers, with its version. */
  readonly runtime: string;
  readonly date: string;
}

export interface ScenarioResult {
  readonly name: string;
  readonly shows: string;
  /** The error message if the scenario failed; otherwise null. */
  readonly failure: string | null;
  readonly outcome: Outcome | null;
}

export interface Results {
  readonly machine: Machine;
  readonly isQuick: boolean;
  /** The peers' versions, by name. */
  readonly peers: Readonly<Record<string, string>>;
  /** The versions of the peers' client libraries. */
  readonly libraries?: Readonly<Record<string, string>>;
  readonly scenarios: readonly ScenarioResult[];
}

export function describeMachine(): Machine {
  return {
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cores: cpus().length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    runtime: runtimeName(),
    date: new Date().toISOString().slice(0, 10),
  };
}

/** Writes the results to a new file, and returns its path. */
export function saveResults(results: Results): string {
  mkdirSync(DIRECTORY, { recursive: true });
  const time = new Date().toISOString().replace(/[:.]/g, '-');
  const runtime = results.machine.runtime.toLowerCase().replace(/\s+/g, '-');
  const path = join(DIRECTORY, `${time}-${runtime}.json`);
  writeFileSync(path, `${JSON.stringify(results, null, 1)}\n`);
  return path;
}

/** The path of the newest results. Exits with an error if there are none. */
export function newestResults(directory = DIRECTORY): string {
  const name = existsSync(directory) ? readdirSync(directory).sort().at(-1) : undefined;
  return name === undefined
    ? stop('there are no results yet: run make bench')
    : join(directory, name);
}

/** Reads the results of a run. Exits with an error if the file does not exist. */
export function readResults(path: string): Results {
  if (!existsSync(path)) stop(`there is no ${path}; results are in bench/results/`);
  return JSON.parse(readFileSync(path, 'utf8')) as Results;
}

/** `Node 26.15.1`, or the command and version of another runtime. */
function runtimeName(): string {
  const [command, ...args] = settings.runtime as [string, ...string[]];
  const text = execFileSync(command, [...args, '--version'], { encoding: 'utf8' }).trim();
  return text.startsWith('v') ? `Node ${text.slice(1)}` : `${basename(command)} ${text}`;
}
