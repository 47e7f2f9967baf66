/**
 * Generates programs that use every export of the baseline, for the compiler to check. There
 * are three kinds: assigning a current value to the old type, assigning an old value to the current
 * type, and handling every member of a string union.
 */
import { writeFileSync } from 'node:fs';
import { ROOT, textOf } from '../../harness/manual/pages.ts';

/** The names of the package's modules in `src/`, such as `client`. */
export const ENTRY_POINTS = Object.values<{ types?: string }>(
  JSON.parse(textOf('package.json')).exports,
).flatMap(({ types }) => types?.match(/\w+(?=\.d\.ts$)/) ?? []);

/** TypeScript 5, because later versions have no compiler API. */
const COMPILER_API = `${ROOT}tools/client-generator/node_modules/typescript/lib/typescript.js`;
export const { default: ts } = await import(COMPILER_API);

// biome-ignore lint/suspicious/noExplicitAny: the compiler API is imported without types
type CompilerObject = any;

/** A label and the source of a program. The source refers to the two versions as `old` and `now`. */
export type Program = readonly [does: string, text: string];

/** How deep programs reach into a value; `health.secondaries[0].status` has depth 3. */
const DEPTH_MAX = 5;

/**
 * Generates the programs that compare the declaration files `old` and `now`. Rewrites both files
 * and their imports, so that classes are compared structurally.
 */
export function programsFor(old: string, now: string): Program[] {
  const options = { noEmit: true, strict: true, types: [], lib: ['lib.es2023.d.ts'] };
  const program = ts.createProgram([old, now], { ...options, allowImportingTsExtensions: true });
  const checker = program.getTypeChecker();
  const isOwn = (node: CompilerObject) => !program.isSourceFileDefaultLibrary(node.getSourceFile());
  const isPart = ({ declarations = [] }: CompilerObject) =>
    declarations.some((one: CompilerObject) => isOwn(one) && !ts.isPrivateIdentifier(one.name));
  const partsOf = (type: CompilerObject): CompilerObject[] => type.getProperties().filter(isPart);

  /** Exhaustive programs for each string union in a type or its properties. */
  function stringUnionPrograms(
    type: CompilerObject,
    name: string,
    text: string,
    depth = 0,
  ): Program[] {
    const value = checker.getNonNullableType(type);
    const isPlain = (value.flags & (ts.TypeFlags.StringLike | ts.TypeFlags.NumberLike)) !== 0;
    if (value.isUnion() && value.types.every((one: CompilerObject) => one.isStringLiteral())) {
      return casesFor(name, `NonNullable<${text}>`, value.types);
    }
    if (depth === DEPTH_MAX || isPlain) return [];
    const deeper = (part: CompilerObject, partName: string, at: string) =>
      stringUnionPrograms(part, partName, `NonNullable<${text}>[${at}]`, depth + 1);
    const item = value.getNumberIndexType();
    if (item !== undefined) return deeper(item, name, 'number');
    return partsOf(value).flatMap((part) =>
      deeper(checker.getTypeOfSymbol(part), `${name}.${part.name}`, `'${part.name}'`),
    );
  }

  /** An exhaustive switch over each discriminant of a union. */
  function discriminantPrograms(type: CompilerObject, name: string): Program[] {
    return partsOf(type).flatMap((part) => {
      const kinds = type.types.map((one: CompilerObject) =>
        checker.getTypeOfPropertyOfType(one, part.name),
      );
      if (!kinds.every((kind: CompilerObject) => kind.isStringLiteral())) return [];
      const narrowing = (literal: string) =>
        `it satisfies old.${name} & { readonly ${part.name}: ${literal} }`;
      const text = `(it: now.${name}) => { switch (it.${part.name}) { ${cases(kinds, narrowing)} } }`;
      return [[`${name}, narrowed by ${part.name}`, text]];
    });
  }

  const module = checker.getSymbolAtLocation(program.getSourceFile(old));
  const programs = checker
    .getExportsOfModule(module)
    .flatMap((symbol: CompilerObject): Program[] => {
      const isAlias = (symbol.flags & ts.SymbolFlags.Alias) !== 0;
      const real = isAlias ? checker.getAliasedSymbol(symbol) : symbol;
      if ((real.flags & ts.SymbolFlags.Type) === 0) return [used(symbol.name)];
      const isClass = (real.flags & ts.SymbolFlags.Class) !== 0;
      const type = checker.getDeclaredTypeOfSymbol(real);
      const { typeParameters = [] } = real.declarations[0];
      const required = typeParameters.filter((one: CompilerObject) => !one.default);
      const typeArguments = required.map(() => 'any').join(', ');
      const name = required.length > 0 ? `${symbol.name}<${typeArguments}>` : symbol.name;
      const literals = stringUnionPrograms(type, name, `now.${name}`);
      if (type.isUnion())
        return [consumed(name), produced(name), ...literals, ...discriminantPrograms(type, name)];
      const parts = partsOf(type).map((part) => part.name);
      const all = parts.map((part) => consumed(name, part));
      if (!isClass) return [...all, produced(name), ...literals];
      return [constructed(symbol.name), ...all, ...literals];
    });
  const classes: Classes = new Map();
  for (const file of program.getSourceFiles()) if (isOwn(file)) openClasses(file, classes);
  return programs;
}

