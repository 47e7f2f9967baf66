/** The `--help` text of a node: its environment variables. */
import { formatDefault, formatHelp } from '../setting.ts';
import { SECTIONS } from '../settings.ts';
import { formatColumns } from './columns.ts';

/** Formats all settings for a terminal, grouped by section. */
export function nodeHelp(): string {
  const sections = Object.entries(SECTIONS).map(([title, settings]) => {
    const rows = Object.entries(settings).map(([name, setting]) => {
      const text = `${formatHelp(setting)}; default: ${formatDefault(setting)}`;
      return [name, text.replaceAll('`', '')] as const;
    });
    return `${title}:\n${formatColumns(rows)}`;
  });
  return [
    'A node takes its settings from environment variables. Empty variables are treated as unset.',
    ...sections,
  ].join('\n\n');
}
