/** The cost of TLS: HTTPS for clients and between nodes, compared with plain HTTP. */
import { Authority } from '../../harness/support/http/certificates.ts';
import { type Cluster, listProcesses, newLauncher, startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

export const tls: Scenario = {
  name: 'tls',
  shows: '100-byte appends from 64 connections, over HTTP and over HTTPS on every link',
  async run({ load }) {
    const plain = await startCluster(2);
    const secure = await startSecureCluster();
    const targets = [
      appending('w=3', { port: plain.master.port, pids: plain.pids }, { w: 3, variant: 'HTTP' }),
      appending(
        'w=3',
        { port: secure.master.port, pids: secure.pids },
        { w: 3, variant: 'HTTPS on every link', isTls: true },
      ),
    ];
    const repetitions = await alternate(load, targets, settings.times);
    return { tables: [loadTable(tls.shows, repetitions, { ratio: variantOf('HTTP') })] };
  },
};

/** Starts a master and two secondaries with HTTPS, and waits until the master accepts appends. */
async function startSecureCluster(): Promise<Cluster> {
  const authority = new Authority({ after: (remove) => process.once('exit', remove) });
  const { certFile, keyFile } = authority.issue();
  const environment = {
    TLS_CERT_FILE: certFile,
    TLS_KEY_FILE: keyFile,
    NODE_EXTRA_CA_CERTS: authority.file,
  };
  const cluster = listProcesses(await newLauncher({ protocol: 'https', environment }).launch(3));
  // This process cannot request `/health`, because it does not trust the certificate.
  await cluster.master.waitForEvent('recovered');
  return cluster;
}
