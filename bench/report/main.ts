/**
 * `make bench-report`: prints all tables of the given result files (default: the newest) and draws
 * their chart to `docs/benchmark.svg`. `docs/benchmark.md` has a selection of these figures.
 */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { newestResults, readResults } from '../results.ts';
import { chart } from './chart.ts';
import { markdownReport } from './markdown.ts';

const [first = newestResults(), ...others] = process.argv.slice(2);
const all = [readResults(first), ...others.map(readResults)] as const;
writeFileSync(fileURLToPath(new URL('../../docs/benchmark.svg', import.meta.url)), chart(all));
process.stdout.write(markdownReport(all));
