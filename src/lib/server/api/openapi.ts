/**
 * `GET /openapi.json`: the API description, pretty-printed. The file is generated from
 * `openapi.yaml` (`npm run openapi`), and the tests validate every response against it.
 */
import type { Route } from '../http/inbound/server.ts';
import { readSourceFile, staticRoute } from '../http/inbound/static-response.ts';

export const DESCRIPTION_FILE = new URL('openapi.json', import.meta.url);

/** The route of `GET /openapi.json`. */
export function openapiRoute(): Route {
  const text = `${JSON.stringify(JSON.parse(readSourceFile(DESCRIPTION_FILE)), null, 2)}\n`;
  return staticRoute('/openapi.json', 'application/json', text);
}
