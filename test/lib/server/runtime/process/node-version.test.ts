import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isAtLeast } from '../../../../../src/lib/server/runtime/process/node-version.js';

describe('Node version check', () => {
  const cases: [version: string, needed: string, isEnough: boolean][] = [
    ['26.0.0', '26', true],
    ['24.16.0', '26', false],
    ['20.19.0', '20.19', true],
    ['20.20.2', '20.19', true],
    ['20.9.0', '20.19', false],
    ['18.20.8', '20.19', false],
    ['22.0.0', '20.19', true],
    ['100.0.0', '20.19', true],
    ['20.19.3', '20.19.4', false],
    ['24.1.0', '24', true],
  ];
  for (const [version, needed, isEnough] of cases) {
    it(`${version} is ${isEnough ? '' : 'not '}accepted when ${needed} is required`, () => {
      assert.equal(isAtLeast(version, needed), isEnough);
    });
  }
});
