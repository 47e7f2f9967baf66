/** A node of `startLog` as a child process. It does not keep the test's process alive. */
import { existsSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type LogLine, ServerProcess } from '../server-process.ts';
import type { Environment } from '../topology.ts';
import { DEADLINE_MS, withTimeout } from '../wait.ts';
import { REAL_CLOCK } from './real-clock.ts';

/** How many of the latest log lines are kept. */
const LOG_LINES_MAX = 200;
/** How many of the latest errors in the log explain an exit. */
const REASON_LINES_MAX = 5;
/** The URLs in a `listening` event at which `http://127.0.0.1` reaches the node. */
const REACHABLE_URL = /^http:\/\/(127\.0\.0\.1|0\.0\.0\.0|\[::\]):/;

const BUNDLED =
  "the server's files are missing; if you bundle this code, mark replicated-log as external";

export class TestProcess extends ServerProcess {
  readonly #listeningLine: Promise<LogLine | null>;

  /** @param temporaryDirectory is removed by the node if this process dies */
  constructor(settings: Environment, temporaryDirectory: string | null) {
    // The runtime itself may need these two to start.
    const { LD_LIBRARY_PATH, DYLD_LIBRARY_PATH } = process.env;
    const main = findMain();
    // Without the cache, the sources of a clone take three times as long to load.
    const NODE_COMPILE_CACHE = main.endsWith('.ts') ? process.env.NODE_COMPILE_CACHE : undefined;
    const inherited = { LD_LIBRARY_PATH, DYLD_LIBRARY_PATH, NODE_COMPILE_CACHE };
    super({
      command: [process.execPath, main, temporaryDirectory ?? ''],
      // Node passes NODE_V8_COVERAGE on unless it is set.
      environment: { ...inherited, NODE_V8_COVERAGE: '', ...settings },
      // Bun would load the project's `.env` and `bunfig.toml` from the working directory.
      cwd: dirname(main),
      isSupervised: true,
      logLinesMax: LOG_LINES_MAX,
    });
    this.unref();
    this.#listeningLine = new Promise((resolve) => {
      this.lines.on('line', () => {
        const line = this.log.at(-1);
        if (line?.event === 'listening') resolve(line);
      });
      this.exited().then(() => resolve(null));
    });
  }

  /** The latest log lines, then stderr. */
  get output(): string {
    return this.log.map((line) => `${JSON.stringify(line)}\n`).join('') + this.stderr;
  }

  /** Why the process has exited, in its own words. */
  get exitReason(): string {
    const errors = this.log.filter(({ level }) => level === 'error').slice(-REASON_LINES_MAX);
    const lines = [this.stderr.trim(), ...errors.map((line) => JSON.stringify(line))];
    return [`exited with ${this.exitStatus}`, lines.join('\n').trim()].filter(Boolean).join(': ');
  }

  /** Does not poll, which would delay the start. */
  override async listening(): Promise<this> {
    const line = await withTimeout(this.#listeningLine, DEADLINE_MS, REAL_CLOCK);
    if (line === undefined) throw new Error(`it did not listen within ${DEADLINE_MS} ms`);
    if (line === null) throw new Error(existsSync(findMain()) ? `it ${this.exitReason}` : BUNDLED);
    if (!REACHABLE_URL.test(String(line.url))) {
      const rule =
        'a test server needs plain http on 127.0.0.1: remove HOST and TLS_CERT_FILE from env';
      throw new Error(`it listens at ${line.url}, but ${rule}`);
    }
    this.port = line.port as number;
    return this;
  }
}

/** The path of the nodes' entry point. */
function findMain(): string {
  // A CommonJS bundle has no URL.
  if (!import.meta.url) throw new Error(BUNDLED);
  const thisFile = fileURLToPath(import.meta.url);
  return join(dirname(thisFile), `node-main${extname(thisFile)}`);
}
