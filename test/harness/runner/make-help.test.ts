/** The list that `make` prints without a target. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';

const readHelp = () => execFileSync('make', { encoding: 'utf8', env: { PATH: process.env.PATH } });
const listTargets = (help = '') => help.match(/(?<=^ {2}make )\S+/gm);

describe('make help', () => {
  it('starts with a group of up, down, acceptance and test', () => {
    const [firstGroup] = readHelp().split('\n\n');
    assert.deepEqual(listTargets(firstGroup), ['up', 'down', 'acceptance', 'test']);
  });

  it("lists the public targets before the contributors' targets", () => {
    const [forUsers] = readHelp().split('\nFor contributors');
    const expected =
      'up down acceptance test ps logs stop start clean package image swarm swarm-down';
    assert.deepEqual(listTargets(forUsers), expected.split(' '));
  });

  it('lists every target that has a description', () => {
    const described = readFileSync('Makefile', 'utf8').match(/^[\w-]+(?=:.*## )/gm);
    assert.deepEqual(listTargets(readHelp()), described);
  });
});
