/**
 * Validates a response against `openapi.yaml`. An undocumented status, header, media type or field
 * fails, and so does a missing required one. Schemas are compiled on first use.
 */
import assert from 'node:assert/strict';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import {
  DOCUMENT,
  escapeSegment,
  lookUp,
  operationAt,
  type Pointer,
  strictDocument,
} from './document.ts';

/** The head of a response, with the method and target of its request. */
export interface ResponseHead {
  readonly method: string;
  /** Path and query of the request. */
  readonly target: string;
  readonly status: number;
  /** Header names are in lower case. */
  readonly headers: Iterable<readonly [name: string, value: string]>;
}

/** Connection and framing headers, which HTTP itself defines. */
const TRANSPORT_HEADERS = [
  'date',
  'connection',
  'keep-alive',
  'content-length',
  'transfer-encoding',
];

/**
 * Any response may have these and `Vary: Origin`, so that the web UI of another node can read it.
 */
const CORS_HEADERS = ['access-control-allow-origin', 'access-control-expose-headers'];

const ajv = new Ajv2020({
  strict: true,
  strictRequired: false,
  allowUnionTypes: true,
  // Each test process compiles the schemas again, and runs most of them only a few times.
  meta: false,
  validateSchema: false,
  inlineRefs: false,
  code: { optimize: false },
});
// The document contains schemas but is not a schema itself, so Ajv must ignore its top-level keys.
ajv.addVocabulary(Object.keys(DOCUMENT));
ajv.addSchema(strictDocument(), 'openapi');
const compiled = new Map<Pointer, ValidateFunction>();

interface HeaderDescription {
  readonly isRequired: boolean;
  readonly isInteger: boolean;
  readonly schema: Pointer;
}

interface ResponseDescription {
  readonly pointer: Pointer;
  /** Keyed by lower-case name. */
  readonly headers: ReadonlyMap<string, HeaderDescription>;
  /** The pointer to each media type, keyed by name. */
  readonly content: ReadonlyMap<string, Pointer>;
}

/** Cached response descriptions, keyed by status and operation. */
const responses = new Map<string, ResponseDescription>();

/**
 * Asserts that a value matches the schema at a pointer. `label` names the value in the failure
 * message.
 */
export function checkValue(schema: Pointer, value: unknown, label: string): void {
  const validate = compiled.get(schema) ?? ajv.compile({ $ref: `openapi${schema}` });
  compiled.set(schema, validate);
  if (validate(value)) return;
  const errors = ajv.errorsText(validate.errors, { dataVar: '' });
  assert.fail(`${label} violates ${schema}: ${errors}: ${JSON.stringify(value)?.slice(0, 500)}`);
}

/** Asserts that a response, with its complete body, matches the document. */
export function checkResponse(head: ResponseHead, body: string): void {
  const name = nameOf(head);
  const mediaType = checkHead(head);
  if (head.method === 'HEAD' || mediaType === null) {
    assert.equal(body, '', `${name} should have no body`);
    return;
  }
  const value = checkContent(mediaType, body, name);
  // An NDJSON response without entries is empty.
  const isEmpty = body === '' && mediaType.includes('x-ndjson');
  assert(
    isEmpty || body.endsWith('\n'),
    `${name} should end with a newline, or the shell prompt follows on the same line`,
  );
  if (head.status < 400) return;
  assert.equal(
    (value as { status: number }).status,
    head.status,
    `${name} should repeat its status in the body`,
  );
}

/**
 * Asserts that the status and headers match the document. Returns the pointer to the media type, or
 * null if the response has no body.
 */
export function checkHead(head: ResponseHead): Pointer | null {
  const name = nameOf(head);
  const { pointer, headers, content } = findResponseDescription(head);
  const sent = new Map<string, string>();
  for (const [header, value] of head.headers)
    if (!TRANSPORT_HEADERS.includes(header)) sent.set(header, value);
  if (sent.has('access-control-allow-origin')) {
    const vary = sent.get('vary')?.split(', ') ?? [];
    assert(vary.includes('Origin'), `${name} allows an origin but lacks Vary: Origin`);
    const others = vary.filter((field) => field !== 'Origin');
    if (others.length === 0) sent.delete('vary');
    else sent.set('vary', others.join(', '));
    for (const header of CORS_HEADERS) sent.delete(header);
  }
  for (const [header, { isRequired, isInteger, schema }] of headers) {
    const text = sent.get(header);
    sent.delete(header);
    assert(text !== undefined || !isRequired, `${name} lacks the header ${header}`);
    if (text === undefined) continue;
    const value = isInteger && /^(0|[1-9]\d*)$/.test(text) ? Number(text) : text;
    checkValue(schema, value, `${header} of ${name}`);
  }
  // The document's introduction describes it for all responses.
  sent.delete('node-protocol');
  const type = sent.get('content-type');
  sent.delete('content-type');
  assert.deepEqual([...sent.keys()], [], `${name} has headers that ${pointer} does not describe`);
  if (content.size === 0) {
    assert.equal(type, undefined, `${name} has no body, so it should have no Content-Type`);
    return null;
  }
  const mediaType = content.get(type ?? '');
  assert(
    mediaType !== undefined,
    `${name} has the undocumented media type ${type}; ${pointer} has ${[...content.keys()]}`,
  );
  return mediaType;
}

