/**
 * Disables V8's pretenuring, so that request objects stay in the young generation. Once enough
 * objects from an allocation site have been long-lived, as connection objects are, V8 allocates new
 * ones directly in the old generation. There they keep the garbage of finished requests alive until
 * the next full GC, and pauses grow tenfold in some runs but not in others.
 */
import { setFlagsFromString } from 'node:v8';

export function disablePretenuring(): void {
  if (process.versions.bun === undefined) setFlagsFromString('--no-allocation-site-pretenuring');
}
