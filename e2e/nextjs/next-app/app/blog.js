/** A client and entities that all bundles share. With two URLs, the client searches for the master. */
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';

function connect(url) {
  const log = new ReplicatedLogClient({ nodes: [url, url.replace('127.0.0.1', 'localhost')] });
  const posts = new EventLog(log, { liked: event(({ post }) => [`post:${post}`]) }).entity({
    tags: (id) => [`post:${id}`],
    initial: () => 0,
    evolve: (likes) => likes + 1,
  });
  return { log, posts };
}

globalThis.blog ??= connect(process.env.LOG_URL);
export const { log, posts } = globalThis.blog;
