/** The list that `make` prints without a target. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const readHelp = () => execFileSync('make', { encoding: 'utf8', env: { PATH: process.env.PATH } });
const listTargets = (help: string) => help.match(/(?<=^ {2}make )\S+/gm);

describe('make help', () => {
  it('lists every target that has a description', () => {
    const described = readFileSync('Makefile', 'utf8').match(/^[\w-]+(?=:.*## )/gm);
    assert.deepEqual(listTargets(readHelp()), described);
  });
});
