/**
 * A node is isolated until its first contact with the cluster: no master has called it, or, for a fixed master, no secondary
 * has responded. The other nodes may be waiting for it to become healthy (`depends_on` with `service_healthy`), so the
 * health check passes for a node that stays isolated. In a rolling update the first contact comes within a heartbeat.
 */
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

/** How long a node must stay isolated: five heartbeats at the default interval. */
const ISOLATED_MS = 5000;
const POLL_MS = 250;
/** The `detail` of `/readyz` before the first contact; see src/lib/server/core/readiness.ts. */
const NO_MASTER_YET = 'no contact with a master since this node started';

const { PORT: port, TLS_CERT_FILE: certificate } = process.env;

/** The fields of `/health` and `/readyz` that matter here. */
interface Status {
  readonly status?: string | number;
  readonly detail?: string;
  readonly bootId?: string;
  readonly secondaries?: readonly { readonly lastSeenMsAgo: number | null }[];
}

/** Watches the node; true if it stays isolated for `ISOLATED_MS`, or becomes ready meanwhile. */
export async function staysIsolated(): Promise<boolean> {
  let since: number | null = null;
  try {
    for (;;) {
      const { bootId, secondaries } = await get('/health');
      const { status, detail } = await get('/readyz');
      if (status === 'ok') return true;
      const isIsolated =
        secondaries === undefined
          ? detail === NO_MASTER_YET
          : secondaries.length > 0 && secondaries.every((peer) => peer.lastSeenMsAgo === null);
      if (!isIsolated) return false;
      since ??= firstSeenAt(bootId);
      if (Date.now() - since >= ISOLATED_MS) return true;
      await sleep(POLL_MS);
    }
  } catch {
    return false; // The node has stopped.
  }
}

/**
 * When a check first saw this incarnation isolated, in ms since 1970. A file records it, so that the wait adds up over
 * checks that a short `timeout` kills. Without a `bootId` or a writable directory, each check waits in full.
 */
function firstSeenAt(bootId: string | undefined): number {
  if (bootId === undefined) return Date.now();
  const marker = join(tmpdir(), `replicated-log-isolated-${port}`);
  try {
    const recorded = readFileSync(marker, { encoding: 'utf8', flag: 'a+' });
    if (recorded !== bootId) writeFileSync(marker, bootId);
    return Math.min(statSync(marker).mtimeMs, Date.now());
  } catch {
    return Date.now();
  }
}

/** The JSON body of a response of the node in this container, whatever its status code. */
function get(path: string): Promise<Status> {
  return new Promise((resolve, reject) => {
    // The certificate names the address that other nodes call, not localhost.
    const options = { port, path, rejectUnauthorized: false };
    (certificate ? https : http)
      .get(options, (response) => resolve(json(response) as Promise<Status>))
      .on('error', reject);
  });
}
