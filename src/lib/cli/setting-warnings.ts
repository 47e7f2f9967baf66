/** The warnings of `health` about nodes whose settings differ from the master's. */
import type { MasterHealth } from '../../client.ts';
import { formatDuration } from './duration.ts';

export function listSettingWarnings({ nodeId, differentSettings = [] }: MasterHealth): string[] {
  return differentSettings.map(({ node, name, value, masterValue }) => {
    // A token is only `set` or `unset`.
    const difference =
      value === masterValue
        ? `${node} has another ${name} than the master ${nodeId}`
        : `${name} is ${formatValue(name, value)} on ${node}, but ${formatValue(name, masterValue)} on the master ${nodeId}`;
    return `${difference}; give all nodes the same value`;
  });
}

function formatValue(name: string, value: string): string {
  if (value === '0' && name.startsWith('RETAIN_')) return 'unset';
  return name === 'RETAIN_MS' ? formatDuration(Number(value)) : value;
}
