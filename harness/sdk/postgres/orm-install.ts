/** Installs orm-app/ with the package, as a user would, and compiles it. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { runIn } from '../../deploy/shop.ts';
import { packedTarball } from '../../deploy/tarball.ts';
import { ROOT } from '../../manual/pages.ts';
import { newDirectory } from '../../support/directory.ts';

/** Prisma would check for updates, and download an engine that only its migrations need. */
const PRISMA_OFFLINE = 'CHECKPOINT_DISABLE=1 PRISMA_SCHEMA_ENGINE_BINARY=/usr/bin/false';

/** Prisma 8 has another package. Drizzle 1 is a prerelease, which drizzle-1/ pins. */
const NEWEST = [
  ...[
    '@electric-sql/pglite',
    '@prisma/orm-postgres',
    'drizzle-orm',
    'kysely',
    'pg',
    'postgres',
    'typeorm',
  ].map((name) => `${name}@latest`),
  ...['@prisma/adapter-pg', '@prisma/client', 'prisma'].map((name) => `${name}@7`),
];

/**
 * @param sources further files to compile, by path
 * @param releases those of the lock file, or the newest
 * @returns the project's folder
 */
export async function installOrmApp(
  t: TestContext,
  sources: Record<string, string> = {},
  releases: 'locked' | 'newest' = 'locked',
) {
  const project = newDirectory(t);
  cpSync(join(ROOT, 'harness/sdk/postgres/orm-app'), project, { recursive: true });
  for (const [path, text] of Object.entries(sources)) writeFileSync(join(project, path), text);
  await runIn(
    project,
    `npm ${releases === 'locked' ? 'ci' : `install ${NEWEST.join(' ')}`} --ignore-scripts
    npm install --no-save --ignore-scripts '${await packedTarball()}'
    ${PRISMA_OFFLINE} node_modules/.bin/prisma generate
    '${ROOT}node_modules/.bin/tsc'`,
  );
  return project;
}
