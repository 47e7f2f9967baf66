/** Finds the nodes that do not require a token that the command has, as when systemd has ignored its line. */
import { NOT_A_BROWSER } from '../server/http/inbound/csrf.ts';
import { envVar, findToken } from './cluster.ts';
import type { NodeResponse } from './cluster-view.ts';

/** How long the command waits for the response to a probe, in ms. */
const PROBE_TIMEOUT_MS = 3000;

/**
 * No route reports the tokens, but a node checks the token before the parameters.
 * So an invalid request gets 401 or 400, whatever the node's state, and reads nothing.
 */
const PROBES = [
  {
    // The lesser client tokens apply only together with this one.
    name: 'API_TOKEN',
    isSet: () => findToken() !== undefined,
    path: '/messages?limit=none',
    risk: 'read and append',
  },
  {
    name: 'CLUSTER_TOKEN',
    isSet: () => envVar('CLUSTER_TOKEN') !== undefined,
    path: '/repair',
    risk: 'act as the master',
  },
];

/** One warning for each kind of token that the command has, and that a responding node does not require. */
export async function listTokenWarnings(responses: readonly NodeResponse[]): Promise<string[]> {
  const urls = responses.filter(({ health }) => health !== null).map(({ url }) => url);
  const checks = PROBES.filter(({ isSet }) => isSet()).map(async ({ name, path, risk }) => {
    const results = await Promise.all(urls.map((url) => isOpen(url + path)));
    const open = urls.filter((_, index) => results[index]);
    if (open.length === 0) return [];
    return `${name} is not required by ${open.join(', ')}, so anyone who can connect can ${risk}; set it in the node's environment (systemd ignores lines with export)`;
  });
  return (await Promise.all(checks)).flat();
}

/** False also if the response is inconclusive, such as the 404 of a proxy. */
async function isOpen(url: string): Promise<boolean> {
  try {
    const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
    const response = await fetch(url, { headers: NOT_A_BROWSER, signal, redirect: 'manual' });
    await response.body?.cancel();
    return response.ok || response.status === 400;
  } catch {
    return false;
  }
}
