/** A monitoring script that handles every role and status, and raises alarms. */
import {
  type Health,
  type MasterHealth,
  NoAnswerError,
  ReplicatedLogClient,
} from '../../../src/client.ts';

const nodes = ['http://127.0.0.1:8080', 'http://127.0.0.1:8081'];
const client = new ReplicatedLogClient({ nodes, token: process.env.API_TOKEN, timeoutMs: 2000 });

const ALARMS: Record<MasterHealth['status'], 'none' | 'mail' | 'page'> = {
  ok: 'none',
  degraded: 'mail',
  'read-only': 'page',
  recovering: 'mail',
};

function sentence(health: Health): string {
  const { nodeId, length, committed } = health;
  const start = `${nodeId} shows ${length}, of which ${length - committed} may be lost`;
  if (health.role === 'secondary') return `${start}; it holds back ${health.held}`;
  if (health.role === 'candidate')
    return `${start}; it stands for election: ${health.reason ?? ''}`;
  const late = health.secondaries.filter(({ status, lag }) => status !== 'Healthy' || lag > 100);
  const { available, required } = health.quorum;
  return `${start}; ${available - required} may fail; late are ${late.map(({ id }) => id).join()}`;
}

setInterval(async () => {
  for (const node of client.nodes) {
    try {
      const health = await client.health(node, { signal: AbortSignal.timeout(5000) });
      const alarm = health.role === 'master' ? ALARMS[health.status] : 'none';
      console.log(alarm, sentence(health));
    } catch (error) {
      if (!(error instanceof NoAnswerError)) throw error;
      console.log('mail', node, error.message, error.cause);
    }
  }
}, 60_000);
