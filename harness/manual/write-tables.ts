/** `npm run tables`: regenerates the documentation tables that are derived from the sources. */
import { writeFileSync } from 'node:fs';
import { PAGES_WITH_TABLES, pageWithTables } from './tables.ts';

for (const page of PAGES_WITH_TABLES) {
  writeFileSync(new URL(`../../${page}`, import.meta.url), pageWithTables(page).should);
}
