/** Cached folders that several test processes may build at the same time. */
import * as fs from 'node:fs';
import { dirname } from 'node:path';

/** Creates a folder atomically, unless it exists. Of several processes, the first to finish wins. */
export async function createOnce(folder: string, fill: (draft: string) => unknown): Promise<void> {
  if (fs.existsSync(folder)) return;
  fs.mkdirSync(dirname(folder), { recursive: true });
  using draft = fs.mkdtempDisposableSync(`${folder}-draft-`);
  try {
    await fill(draft.path);
    fs.renameSync(draft.path, folder);
  } catch (error) {
    if (!fs.existsSync(folder)) throw error;
  }
}
