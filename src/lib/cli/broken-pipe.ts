/** Ends a command whose output has no reader any more. */
import { watchPipeReader } from '../platform/broken-pipe.ts';
import { EXIT } from './errors.ts';

export function exitOnBrokenPipe(): void {
  watchPipeReader(() => process.exit(EXIT.brokenPipe));
}
