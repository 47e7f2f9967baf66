/**
 * All fuzz properties, ordered by layer: parsers, environment, requests, raw bytes, frames, peers.
 */

import { byteProperties } from './bytes.ts';
import { environmentProperties } from './environment.ts';
import { frameProperties } from './frames.ts';
import { namedTokenProperties } from './named-tokens.ts';
import { parserProperties } from './parsers.ts';
import { peerProperties } from './peers.ts';
import type { Property } from './property.ts';
import { readLineProperties } from './read-lines.ts';
import { requestProperties } from './requests.ts';
import { tagProperties } from './tags.ts';

export const PROPERTIES: readonly Property[] = [
  ...parserProperties,
  ...tagProperties,
  ...namedTokenProperties,
  ...environmentProperties,
  ...requestProperties,
  ...readLineProperties,
  ...byteProperties,
  ...frameProperties,
  ...peerProperties,
];

const SHARES_TOTAL = PROPERTIES.reduce((sum, { share }) => sum + share, 0);

/** The number of cases that a property gets out of a total of `runs`. */
export function casesOf({ share }: Property, runs: number): number {
  return Math.max(1, Math.round((share / SHARES_TOTAL) * runs));
}
