/** `npm run fixtures`: lets each commit in `FIXTURES` write its missing fixtures. It needs the git history. */
import { existsSync } from 'node:fs';
import { it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { writeBackup, writeRestore } from './backups.ts';
import { Build } from './build.ts';
import { writeCommands } from './commands.ts';
import { writeFixedCluster } from './fixed-cluster.ts';
import { FIXTURES, locateFixture, type Scenario, saveFixture } from './fixtures.ts';
import { writeDeliveredKey, writeMembers } from './members.ts';
import { writeNamedEntries } from './named-tokens.ts';
import { writeOutbox } from './outbox.ts';
import { writeRareFiles } from './rare-files.ts';
import { writeLostStatement, writeReadModel } from './read-model.ts';
import { writeReplacedBackup } from './replaced-backup.ts';

/** Each writes its files into `root`, and returns what they must contain. */
const WRITERS: Record<Scenario, (build: Build, root: string) => Promise<unknown>> = {
  fixed: writeFixedCluster,
  elected: writeMembers,
  rare: writeRareFiles,
  keys: writeDeliveredKey,
  backup: writeBackup,
  restore: writeRestore,
  outbox: writeOutbox,
  commands: writeCommands,
  'read-model': writeReadModel,
  'lost-statement': writeLostStatement,
  'named-tokens': writeNamedEntries,
  'replaced-backup': writeReplacedBackup,
};

for (const scenario of Object.keys(FIXTURES) as Scenario[]) {
  for (const commit of FIXTURES[scenario]) {
    if (existsSync(locateFixture(scenario, commit))) continue;
    it(`${commit} writes the fixture '${scenario}'`, async (t) => {
      const root = newDirectory(t);
      const expected = await WRITERS[scenario](await Build.of(t, commit), root);
      saveFixture(scenario, commit, root, expected);
    });
  }
}
