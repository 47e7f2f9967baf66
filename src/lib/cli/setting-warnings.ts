/** The warnings of `health` about nodes whose settings differ from the master's. */
import type { MasterHealth } from '../../client.ts';
import { formatDuration } from './duration.ts';

export function listSettingWarnings(health: MasterHealth): string[] {
  const { nodeId, secondaries, differentSettings = [], retentionSuspended } = health;
  // The default of the overflow follows the size limit, which is then the cause.
  const isFollowing = ({ node, name }: (typeof differentSettings)[number]) =>
    name === 'MAX_OVERFLOW_BYTES' &&
    differentSettings.some((other) => other.node === node && other.name === 'MAX_LOG_BYTES');
  const causes = differentSettings.filter((setting) => !isFollowing(setting));
  const warnings = causes.map(({ node, name, value, masterValue }) => {
    // A token is only `set` or `unset`.
    const difference =
      value === masterValue
        ? `${node} has another ${name} than the master ${nodeId}`
        : `${name} is ${formatValue(name, value)} on ${node}, but ${formatValue(name, masterValue)} on the master ${nodeId}`;
    return `${difference}; give all nodes the same value`;
  });
  // Such a node rejects the heartbeat that would compare the settings.
  for (const { id, lastError } of secondaries) {
    if (!lastError?.startsWith('HTTP 401 ')) continue;
    const cause = `${id} rejects the master ${nodeId}, which lacks its CLUSTER_TOKEN`;
    warnings.push(`${cause}; give all nodes the same value`);
  }
  const suspension = `retention is suspended and the log grows, because no majority of the members has the retention of the master ${nodeId}`;
  return retentionSuspended ? [suspension, ...warnings] : warnings;
}

function formatValue(name: string, value: string): string {
  if (value === '0' && name.startsWith('RETAIN_')) return 'unset';
  return name === 'RETAIN_MS' ? formatDuration(Number(value)) : value;
}
