/** What a master does at its start is in `recovery/recovery.ts`. */
export type { Candidate } from './recovery/recovery.ts';
