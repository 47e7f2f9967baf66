/**
 * Starts the baseline server (`floor` in the results) that the append scenarios are compared with.
 */
import { startScript } from '../measure/processes.ts';

export async function startFloor() {
  const { port, pid } = await startScript('bench/targets/floor.ts');
  return { port, pids: { floor: pid } };
}
