/** The JSON form of an event, and the part of it that a schema gets. */

/** The fields that `pickFields` omits. */
export const RESERVED_FIELDS = ['type', 'traceparent', 'tracestate'];

export function pickFields({
  type: _,
  traceparent: _parent,
  tracestate: _state,
  ...fields
}: Readonly<Record<string, unknown>>) {
  return fields;
}

/** Undefined for a value without a JSON form. */
export function stringifyJson(value: unknown): string | undefined {
  try {
    return JSON.stringify(value);
  } catch {
    return undefined;
  }
}
