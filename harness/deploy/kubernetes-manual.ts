/** The commands of the manual, so that the check runs what an operator would type. */
import assert from 'node:assert/strict';
import { readSection } from '../manual/pages.ts';

/**
 * The indented block, or else the inline code, in a section of `docs/operate/<page>.md` that
 * contains `text`.
 */
export function findCommands(page: string, heading: string, text: string): string {
  const section = readSection(`docs/operate/${page}.md`, `${heading}\n`);
  const blocks = section.match(/(?<=\n\n)(?: {4}.*\n)+/g) ?? [];
  const inline = [...section.matchAll(/`(kubectl [^`]+)`/g)].map(([, code = '']) => code);
  const found = [...blocks, ...inline].find((commands) => commands.includes(text));
  return found ?? assert.fail(`"${heading}" in ${page}.md has no command with "${text}"`);
}

/** The line with `text` in those commands. */
export function findCommand(page: string, heading: string, text: string): string {
  const lines = findCommands(page, heading, text).split('\n');
  return lines.find((line) => line.includes(text)) as string;
}

/** The `images` entry of a kustomization that selects this image. */
export function formatImageEntry(image: string): string {
  const [, name, tag = 'latest'] = /^(.*?)(?::([\w.-]+))?$/.exec(image) ?? [];
  return `newName: "${name}", newTag: "${tag}"`;
}
