/** The row beside our read: etcd's linearizable read of one key, at the leader of three members. */
import assert from 'node:assert/strict';
import { startEtcd } from '../peers/etcd.ts';
import { createMessage, type Feature, NAMES } from './feature.ts';
import { runCallers, time } from './slices.ts';

interface Range {
  readonly kvs?: readonly { readonly value: string }[];
}

export const ETCD_FEATURE: Feature = {
  name: NAMES.read,
  through: 'etcd',
  hasCell: ({ members, isLarge }) => members === 3 && !isLarge,
  async open() {
    const { port, pids } = await startEtcd();
    const post = async (call: string, body: object) => {
      const init = { method: 'POST', body: JSON.stringify(body) };
      const response = await fetch(`http://127.0.0.1:${port}/v3/kv/${call}`, init);
      if (!response.ok) throw new Error(`etcd's ${call} has failed: ${await response.text()}`);
      return response.json();
    };
    const key = btoa('log');
    const value = btoa(createMessage());
    await post('put', { key, value });
    const read = async () => {
      const { kvs } = (await post('range', { key })) as Range;
      assert.equal(kvs?.[0]?.value, value);
    };
    return {
      runSlice: (slice) => runCallers(() => time(read), slice),
      async close() {
        for (const pid of Object.values(pids)) process.kill(pid, 'SIGKILL');
      },
    };
  },
};
