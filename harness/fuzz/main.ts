/**
 * `make fuzz`: runs every property with its share of RUNS cases. The same SEED generates the same
 * cases.
 */
import { randomInt } from 'node:crypto';
import { integerIn, stop } from '../support/settings.ts';
import { casesOf, PROPERTIES } from './all.ts';

const runs = integerIn('RUNS', 100_000);
const seed = integerIn('SEED', randomInt(2 ** 31), 0);
const only = process.env.ONLY ?? '';
const chosen = PROPERTIES.filter(({ name }) => name.includes(only));
if (chosen.length === 0) {
  stop(
    `no property has '${only}' in its name; the properties are:\n${PROPERTIES.map(({ name }) => `  ${name}`).join('\n')}`,
  );
}

let cases = 0;
let failed = 0;
for (const property of chosen) {
  const count = casesOf(property, runs);
  const begin = performance.now();
  try {
    await property.run({ count, seed });
    const seconds = ((performance.now() - begin) / 1000).toFixed(1);
    console.log(`ok    ${property.name}: ${count} cases in ${seconds} s`);
  } catch (error) {
    failed += 1;
    console.log(`FAILED ${property.name}:`, error);
  }
  cases += count;
}
console.log(`${cases} cases, ${failed} properties failed (SEED=${seed})`);
if (failed > 0) {
  console.log(`replay: make fuzz SEED=${seed} RUNS=${runs}`);
}
process.exit(failed > 0 ? 1 : 0);
