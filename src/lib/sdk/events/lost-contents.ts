/** Warns about objects in an event whose contents JSON omits, such as a Set, a Map or an Error. */

import { emitWarning } from '../client/stall-warning.ts';
import type { EventDefinition } from './definition.ts';
import { formatPath } from './invalid-event.ts';

/** The most warnings for one definition. The keys of a record can make any number of paths. */
const WARNINGS_MAX = 20;
/** Values that are nested deeper are not checked. */
const DEPTH_MAX = 32;
/** JSON keeps the contents of these kinds of objects. */
const KEPT_KINDS = ['Object', 'Number', 'String', 'Boolean'];
/** These lose their contents even if they have enumerable fields, such as the `code` of an error. */
const LOST_KINDS = ['Set', 'Map', 'Error'];

/** By definition, because a program may create an `EventLog` for each request. */
const warnedPlaces = new WeakMap<EventDefinition, Set<string>>();

/** Warns once for each type and path. All items of an array have the same path. */
export function warnOfLostContents(type: string, definition: EventDefinition, event: object): void {
  visit(event, [], (kind, path) => {
    const places = warnedPlaces.get(definition) ?? new Set();
    const place = `${formatPath(path)} of the event '${type}'`;
    if (places.has(place) || places.size >= WARNINGS_MAX) return;
    warnedPlaces.set(definition, places.add(place));
    emitWarning(
      `JSON omits the contents of the ${kind} in ${place}; convert it to an array, a plain object or a string`,
    );
  });
}

function visit(value: unknown, path: string[], report: (kind: string, path: string[]) => void) {
  if (typeof value !== 'object' || value === null || path.length > DEPTH_MAX) return;
  if ('toJSON' in value || ArrayBuffer.isView(value)) return;
  const isArray = Array.isArray(value);
  const kind = isArray ? null : findLostKind(value);
  if (kind !== null) return report(kind, path);
  for (const key of isArray ? value.keys() : Object.keys(value)) {
    path.push(isArray ? '*' : String(key));
    visit(Reflect.get(value, key), path, report);
    path.pop();
  }
}

function findLostKind(value: object): string | null {
  if (Object.getPrototypeOf(value) === Object.prototype) return null;
  // `instanceof` would miss the objects of another realm, as under Jest.
  const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
  if (KEPT_KINDS.includes(kind)) return null;
  return LOST_KINDS.includes(kind) || Object.keys(value).length === 0 ? kind : null;
}
