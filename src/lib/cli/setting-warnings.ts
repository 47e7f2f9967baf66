/** The warnings of `health` about nodes whose settings or tokens differ. */
import type { Health, MasterHealth } from '../../client.ts';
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

/**
 * Warns wherever a revoked token may still work.
 * @param names all nodes of the cluster, including those without a health report
 */
export function listTokensWarnings(
  nodes: readonly Pick<Health, 'nodeId' | 'tokensFile'>[],
  names: readonly string[],
): string[] {
  if (!nodes.some(({ tokensFile }) => tokensFile)) return [];
  const warnings = nodes
    .filter(({ tokensFile }) => tokensFile?.refused)
    .map(
      ({ nodeId }) =>
        `the TOKENS_FILE of ${nodeId} is missing or invalid, so its earlier tokens still work, and it cannot restart; see tokens-refused in its log`,
    );
  const versions = new Map(nodes.map((node) => [node.nodeId, node.tokensFile?.version ?? 'none']));
  const list = Array.from(versions, ([id, version]) => `${id} has ${version}`).join(', ');
  if (new Set(versions.values()).size > 1)
    warnings.push(`the nodes use different versions of TOKENS_FILE: ${list}`);
  const unknown = [...new Set(names)].filter((name) => !versions.has(name)).join(', ');
  if (unknown)
    warnings.push(
      `the version of TOKENS_FILE is unknown on ${unknown}: each node must be in --nodes, and respond`,
    );
  return warnings;
}

function formatValue(name: string, value: string): string {
  if (value === '0' && name.startsWith('RETAIN_')) return 'unset';
  return name === 'RETAIN_MS' ? formatDuration(Number(value)) : value;
}
