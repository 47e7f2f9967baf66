/** Cached folders that several test processes may build at the same time. */
import * as fs from 'node:fs';
import { dirname } from 'node:path';

/** Creates a folder atomically, unless it exists. Of several processes, the first to finish wins. */
export async function createOnce(folder: string, fill: (draft: string) => unknown): Promise<void> {
  if (fs.existsSync(folder)) return;
  fs.mkdirSync(dirname(folder), { recursive: true });
  const draft = fs.mkdtempSync(`${folder}-draft-`);
  try {
    await fill(draft);
    fs.renameSync(draft, folder);
  } catch (error) {
    fs.rmSync(draft, { recursive: true, force: true });
    if (!fs.existsSync(folder)) throw error;
  }
}
