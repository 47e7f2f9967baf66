#!/usr/bin/env node
/** Entry point of the `replicated-log` command. */
import { requireNode } from './lib/server/runtime/process/node-version.js';

requireNode();
// Imported after the version check, because an older Node cannot parse it. Node 12 cannot parse a
// top-level `await` either.
import('./lib/cli/main.ts').then(({ run }) => run(process.argv.slice(2)));
