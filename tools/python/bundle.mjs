/**
 * `npm run python`: joins the modules of python/replicated_log into the single file
 * examples/log.py. They then share one namespace, so they must import from each other only with
 * `from ._module import name`, and no two may define the same name.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const HEADER = `# Generated from python/replicated_log by \`npm run python\`. Make changes there.
"""A replicated-log client for Python 3.8+ that needs only the standard library. Copy it, or run it as a program:

    python3 examples/log.py append Hello
    python3 examples/log.py read
    python3 examples/log.py follow

pip installs the same client as the package \`replicated_log\`, whose program is \`python3 -m replicated_log\`.
"""

from __future__ import annotations  # noqa: I001`;
const FOOTER = 'if __name__ == "__main__":\n    _run_program()\n';
/** As in pyproject.toml. */
const LINE_LENGTH_MAX = 120;

const DOCSTRING = /^""".*?"""\n/s;
const IMPORT = /^(?:from (\S+) )?import (\([^)]*\)|.*)\n/gm;
const ISORT_DIRECTIVE = /^# isort:.*\n/gm;
const DEFINITION = /(?<=^(?:def|class) )\w+|^\w+(?=(?:: .+)? = )/gm;

/** @typedef {{ from: string | undefined, names: string[] }} Import */
/** @typedef {{ name: string, imports: Import[], code: string }} Module */

/** The text of the single file. */
export function bundle() {
  const modules = readModules('__init__', new Set());
  const defined = modules.flatMap(({ code }) => code.match(DEFINITION) ?? []);
  const duplicate = defined.find((name, index) => defined.indexOf(name) !== index);
  if (duplicate) throw new Error(`${duplicate} is defined twice in the package; rename one`);
  const imports = formatImports(modules.flatMap((module) => module.imports));
  const sections = modules.map(({ name, code }) => {
    // The formatter of ruff requires these blank lines.
    const gap = /^(def|class) /.test(code) ? '\n\n\n' : '\n\n';
    return `# --- ${name}.py ---${gap}${code}\n\n\n`;
  });
  return `${HEADER}\n\n${imports}\n\n${sections.join('')}${FOOTER}`;
}

/**
 * Returns a module, preceded by those of its dependencies that are not in `seen`.
 * @param {string} name
 * @param {Set<string>} seen
 * @returns {Module[]}
 */
function readModules(name, seen) {
  if (seen.has(name)) return [];
  seen.add(name);
  const text = readFileSync(
    new URL(`../../python/replicated_log/${name}.py`, import.meta.url),
    'utf8',
  ).replace(DOCSTRING, '');
  const imports = [...text.matchAll(IMPORT)].map(([, from, names]) => ({
    from,
    names: names.replace(/#.*/g, '').match(/[\w.]+( as \w+)?/g) ?? [],
  }));
  const dependencies = imports.flatMap(({ from }) => from?.match(/(?<=^\.)\w+/) ?? []);
  const code = text.replace(IMPORT, '').replace(ISORT_DIRECTIVE, '').trim();
  return [...dependencies.flatMap((other) => readModules(other, seen)), { name, imports, code }];
}

/**
 * Merges the imports of the standard library.
 * @param {Import[]} imports
 */
function formatImports(imports) {
  const listNames = (/** @type {string | undefined} */ module) =>
    [...new Set(imports.flatMap(({ from, names }) => (from === module ? names : [])))].sort();
  const modules = new Set(imports.flatMap(({ from }) => from?.match(/^[a-z].*/) ?? []));
  const lines = listNames(undefined).map((name) => `import ${name}`);
  for (const module of [...modules].sort()) {
    const line = `from ${module} import ${listNames(module).join(', ')}`;
    const wrapped = `from ${module} import (\n    ${listNames(module).join(',\n    ')},\n)`;
    lines.push(line.length > LINE_LENGTH_MAX ? wrapped : line);
  }
  return lines.join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(new URL('../../examples/log.py', import.meta.url), bundle());
}
