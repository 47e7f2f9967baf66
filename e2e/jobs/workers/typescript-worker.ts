/** The TypeScript worker of the scenarios. Arguments: the master's URL, the settings as JSON, the notes file. */
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Delivery, PermanentError, ReplicatedLogClient, Snooze } from '../../../src/client.ts';

const [url, settings, notes] = process.argv.slice(2) as [string, string, string];

async function returnLate() {
  while (!existsSync(`${notes}.go`)) await sleep(10);
  return { message: 'done', tags: ['result'] };
}

function handle(entry: Delivery) {
  const { seq, message } = entry;
  appendFileSync(notes, `${seq}\n`);
  if (message === 'fail') throw new Error('no luck');
  if (message === 'fail-with-cause')
    throw Object.assign(new Error('no luck', { cause: new Error('bad day') }), { code: 'E_LUCK' });
  if (message === 'fail-permanently') throw new PermanentError('no such user');
  if (message.startsWith('snooze ')) throw new Snooze(Number(message.slice('snooze '.length)));
  if (message === 'crash') process.kill(process.pid, 'SIGKILL');
  if (message === 'suspend') process.kill(process.pid, 'SIGSTOP');
  if (message === 'late-result') return returnLate();
  if (message === 'exit') process.exit(3);
  if (message === 'hang') return new Promise(() => {});
  if (message === 'return-entry') return entry;
  return message.startsWith('return ') ? JSON.parse(message.slice('return '.length)) : null;
}

const stop = new AbortController();
process.on('SIGTERM', () => stop.abort());
const client = new ReplicatedLogClient({ nodes: [url], timeoutMs: 60_000 });
await client.consume('jobs', { ...JSON.parse(settings), signal: stop.signal }, handle);
