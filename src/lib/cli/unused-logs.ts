/** Finds logs on disk that `replicated-log demo` does not serve, because its `DATA_DIR` selects others. */
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { FIXED_MASTER } from '../launcher/topology.ts';
import { EnvParser } from '../server/runtime/config/env-parser.ts';
import { readDataDirectory } from '../server/runtime/config/paths.ts';
import { hasSegment, listPaths } from '../server/storage/directory.ts';

/** The `DATA_DIR` that the help and the manual suggest. */
const USUAL_DATA_DIR = 'data';
/** The demo keeps no record of an earlier `DATA_DIR`, so it looks into this many entries of the current directory. */
const ENTRIES_MAX = 1000;
/** The first member of `make up FAILOVER=1`. */
const FIRST_MEMBER = 'a';

/** One warning for each such log, with the command that serves it. */
export function listUnusedLogs(environment: NodeJS.ProcessEnv): string[] {
  const { dataDir } = readDataDirectory(new EnvParser(environment));
  // macOS asks for a permission before a program may look into Documents and other folders there.
  const nearby = process.cwd() === homedir() ? [] : listPaths(process.cwd()).slice(0, ENTRIES_MAX);
  const parents = [resolve(USUAL_DATA_DIR), ...nearby, ...(dataDir === null ? [] : [dataDir])];
  const candidates = new Set([
    // `restore` writes the directory of one node, but the demo's nodes have subdirectories.
    ...(dataDir === null ? [] : [dataDir]),
    ...parents.flatMap((parent) => [join(parent, FIXED_MASTER), join(parent, FIRST_MEMBER)]),
  ]);
  if (dataDir !== null) candidates.delete(join(dataDir, FIXED_MASTER));
  return [...candidates]
    .filter(hasSegment)
    .map((path) => `the demo does not use the log in ${path}; to serve it: ${formatStart(path)}`);
}

function formatStart(path: string): string {
  const parent = quote(dirname(path));
  if (basename(path) === FIXED_MASTER) return `DATA_DIR=${parent} replicated-log demo`;
  if (basename(path) === FIRST_MEMBER) return `make up WHERE=local FAILOVER=1 DATA_DIR=${parent}`;
  return `DATA_DIR=${quote(path)} replicated-log master`;
}

function quote(path: string): string {
  return /^[\w./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}
