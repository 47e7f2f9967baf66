/**
 * Next.js ends a static render by rejecting `fetch`, and rejects every retry in that async context too.
 * The render's own call must throw that error unchanged. Work that calls share, such as the search for
 * the master or a bulk request, has only inherited the context, and continues outside it.
 */
import type { CancelScope } from './cancel-scope.ts';
import { captureContext } from './consume/async-context.ts';

const IMPORT_CONTEXT = captureContext();

/** Whether an error of `fetch` ends a render. */
export function isRenderEnd(error: unknown): boolean {
  const { digest, code, $$typeof }: Record<string, unknown> = Object(error);
  return (
    typeof digest === 'string' ||
    code === 'NEXT_STATIC_GEN_BAILOUT' ||
    $$typeof === Symbol.for('react.postpone')
  );
}

/**
 * Calls the global `fetch`, which it looks up each time, because tests and frameworks replace it.
 * @param scope if a render ends, so does the call of this scope
 */
export async function fetchInScope(
  url: string,
  init: RequestInit,
  scope?: CancelScope,
): Promise<Response> {
  try {
    return await fetch(url, init);
  } catch (error) {
    if (!isRenderEnd(error)) throw error;
    scope?.call?.abort(error);
    if (init.signal?.aborted) throw error;
    // A render may also have imported this module, so the context alone is not enough.
    const unpatched: typeof fetch = Reflect.get(fetch, '_nextOriginalFetch') ?? fetch;
    return IMPORT_CONTEXT.runInAsyncScope(() => unpatched(url, init));
  }
}
