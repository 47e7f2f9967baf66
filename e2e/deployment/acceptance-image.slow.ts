/** `make acceptance` removes its images, so it must not build one under a name that a user has. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { commandOf } from '../../harness/support/runtime.ts';

/** Keeps the Compose file of a build, which then fails. */
const DOCKER = `#!/bin/sh
case "$*" in *--build*) ;; *) exit 0 ;; esac
file=docker-compose.yml
while [ $# -gt 0 ]; do [ "$1" != -f ] || file=$2; shift; done
cp "$file" "$(dirname "$0")/built.yml"
exit 1
`;

it('the self-check in Docker builds only images that Compose names after its project', async (t) => {
  const folder = newDirectory(t);
  writeFileSync(join(folder, 'docker'), DOCKER, { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env.PATH}`, WHERE: 'docker' };
  await new CommandRun(t, commandOf('e2e/course/acceptance.ts'), env).ended;
  const { services } = parse(readFileSync(join(folder, 'built.yml'), 'utf8'), { merge: true });
  assert.equal(services.master.build, '.');
  assert.deepEqual(
    Object.keys(services).filter((name) => 'image' in services[name]),
    [],
  );
});
