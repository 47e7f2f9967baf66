/**
 * One turn of an AI SDK chat through the Durable Streams transport, with fixed tokens in place of a
 * model. Writes to the first URL, reads from the second, and prints the text that the user sees.
 */
import {
  createDurableChatTransport,
  toDurableStreamResponse,
} from '@durable-streams/aisdk-transport';
import { createUIMessageStream, readUIMessageStream } from 'ai';

const [writeUrl, readUrl] = process.argv.slice(2);

const CHUNKS = [
  { type: 'text-start', id: 'text' },
  { type: 'text-delta', id: 'text', delta: 'one ' },
  { type: 'text-delta', id: 'text', delta: 'two ' },
  { type: 'text-delta', id: 'text', delta: 'three' },
  { type: 'text-end', id: 'text' },
];

async function untilStored(chunk) {
  for (;;) {
    const response = await fetch(readUrl);
    if ((await response.text()).includes(JSON.stringify(chunk))) return;
  }
}

/** The application's chat route. */
function handleChat() {
  const source = createUIMessageStream({
    // The model is slower than the gateway, so each chunk gets its own POST.
    async execute({ writer }) {
      for (const chunk of CHUNKS) {
        writer.write(chunk);
        await untilStored(chunk);
      }
    },
  });
  return toDurableStreamResponse({ source, stream: { writeUrl, readUrl } });
}

const transport = createDurableChatTransport({ api: '/api/chat', fetchClient: handleChat });
const stream = await transport.sendMessages({
  trigger: 'submit-message',
  chatId: '1',
  messages: [],
});
let reply;
for await (const message of readUIMessageStream({ stream, terminateOnError: true }))
  reply = message;
console.log(reply.parts.map((part) => part.text).join(''));
