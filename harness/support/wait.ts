/** Tests poll for a condition with a deadline; they never sleep for a fixed time. */
export { DEADLINE_MS, waitFor } from '../../src/lib/launcher/wait.ts';

/** A `catch` handler that adds the state of the system to a timeout, which otherwise shows no cause. */
export function explainWith(describe: () => Promise<unknown>) {
  return async (cause: unknown): Promise<never> => {
    throw new Error(`${cause}; ${JSON.stringify(await describe().catch(String))}`, { cause });
  };
}
