/** `npm run openapi`: generates the JSON that every node serves from `openapi.yaml`. */
import { writeFileSync } from 'node:fs';
import { DESCRIPTION_FILE } from '../../src/lib/server/api/openapi.ts';
import { generateJson } from './source.ts';

writeFileSync(DESCRIPTION_FILE, generateJson());
