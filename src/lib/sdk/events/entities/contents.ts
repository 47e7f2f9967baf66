/** Shallow snapshots of a state's objects, which show whether `evolve` has modified one. */

export function isCollection(object: object): object is Map<unknown, unknown> | Set<unknown> {
  return object instanceof Map || object instanceof Set;
}

export function listContents(object: object): unknown[] {
  if (object instanceof Date) return [+object];
  if (isCollection(object)) return [...object.keys(), ...object.values()];
  return [...Object.keys(object), ...Object.values(object)];
}

export function hasContents(object: object, contents: readonly unknown[]): boolean {
  const current = listContents(object);
  return (
    current.length === contents.length && current.every((item, at) => Object.is(item, contents[at]))
  );
}
