/** Generates the served JSON from `openapi.yaml`. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

/**
 * The content of the generated file: a single line, because only programs read it. Nodes serve it
 * indented.
 */
export function generateJson(): string {
  const source = readFileSync(new URL('../../openapi.yaml', import.meta.url), 'utf8');
  return `${JSON.stringify(parse(source))}\n`;
}