const only = (type: string, part?: string) => (part ? `Pick<${type}, '${part}'>` : type);
const named = (name: string, part?: string) => (part ? `${name}.${part}` : name);

const consumed = (name: string, part?: string): Program => [
  `${named(name, part)}, consumed`,
  `(it: now.${name}): ${only(`old.${name}`, part)} => it`,
];

const produced = (name: string): Program => [
  `${name}, produced`,
  `(it: old.${name}): now.${name} => it`,
];

const used = (name: string): Program => [
  `${name}, used`,
  `(it: typeof now.${name}): typeof old.${name} => it`,
];

const constructed = (name: string): Program => [
  `${name}, constructed`,
  `(it: typeof now.${name}): new (...given: ConstructorParameters<typeof old.${name}>) => unknown => it`,
];

const casesFor = (name: string, type: string, literals: CompilerObject[]): Program[] => [
  [`${name}, all cases`, `(it: ${type}) => { switch (it) { ${cases(literals, () => '1')} } }`],
  [
    `${name}, a table`,
    `({ ${literals.map(({ value }) => `'${value}': 1`).join(', ')} }) satisfies Record<${type}, 1>`,
  ],
];

/** The cases of an exhaustive switch over `it`. */
function cases(literals: CompilerObject[], result: (literal: string) => string): string {
  const all = literals.map(({ value }) => `case '${value}': return ${result(`'${value}'`)};`);
  return [...all, 'default: return it satisfies never;'].join(' ');
}

/** The member names of each class in the old declarations. */
type Classes = Map<string, ReadonlySet<string>>;

/**
 * Rewrites a declaration file for structural comparison. Private members are removed, members added
 * since the baseline become optional, and methods become properties, because method parameters are
 * only checked bivariantly.
 */
function openClasses(file: CompilerObject, classes: Classes): void {
  let { text } = file;
  // Edit from the end, so that earlier offsets stay valid.
  for (const one of file.statements.toReversed()) {
    if (!ts.isClassDeclaration(one) && !ts.isInterfaceDeclaration(one)) continue;
    const named = one.members.filter(
      ({ name }: CompilerObject) => name && !ts.isPrivateIdentifier(name),
    );
    const names = new Set<string>(named.map(({ name }: CompilerObject) => name.getText()));
    const known = ts.isClassDeclaration(one) && classes.get(one.name.text);
    classes.set(one.name.text, names);
    const properties = [...names].map((name) => {
      const same = named.filter((member: CompilerObject) => member.name.getText() === name);
      const isMissing = same[0].questionToken || (known && !known.has(name));
      return `readonly ${name}${isMissing ? '?' : ''}: ${typeOf(same)};`;
    });
    const unnamed = one.members.filter(({ name }: CompilerObject) => !name);
    const body = [...unnamed.map((member: CompilerObject) => member.getText()), ...properties].join(
      ' ',
    );
    text = text.slice(0, one.members.pos) + body + text.slice(one.members.end);
  }
  writeFileSync(file.fileName, text);
}

/** The type of a property, or of a method with all its overloads. */
function typeOf(members: CompilerObject[]): string {
  const [first] = members;
  if (!ts.isMethodDeclaration(first) && !ts.isMethodSignature(first)) {
    return (first.type ?? first.initializer).getText();
  }
  const signatures = members.map((one) => one.getSourceFile().text.slice(one.name.end, one.end));
  return `{ ${signatures.join(' ')} }`;
}
