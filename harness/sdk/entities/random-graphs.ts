/** A reducer that makes one seeded edit to a graph of objects for each event, with constants, aliases and cycles. */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';

type Fields = Record<string, unknown>;
export interface Graph {
  readonly nodes: unknown[];
}
export interface Edit {
  /** Selects the edit and its operands. */
  readonly seed: number;
  /** The event's number in its history, from 0. */
  readonly at: number;
}

/** Until then the graph only grows, so that constants first occur deep in a large state. */
const GROWTH_EVENTS = 150;
const KEYS = ['a', 'b', 'c'];

export function createConstants(): object[] {
  const item = { notes: [] };
  const cyclic: Fields = { list: [] };
  cyclic.self = cyclic;
  return [
    [],
    item,
    { first: item, second: item },
    cyclic,
    new Map<unknown, unknown>([[item, [1]]]),
    new Set([{}, 1]),
    new Date(0),
    Object.freeze({ list: Object.freeze([]) }),
  ];
}

/** @param freezes whether some edits freeze an object of the state, which later edits may modify */
export function createReducer(constants: readonly object[], { freezes }: { freezes: boolean }) {
  return (graph: Graph, { seed, at }: Edit): Graph => {
    const random = seededRandom(seed);
    const pick = <Item>(items: readonly Item[]) =>
      items[Math.floor(random() * items.length)] as Item;
    const objects = listObjects(graph.nodes);
    const target = pick(objects);
    const key = pick(KEYS);
    const createObject = () => pick([{}, [], new Map(), new Set(), new Date(at)]);
    const store = (value: unknown) => {
      if (Array.isArray(target)) target.push(value);
      else if (target instanceof Set) target.add(value);
      else if (target instanceof Date) target.setTime(at);
      else if (target instanceof Map) target.set(pick([key, value]), value);
      else (target as Fields)[key] = value;
    };
    const edits = [
      () => store(at),
      () => store(at),
      () => store(createObject()),
      () => store(pick(objects)),
      () => store({ wrapped: pick(objects) }),
      () => store(pick(constants)),
      () => store([pick(constants), pick(constants)]),
      () => store({ ...pick(constants) }),
      () => removeFirst(target),
      () => freezes && Object.freeze(target),
    ];
    if (at < GROWTH_EVENTS) store(pick([at, createObject(), createObject()]));
    else if (random() < 0.02) return { nodes: [...graph.nodes, pick(constants)] };
    else pick(edits)();
    return graph;
  };
}

function removeFirst(object: object): void {
  if (Array.isArray(object)) object.shift();
  else if (object instanceof Map || object instanceof Set) object.delete([...object.keys()][0]);
  else delete (object as Fields)[Object.keys(object)[0] ?? ''];
}

function listEntries(object: object): unknown[][] {
  if (object instanceof Date) return [[+object]];
  if (object instanceof Map || object instanceof Set) return [...object.entries()];
  return Object.entries(object);
}

function listObjects(root: object): object[] {
  const objects = new Set([root]);
  for (const object of objects)
    for (const entry of listEntries(object))
      for (const value of entry) if (value instanceof Object) objects.add(value);
  return [...objects];
}

/** One line for each object. Unlike `deepEqual`, it shows the order of keys, and which references lead to the same object. */
export function formatGraph(root: object): string[] {
  const objects = listObjects(root);
  const formatValue = (value: unknown) =>
    value instanceof Object ? `#${objects.indexOf(value)}` : value;
  return objects.map(
    (object) => `${object.constructor.name} ${listEntries(object).flat().map(formatValue)}`,
  );
}
