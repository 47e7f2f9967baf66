/** What a row of the `features` scenario implements: one feature, through one interface. */
import { randomUUID } from 'node:crypto';
import type { Deployment } from './deployments.ts';

/** The callers of the concurrent columns, and the concurrency of each worker. */
export const CALLERS_MAX = 64;
export const MESSAGE_BYTES = 100;

/** The features that have several rows. Rows with the same name are interleaved. */
export const NAMES = {
  append: 'append',
  read: 'read',
  localRead: 'read, local',
  tail: 'tail',
  job: 'job',
  decide: 'decide',
} as const;

export type ReadConcern = 'linearizable' | 'local';

/** A short closed loop. It ends after `ms` or `callsMax` calls, whichever is first. */
export interface Slice {
  readonly callers: number;
  /** Limits the unmeasured calls after each caller's first. */
  readonly leadInMs: number;
  readonly ms: number;
  readonly callsMax: number;
}

export interface SliceResult {
  /** All calls, including the unmeasured ones. */
  readonly calls: number;
  readonly meanMs: number;
}

/** The clients and workers of one row on one deployment. A wrong or lost result makes a method reject. */
export interface Session {
  runSlice(slice: Slice): Promise<SliceResult>;
  /** Stops what the session has started. `calls` is the sum of all its slices. */
  close?(calls: number): Promise<void>;
}

export interface Feature {
  readonly name: string;
  /** The interface, or the compared system. */
  readonly through: string;
  /** Whether this cell is measured; by default all are. */
  hasCell?(deployment: Deployment, callers: number): boolean;
  open(deployment: Deployment): Promise<Session>;
}

/** A tag that no other session uses. It is also valid as the name of a consumer. */
export function createTag(): string {
  return `bench-${randomUUID()}`;
}

/** A unique message of `MESSAGE_BYTES`. */
export function createMessage(): string {
  return randomUUID().padEnd(MESSAGE_BYTES, 'x');
}
