/**
 * Validates responses as the strictest generated client would: it rejects whatever the OpenAPI
 * document does not list.
 */
import { Ajv2020, type ErrorObject, type ValidateFunction } from 'ajv/dist/2020.js';
import { type GeneratedRequest, type OpenApiNode, resolved } from './requests.ts';

export interface HttpResponse {
  readonly status: number;
  readonly headers: Headers;
  /** For an event stream, only its first events. */
  readonly body: string;
}

/** The names of all fields anywhere in this part of an OpenAPI document. */
function fieldsIn(place: OpenApiNode): string[] {
  if (typeof place !== 'object' || place === null) return [];
  return [...Object.keys(place.properties ?? {}), ...Object.values(place).flatMap(fieldsIn)];
}

const unknownFieldOf = ({ params }: ErrorObject): string =>
  params.additionalProperty ?? params.unevaluatedProperty;

export class StrictClient {
  readonly #document: OpenApiNode;
  readonly #fields: ReadonlySet<string>;
  readonly #ajv = new Ajv2020({
    strict: false,
    allErrors: true,
    validateFormats: false,
    // These three only save time.
    validateSchema: false,
    inlineRefs: false,
    code: { optimize: false },
  });
  readonly #checks = new Map<string, ValidateFunction>();

  constructor(document: OpenApiNode) {
    this.#document = document;
    this.#fields = new Set(fieldsIn(document.components.schemas));
    this.#ajv.addSchema({ components: document.components }, 'document');
  }

  /** The violations in a response: one per unknown field, and one for any other schema error. */
  violations({ operation }: GeneratedRequest, { status, headers, body }: HttpResponse): string[] {
    const { responses } = operation;
    const response = resolved(this.#document, responses[status] ?? responses.default);
    const missing = Object.entries<OpenApiNode>(response.headers ?? {}).filter(([name, header]) => {
      return resolved(this.#document, header).required && !headers.has(name);
    });
    return [
      ...missing.map(([name]) => `no header ${name}`),
      ...this.#bodyViolations(response.content, headers.get('content-type'), body),
    ];
  }

  #bodyViolations(content: OpenApiNode = {}, type: string | null, body: string): string[] {
    if (type === null || !(type in content))
      return type === null && body === '' ? [] : [`the type ${type}`];
    const { schema, 'x-item-schema': item } = content[type];
    if (type.endsWith('json') && !item) return this.#jsonViolations(schema, body);
    if (type.endsWith('ndjson')) {
      return body.split(/\n(?=.)/).flatMap((line) => this.#jsonViolations(item, line));
    }
    if (type !== 'text/event-stream') return [];
    // Clients read the data of every event. SSE comments are not events.
    const events = body.split(/\n\n/).filter((block) => /^(?!:)./.test(block));
    return events.flatMap((event) =>
      this.#jsonViolations(schema, /^data: ?(.*)/m.exec(event)?.[1]),
    );
  }

  /** All schemas share the compiled components of the document. */
  #compile(schema: OpenApiNode = {}): ValidateFunction {
    const text = JSON.stringify(schema).replaceAll('"$ref":"#/', '"$ref":"document#/');
    const check = this.#checks.get(text) ?? this.#ajv.compile(JSON.parse(text) as object);
    this.#checks.set(text, check);
    return check;
  }

  #jsonViolations(schema: OpenApiNode, text = ''): string[] {
    const check = this.#compile(schema);
    const unknownFields = new Set<string>();
    for (;;) {
      let value: unknown;
      try {
        value = JSON.parse(text, (name, part) => (unknownFields.has(name) ? undefined : part));
      } catch {
        return [`no JSON: '${text}'`];
      }
      const countBefore = unknownFields.size;
      const errors = check(value) ? [] : (check.errors ?? []);
      for (const name of errors.map(unknownFieldOf))
        if (name && !this.#fields.has(name)) unknownFields.add(name);
      if (unknownFields.size > countBefore) continue;
      const others = errors.length === 0 ? [] : [this.#ajv.errorsText(errors)];
      return [...[...unknownFields].map((name) => `the new field ${name}`), ...others];
    }
  }
}
