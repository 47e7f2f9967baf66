/** Throughput of the streams gateway compared with our client, and its memory usage. */
import { startCluster } from '../measure/cluster.ts';
import { startGateway } from '../measure/gateway.ts';
import { loadTable, versus } from '../measure/load-table.ts';
import { restingBytes } from '../measure/memory.ts';
import { post } from '../measure/requests.ts';
import { alternate, type Target } from '../measure/targets.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MESSAGE = JSON.stringify('x'.repeat(98));
const JSON_TYPE = { 'content-type': 'application/json' };
const LIMITS = ['--max-stream-bytes', '1000000000', '--max-bytes', '1000000000'];
const REST_MS = settings.isQuick ? 200 : 1000;

export const streams: Scenario = {
  name: 'streams',
  shows:
    '100-byte appends to a stream through the gateway, w=2, 64 connections, compared with our client',
  async run({ load }) {
    // Use separate clusters. Otherwise the gateway would have to consume the appends of the other
    // targets.
    const gateway = await startClusterWithGateway();
    const other = await startCluster(2);
    await fetch(`${gateway.url}/s`, { method: 'PUT', headers: JSON_TYPE });
    const all = { variant: '', connections: 64, messages: 1 };
    const atGateway = { ...all, port: gateway.port, pids: gateway.pids };
    const request = { protocol: 'http', text: post('/s', MESSAGE) } as const;
    const targets: Target[] = [
      {
        ...all,
        kind: 'client',
        port: other.master.port,
        pids: other.pids,
        request: { library: 'client' },
      },
      { ...atGateway, kind: 'raw sockets, to a gateway', request },
      {
        ...atGateway,
        kind: 'the Durable Streams client, to a gateway',
        request: { library: 'durable-streams' },
      },
    ];
    const repetitions = await alternate(load, targets, settings.times);
    const baselines = { 'to our client': versus('client') };
    return { tables: [loadTable(streams.shows, repetitions, baselines), await memory()] };
  },
};

async function startClusterWithGateway() {
  const { master, pids } = await startCluster(2);
  const { url, port, pid } = await startGateway([master.url], LIMITS);
  return { url, port, master, pids: { front: pid, ...pids } };
}

/** Resident bytes per stream and per message, for the gateway and the master. */
async function memory(): Promise<Table> {
  const { url, pids, master } = await startClusterWithGateway();
  const count = settings.messages / 100;
  const resting = () =>
    Promise.all([pids.front, master.pid].map((pid) => restingBytes(pid, REST_MS)));
  const bytesOf = async (method: string, repetitions: number) => {
    const before = await resting();
    let next = 0;
    const loop = async () => {
      for (let at = next++; at < repetitions * count; at = next++) {
        const body = method === 'PUT' ? null : MESSAGE;
        const response = await fetch(`${url}/chats/${at % count}`, {
          method,
          headers: JSON_TYPE,
          body,
        });
        if (!response.ok) throw new Error(await response.text());
      }
    };
    await Promise.all(Array.from({ length: 64 }, loop));
    return (await resting()).map(
      (bytes, at) => (bytes - (before[at] as number)) / repetitions / count,
    );
  };
  const rows = [
    ['a stream', ...(await bytesOf('PUT', 1))],
    ['a message', ...(await bytesOf('POST', 2))],
  ];
  return {
    title: `resident bytes with ${count} streams`,
    columns: ['resident bytes', 'gateway', 'master'],
    rows,
  };
}
