/** Tests poll for a condition with a deadline; they never sleep for a fixed time. */
export { DEADLINE_MS, waitFor } from '../../src/lib/launcher/wait.ts';
