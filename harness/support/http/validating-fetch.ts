/** A validating `fetch` for code that sends its own requests to nodes, such as the client. */
import { eventValidator, realPorts, responseValidator } from './response-validation.ts';

/**
 * Wraps `fetch` to validate each response of a real node against openapi.yaml as its body is read.
 */
export function validatingFetch(baseFetch: typeof fetch): typeof fetch {
  return async (input, init) => {
    const { port, pathname, search } = new URL(String(input));
    if (!realPorts.has(Number(port))) return baseFetch(input, init);
    const validate = {
      response: responseValidator(Number(port)),
      events: eventValidator(Number(port)),
    };
    const response = await baseFetch(input, init);
    const { status, headers, body } = response;
    const { method = 'GET' } = init ?? {};
    const head = { method, target: `${pathname}${search}`, status, headers };
    if (body === null) {
      validate.response(head, '');
      return response;
    }
    const isEvents = headers.get('content-type') === 'text/event-stream';
    const validator = isEvents
      ? validateEvents(validate.events(head))
      : validateBody((text) => validate.response(head, text));
    return new Response(body.pipeThrough(validator), response);
  };
}

type ByteTransform = TransformStream<Uint8Array, Uint8Array>;

/**
 * Passes bytes through and validates the whole body at its end. An aborted body is not validated.
 */
function validateBody(validate: (text: string) => void): ByteTransform {
  const decoder = new TextDecoder();
  let text = '';
  return new TransformStream({
    transform(bytes, controller) {
      text += decoder.decode(bytes, { stream: true });
      controller.enqueue(bytes);
    },
    flush: () => validate(text + decoder.decode()),
  });
}

/** Passes bytes through and validates each event before its last byte is delivered. */
function validateEvents(validate: (block: string) => void): ByteTransform {
  const decoder = new TextDecoder();
  let rest = '';
  return new TransformStream({
    transform(bytes, controller) {
      const blocks = (rest + decoder.decode(bytes, { stream: true })).split('\n\n');
      rest = blocks.pop() as string;
      for (const block of blocks) validate(block);
      controller.enqueue(bytes);
    },
  });
}
