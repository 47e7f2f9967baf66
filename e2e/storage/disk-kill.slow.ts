/**
 * SIGKILL at a random time: after the restart, every acknowledged append is at its seq exactly
 * once.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { call } from '../../harness/chaos/http.ts';
import { Dice } from '../../harness/server/support.ts';
import { messages } from '../../harness/support/http/client.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';

const ROUNDS = 5;
const CONNECTIONS = 4;
/** The maximum random delay between a round's last awaited ack and the kill, in ms. */
const MORE_MS_MAX = 60;

it('a master that is killed at a random time keeps every acknowledged append', async (t) => {
  const cluster = processes.newDiskCluster(t);
  const dice = new Dice(1);
  const acked = new Map<string, number>();
  let sent = 0;
  for (let round = 1; round <= ROUNDS; round += 1) {
    const master = await cluster.startRecovered();
    const before = acked.size;
    const client = async (name: number) => {
      for (let i = 1; ; i += 1) {
        const text = `${round}-${name}-${i} ${'x'.repeat((i * 37) % 300)}`;
        sent += 1;
        const post = { method: 'POST', body: { message: text, w: 1 }, timeoutMs: DEADLINE_MS };
        const response = await call(`${master.url}/messages`, post).catch(() => null);
        if (response?.status !== 201) return;
        acked.set(text, response.body.seq);
      }
    };
    const clients = Array.from({ length: CONNECTIONS }, (_, name) => client(name));
    await waitFor('some acks', () => acked.size >= before + 10 * round);
    await new Promise((resolve) => setTimeout(resolve, dice.integer(0, MORE_MS_MAX)));
    await kill(master);
    await Promise.all(clients);
  }
  const master = await cluster.startRecovered();
  const shown = await messages(master);
  t.diagnostic(`${acked.size} of ${sent} acknowledged, ${shown.length} in the log`);
  for (const [text, seq] of acked) assert.equal(shown[seq - 1], text, `seq ${seq}`);
  assert.equal(new Set(shown).size, shown.length, 'no message is duplicated');
  assert(shown.length <= sent);
});
