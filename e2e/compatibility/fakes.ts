/** Generates a fake with inferred parameters for each function and method that a version exports. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { textOf } from '../../harness/manual/pages.ts';
import { type CompilerObject, ts } from './declarations.ts';

/** The names of the package's modules in `src/`, such as `client`. */
export const ENTRY_POINTS = Object.values<{ types?: string }>(
  JSON.parse(textOf('package.json')).exports,
).flatMap(({ types }) => types?.match(/\w+(?=\.d\.ts$)/) ?? []);

export interface Callable {
  /** Such as `EventLog.append`. */
  readonly name: string;
  /** Its type in the declarations of a version, which are in `<version>/src`. */
  readonly formatType: (version: string) => string;
  /** A parameter list without types that suits all overloads, such as `p0, p1?`. */
  readonly parameters: string;
}

/** Lists the callables of each version, from the declarations in `<folder>/<version>/src`. */
export function listCallables(folder: string, versions: readonly string[]): Callable[][] {
  const pathOf = (version: string, entry: string) => join(folder, version, `src/${entry}.d.ts`);
  const entriesOf = (version: string) =>
    ENTRY_POINTS.filter((entry) => existsSync(pathOf(version, entry)));
  const paths = versions.flatMap((one) => entriesOf(one).map((entry) => pathOf(one, entry)));
  const options = { strict: true, types: [], lib: ['lib.es2023.d.ts'] };
  const program = ts.createProgram(paths, { ...options, allowImportingTsExtensions: true });
  const checker = program.getTypeChecker();
  const isOwn = ({ valueDeclaration }: CompilerObject) =>
    valueDeclaration && !program.isSourceFileDefaultLibrary(valueDeclaration.getSourceFile());

  function describe(symbol: CompilerObject, name: string, formatType: Callable['formatType']) {
    const signatures = checker.getTypeOfSymbol(symbol).getNonNullableType().getCallSignatures();
    if (signatures.length === 0) return [];
    const lengths: number[] = signatures.map((one: CompilerObject) => one.parameters.length);
    const parameters = Array.from({ length: Math.max(...lengths) }, (_, index) =>
      index < Math.min(...lengths) ? `p${index}` : `p${index}?`,
    ).join(', ');
    return [{ name, formatType, parameters }];
  }

  function listExport(entry: string, symbol: CompilerObject): Callable[] {
    const isAlias = (symbol.flags & ts.SymbolFlags.Alias) !== 0;
    const real = isAlias ? checker.getAliasedSymbol(symbol) : symbol;
    const { name } = symbol;
    const reference = (version: string) => `import('${pathOf(version, entry)}').${name}`;
    if ((real.flags & ts.SymbolFlags.Type) === 0)
      return describe(real, name, (version) => `typeof ${reference(version)}`);
    const typeArguments = real.declarations[0].typeParameters?.map(() => 'any');
    const suffix = typeArguments ? `<${typeArguments}>` : '';
    const members = checker.getDeclaredTypeOfSymbol(real).getProperties().filter(isOwn);
    return members.flatMap((member: CompilerObject) =>
      describe(
        member,
        `${name}.${member.name}`,
        (version) => `NonNullable<${reference(version)}${suffix}['${member.name}']>`,
      ),
    );
  }

  return versions.map((version) =>
    entriesOf(version).flatMap((entry) => {
      const module = checker.getSymbolAtLocation(program.getSourceFile(pathOf(version, entry)));
      const symbols: CompilerObject[] = checker.getExportsOfModule(module);
      return symbols.flatMap((symbol) => listExport(entry, symbol));
    }),
  );
}

/** A fake that compiles if its parameters are inferred. */
export function formatFake({ formatType, parameters }: Callable): string {
  return `((${parameters}) => { throw 0; }) satisfies ${formatType('current')};`;
}

/** A fake of `version` that compiles if its inferred parameters still have their types of `release`. */
export function formatWrapper(callable: Callable, release: string, version: string): string {
  const { formatType, parameters } = callable;
  const fake = `(${parameters}) => { released(${parameters.replaceAll('?', '')}); throw 0; }`;
  return `(released: ${formatType(release)}) => (${fake}) satisfies ${formatType(version)};`;
}
