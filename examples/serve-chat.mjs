/**
 * Serves chat.html on 127.0.0.1, because the gateway's CORS setting needs the page to have an
 * origin. Any static web server would do.
 *   node examples/serve-chat.mjs [PORT]
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const port = Number(process.argv[2] ?? 8000);
if (!Number.isInteger(port) || port < 0 || port > 65_535) {
  console.error(`the port must be a number up to 65535; got '${process.argv[2]}'`);
  process.exit(2);
}

const server = createServer((request, response) => {
  if (request.url.split('?')[0] !== '/') return response.writeHead(404).end();
  response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' });
  response.end(readFileSync(new URL('chat.html', import.meta.url)));
});
server.on('error', ({ code }) => {
  console.error(`cannot listen on 127.0.0.1:${port}: ${code}; is the chat already being served?`);
  process.exit(1);
});
server.listen(port, '127.0.0.1', () => {
  console.log(`The chat is at http://127.0.0.1:${server.address().port}`);
});
