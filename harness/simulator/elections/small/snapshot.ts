/**
 * Snapshots, fingerprints and restores an object graph. The code is generic and names no class or
 * field, so it cannot miss any state of a node. State captured in closures is invisible to it;
 * `fingerprints.slow.ts` detects that by comparing the successors of states with equal
 * fingerprints.
 *
 * Timestamps are numbers near `NOW`, which is what every clock reads whenever an event occurs. A
 * state therefore has the same fingerprint whenever it is reached, and time advances by shifting
 * all timestamps back.
 */
import { createHash } from 'node:crypto';

/** The reading of every clock, in ms. */
export const NOW = 2 ** 40;
/** A number within this distance of `NOW` is treated as a timestamp. */
const TIMES_MS = 2 ** 30;

/** An object and its contents: its field names or map keys, and all values. */
interface Cell {
  readonly target: object;
  readonly names: readonly unknown[];
  readonly values: readonly unknown[];
}

export interface Snapshot {
  /** A hash that is equal for equal states and, barring collisions, differs otherwise. */
  readonly fingerprint: string;
  readonly cells: readonly Cell[];
}

/** Snapshots everything reachable from `root`. */
export function takeSnapshot(root: object): Snapshot {
  const ids = new Map([[root, 0]]);
  const cells: Cell[] = [];
  const tokenize = (value: unknown) => {
    if (typeof value === 'string') return JSON.stringify(value);
    if (!isObject(value)) return String(value);
    const id = ids.get(value) ?? ids.size;
    ids.set(value, id);
    return `#${id}`;
  };
  const hash = createHash('sha1');
  // The iteration also visits the objects that are added during it.
  for (const target of ids.keys()) {
    const cell = captureCell(target);
    cells.push(cell);
    const { names, values } = cell;
    hash.update(`${target.constructor.name} ${names.map(tokenize)}: ${values.map(tokenize)}\n`);
  }
  return { fingerprint: hash.digest('base64'), cells };
}

/** Restores the snapshot in place, and shifts all timestamps back by `passedMs`. */
export function restore({ cells }: Snapshot, passedMs = 0): void {
  const moved = (value: unknown) => (isTime(value) ? value - passedMs : value);
  for (const { target, names, values } of cells) {
    restoreCell(target, names, passedMs === 0 ? values : values.map(moved));
  }
}

function isObject(value: unknown): value is object {
  return (typeof value === 'object' && value !== null) || typeof value === 'function';
}

function isTime(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value - NOW) < TIMES_MS;
}

function captureCell(target: object): Cell {
  if (target instanceof Map) {
    return { target, names: [...target.keys()], values: [...target.values()] };
  }
  if (Array.isArray(target) || target instanceof Set || ArrayBuffer.isView(target)) {
    return { target, names: [], values: [...(target as Iterable<unknown>)] };
  }
  return { target, names: Object.keys(target), values: Object.values(target) };
}

function restoreCell(target: object, names: readonly unknown[], values: readonly unknown[]): void {
  if (ArrayBuffer.isView(target)) (target as Uint8Array).set(values as number[]);
  else if (Array.isArray(target)) target.splice(0, target.length, ...values);
  else if (target instanceof Set) {
    target.clear();
    for (const value of values) target.add(value);
  } else if (target instanceof Map) {
    target.clear();
    for (const [i, name] of names.entries()) target.set(name, values[i]);
  } else {
    const fields = target as Record<string, unknown>;
    for (const name of Object.keys(fields)) if (!names.includes(name)) delete fields[name];
    for (const [i, name] of names.entries()) fields[name as string] = values[i];
  }
}
