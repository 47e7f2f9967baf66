/** Interleaves measurements, so that background load affects all of them alike. */

/**
 * Measures each subject once per round, and returns its samples. Every second round reverses the
 * order. An additional first round is a warm-up, and is discarded.
 */
export async function interleave<Subject, Sample>(
  subjects: readonly Subject[],
  rounds: number,
  measure: (subject: Subject, isWarmUp: boolean) => Promise<Sample>,
): Promise<Map<Subject, Sample[]>> {
  const samples = new Map(subjects.map((subject) => [subject, [] as Sample[]]));
  for (let round = 0; round <= rounds; round += 1) {
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
      const sample = await measure(subject, round === 0);
      if (round > 0) samples.get(subject)?.push(sample);
    }
  }
  return samples;
}
