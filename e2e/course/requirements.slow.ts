/** The course's requirements, on processes of the product and of `examples/minimal/`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeRequirements } from '../../harness/course/requirements.ts';
import { MINIMAL, PRODUCT } from './implementations.ts';

for (const implementation of [MINIMAL, PRODUCT]) {
  describeRequirements(implementation);

  describe(`the master of ${implementation.name}`, () => {
    for (const [name, value] of Object.entries({ SECONDARIES: 'ftp://127.0.0.1:1', PORT: 'x' })) {
      it(`exits with 78 and names the setting for ${name}=${value}`, async (t) => {
        const master = implementation.spawn('master', { PORT: 0, [name]: value });
        t.after(() => master.kill());
        assert.equal(await master.exited(), 78);
        assert.match(master.stderr, new RegExp(name));
      });
    }
  });
}
