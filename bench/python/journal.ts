/** A Python worker's journal has a line for each finished job: its number, and the time in ms. */

/** Ignores a line that is still being written. */
export function parseJournal(text: string) {
  const lines = text.split('\n').slice(0, -1);
  return lines.map((line) => {
    const [job, atMs] = line.split(' ');
    return { job: Number(job), atMs: Number(atMs) };
  });
}

/**
 * Returns the jobs per second after the first `leadInJobs`, so the worker's start does not count.
 * Throws unless each of the jobs, which are numbered from 0, has run exactly once.
 */
export function computeJobRate(journal: string, jobs: number, leadInJobs: number): number {
  const runs = parseJournal(journal);
  const finished = new Set(runs.map(({ job }) => job).filter((job) => job < jobs));
  if (finished.size !== jobs || runs.length !== jobs)
    throw new Error(`${finished.size} of ${jobs} jobs have run, in ${runs.length} handler calls`);
  const timesMs = runs.map(({ atMs }) => atMs).sort((a, b) => a - b);
  const elapsedMs = (timesMs[jobs - 1] as number) - (timesMs[leadInJobs - 1] as number);
  return (1000 * (jobs - leadInJobs)) / elapsedMs;
}
