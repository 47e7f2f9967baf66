/**
 * `make bench-report`: prints all tables of the given result files (default: the newest) and draws
 * their chart to `docs/images/benchmark.svg`. If the first is a whole run, it also updates `RESULT_PAGES`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newestResults, readResults } from '../results.ts';
import { chart } from './chart.ts';
import { markdownReport } from './markdown.ts';
import { canFill, fillPage, RESULT_PAGES } from './pages.ts';

const [first = newestResults(), ...others] = process.argv.slice(2);
const all = [readResults(first), ...others.map(readResults)] as const;
writeFileSync(join(import.meta.dirname, '../../docs/images/benchmark.svg'), chart(all));
process.stdout.write(markdownReport(all));

const pages = RESULT_PAGES.map((page) => new URL(`../../${page}`, import.meta.url));
if (pages.every((page) => canFill(readFileSync(page, 'utf8'), all[0]))) {
  for (const page of pages) writeFileSync(page, fillPage(readFileSync(page, 'utf8'), all[0]));
} else {
  console.error(
    'the tables of the manual are unchanged: they need a whole run of make bench PEERS=1 that skips no peer',
  );
}
