/**
 * Attaches the library's data to objects of a state, in private fields. Those are invisible to the application,
 * and several times faster than a `WeakMap`.
 */

/** A subclass adds its private fields to the argument. */
class Target {
  constructor(object: object) {
    // biome-ignore lint/correctness/noConstructorReturn: the returned object becomes `this` of the subclass
    return object;
  }
}

/** The last pass over a state that has created or kept an object. */
export class PassStamp extends Target {
  #pass: number;

  constructor(copy: object, pass: number) {
    super(copy);
    this.#pass = pass;
  }

  static read(object: object): number | undefined {
    return #pass in object ? object.#pass : undefined;
  }

  /** The object must have a stamp. It may be frozen. */
  static update(object: object, pass: number): void {
    (object as PassStamp).#pass = pass;
  }
}

/** The contents that an object had when `evolve` first stored it. */
export class ContentsStamp extends Target {
  /** An engine may reject a new private field on an object that is not extensible. */
  static readonly #ofFrozen = new WeakMap<object, readonly unknown[]>();
  readonly #contents: readonly unknown[];

  private constructor(object: object, contents: readonly unknown[]) {
    super(object);
    this.#contents = contents;
  }

  /** Returns the contents of the first call for this object. */
  static addIfMissing(object: object, contents: readonly unknown[]): readonly unknown[] {
    if (#contents in object) return object.#contents;
    if (Object.isExtensible(object)) return new ContentsStamp(object, contents).#contents;
    if (!ContentsStamp.#ofFrozen.has(object)) ContentsStamp.#ofFrozen.set(object, contents);
    return ContentsStamp.#ofFrozen.get(object) as readonly unknown[];
  }
}
