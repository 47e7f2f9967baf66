/** Seeded reducers and histories that use constants, defaults and transforms in every way that the manual allows. */
import { z } from 'zod';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';

interface Review {
  notes: number[];
}
export interface State {
  items: { n: number }[];
  review: Review;
  tasks: Map<number, Review>;
  labels: Set<number>;
  access: { admins: number[] };
  plan: { seats: number } | null;
  proCount: number;
}

/** The constants and the schema of one process. Each run needs its own, because a wrong run modifies them. */
function createConstants(isReference: boolean) {
  const PLANS = { free: { seats: 1 }, pro: { seats: 10 } };
  const plan = z.enum(['free', 'pro']).nullable();
  // What a schema makes of a null is copied, so `evolve` cannot compare it with a constant.
  const toPlan = (code: 'free' | 'pro' | null) => PLANS[code ?? 'free'];
  const schema = z.object({
    owner: z.string(),
    step: z.number(),
    n: z.number(),
    access: z.object({ admins: z.array(z.number()) }).default({ admins: [] }),
    plan: plan.transform(toPlan),
    plans: z.array(plan).transform((codes) => new Set(codes.map(toPlan))),
  });
  /** Only the reference copies the constants that it stores. */
  const copy = <Value>(value: Value) => (isReference ? structuredClone(value) : value);
  return {
    PLANS,
    schema,
    copy,
    EMPTY: createState(),
    NEW_REVIEW: { notes: [] },
    LABELS: new Set([0]),
  };
}

function createState(): State {
  const collections = { items: [], tasks: new Map(), labels: new Set<number>() };
  return { ...collections, review: { notes: [] }, access: { admins: [] }, plan: null, proCount: 0 };
}

type Constants = ReturnType<typeof createConstants>;
export type Fields = z.output<Constants['schema']>;
/** Modifies the state, or returns a new one. No step modifies a transform's constant. */
type Step = (state: State, event: Fields, constants: Constants) => State | undefined;

const modify =
  (change: (...args: Parameters<Step>) => unknown): Step =>
  (...args) =>
    void change(...args);

const STEPS = {
  add: modify(({ items }, { n }) => items.push({ n })),
  remove: (state, _, { EMPTY, copy }) =>
    state.items.length > 1 ? { ...state, items: state.items.slice(1) } : copy(EMPTY),
  reset: (_state, _event, { EMPTY, copy }) => copy(EMPTY),
  spread: ({ items }, _, { EMPTY, copy }) => ({ ...copy(EMPTY), items }),
  review: (state, _, { NEW_REVIEW, copy }) => ({ ...state, review: { ...copy(NEW_REVIEW) } }),
  note: modify(({ review }, { n }) => review.notes.push(n)),
  task: modify(({ tasks }, { n }, { NEW_REVIEW, copy }) => tasks.set(n % 4, copy(NEW_REVIEW))),
  noteOnTask: modify(({ tasks }, { n }) => tasks.get(n % 4)?.notes.push(n)),
  resetLabels: (state, _, { LABELS, copy }) => ({ ...state, labels: copy(LABELS) }),
  label: modify(({ labels }, { n }) => labels.add(n % 7)),
  storeDefault: (state, { access }) => ({ ...state, access }),
  modifyDefault(state, { access, n }) {
    access.admins.push(n);
    return { ...state, access };
  },
  promote: modify(({ access }, { n }) => access.admins.push(n)),
  storePlan: (state, { plan }, { copy }) => ({ ...state, plan: copy(plan) }),
  comparePlan: (state, { plan }, { PLANS }) => ({
    ...state,
    proCount: state.proCount + Number(plan === PLANS.pro),
  }),
  findPlan: (state, { plans }, { PLANS }) => ({
    ...state,
    proCount: state.proCount + Number(plans.has(PLANS.pro)),
  }),
} satisfies Record<string, Step>;
const NAMES = Object.keys(STEPS) as (keyof typeof STEPS)[];

function selectStep({ step }: Fields): Step {
  return STEPS[NAMES[step % NAMES.length] as keyof typeof STEPS];
}

export const TYPES = ['changed', ...NAMES];
export type Scenario = ReturnType<typeof generateScenario>;

/** @param owners the entities, each of which gets a history */
export function generateScenario(seed: number, owners: readonly string[]) {
  const random = seededRandom(seed);
  const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)] as Item;
  const names = ['add', ...NAMES.filter(() => random() < 0.25)] as typeof NAMES;
  const mutates = random() < 0.8;
  // With one type, the step is a number with too many values to look like a branch.
  const hasOneType = random() < 0.5;
  const growth = pick([0, 10, 200]);
  const history = owners.flatMap((owner) => {
    const shrinks = names.includes('remove');
    const steps = [
      ...Array<string>(growth).fill('add'),
      ...Array<string>(shrinks ? growth : 0).fill('remove'),
      ...Array.from({ length: 40 }, () => (random() < 0.5 ? 'add' : pick(names))),
    ];
    return steps.map((name, n) => ({
      type: hasOneType ? 'changed' : name,
      owner,
      step: n * NAMES.length + NAMES.indexOf(name as 'add'),
      n,
      plan: pick(['free', 'pro', null] as const),
      plans: [pick(['free', 'pro'] as const)],
    }));
  });
  return { names, mutates, history };
}

/** The rules of an entity, as a process defines them at its start. */
export function createProgram({ mutates }: Pick<Scenario, 'mutates'>) {
  const constants = createConstants(false);
  const evolve = (state: State, event: Fields): State => {
    const step = selectStep(event);
    const own = mutates ? state : structuredClone(state);
    return step(own, event, constants) ?? own;
  };
  return { schema: constants.schema, initial: () => constants.EMPTY, evolve };
}

/** The correct state: with a copy of each constant and default, nothing is ever shared. */
export function computeExpected({ history }: Scenario, owner: string): State {
  const constants = createConstants(true);
  let state = createState();
  for (const stored of history.filter((event) => event.owner === owner)) {
    const event = constants.schema.parse(stored);
    const step = selectStep(event);
    state = step(state, { ...event, access: structuredClone(event.access) }, constants) ?? state;
  }
  return state;
}