/**
 * Asserts that a complete body matches its media type. Returns the parsed value if the body is
 * JSON.
 */
export function checkContent(mediaType: Pointer, body: string, name: string): unknown {
  const isJson = /~1(problem%2B)?json$/.test(mediaType);
  const value = isJson ? parseJson(body, name) : body;
  if (mediaType.endsWith('event-stream')) {
    for (const block of partsOf(body, '\n\n', name)) checkEvent(mediaType, block, name);
    return value;
  }
  checkValue(`${mediaType}/schema`, value, `the body of ${name}`);
  if (mediaType.includes('x-ndjson')) {
    for (const line of partsOf(body, '\n', name)) {
      // A bulk stream and a read stream respond to a ping with a blank line.
      if (line === '' && /~1(appends|reads)\//.test(mediaType)) continue;
      checkValue(`${mediaType}/x-item-schema`, parseJson(line, name), `a line of ${name}`);
    }
  }
  return value;
}

/** Splits a body into items, each of which must end with `end`. */
function partsOf(body: string, end: string, name: string): string[] {
  const parts = body.split(end);
  assert.equal(parts.pop(), '', `the last item of ${name} is truncated`);
  return parts;
}

/** Asserts that one event, without its terminating blank line, matches its media type. */
export function checkEvent(mediaType: Pointer, block: string, name: string): void {
  const label = `an event of ${name}`;
  const lines = block.split('\n').filter((line) => !line.startsWith(':'));
  if (lines.length === 0) return;
  const fields = lines.map((line) => {
    const [, field, value] = /^(\w+): (.*)$/.exec(line) ?? [];
    assert(field !== undefined && value !== undefined, `${label} has the malformed line '${line}'`);
    return [field, value] as const;
  });
  // The first event may carry the id of the tail's start position before its own id.
  const [[first] = [], [second] = []] = fields;
  const ownFields = first === 'id' && second === 'id' ? fields.slice(1) : fields;
  const event = Object.fromEntries(ownFields);
  assert.equal(Object.keys(event).length, ownFields.length, `${label} repeats a field`);
  const item = itemOf(mediaType, event, label);
  checkValue(item, event, label);
  if (event.data === undefined) return;
  const data = parseJson(event.data, label);
  checkValue(`${item}/properties/data/contentSchema`, data, `the data of ${label}`);
  checkValue(`${mediaType}/schema`, data, `the data of ${label}`);
}

/** The pointer to the schema for this type of event. */
function itemOf(mediaType: Pointer, event: Record<string, unknown>, label: string): Pointer {
  const { pointer, value } = lookUp(`${mediaType}/x-item-schema`);
  const items = ((value.oneOf as unknown[] | undefined) ?? []).map((_, index) =>
    lookUp(`${pointer}/oneOf/${index}`),
  );
  if (items.length === 0) return pointer;
  const item = items.find(({ value: { properties } }) => {
    const hasData = properties.data !== undefined;
    return properties.event?.const === event.event && hasData === (event.data !== undefined);
  });
  assert(
    item !== undefined,
    `${label} has an event type that ${pointer} does not list: ${event.event}`,
  );
  return item.pointer;
}

/** Names a response in failure messages. */
export function nameOf({ method, target, status }: ResponseHead): string {
  return `${status} to ${method} ${target.slice(0, 100)}`;
}

function parseJson(text: string, label: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    assert.fail(`invalid JSON in ${label}: ${text.slice(0, 500)}`);
  }
}

function findResponseDescription(head: ResponseHead): ResponseDescription {
  const { method, target, status } = head;
  const path = target.replace(/^https?:\/\/[^/?]*/i, '').replace(/\?.*$/s, '') || '/';
  const operation = operationAt(method, path);
  const key = `${status} ${operation}`;
  let response = responses.get(key);
  if (response === undefined) {
    const { responses: all } = lookUp(operation).value;
    const code = String(status) in all ? String(status) : 'default';
    response = readResponse(`${operation}/responses/${code}`);
    responses.set(key, response);
  }
  return response;
}

function readResponse(place: Pointer): ResponseDescription {
  const { value, pointer } = lookUp(place);
  const headers = Object.keys(value.headers ?? {}).map((name) => {
    const header = lookUp(`${pointer}/headers/${escapeSegment(name)}`);
    const schema = lookUp(`${header.pointer}/schema`);
    const isRequired = header.value.required === true;
    const isInteger = schema.value.type === 'integer';
    return [name.toLowerCase(), { isRequired, isInteger, schema: schema.pointer }] as const;
  });
  const content = Object.keys(value.content ?? {}).map((type) => {
    return [type, `${pointer}/content/${escapeSegment(type)}`] as const;
  });
  return { pointer, headers: new Map(headers), content: new Map(content) };
}
