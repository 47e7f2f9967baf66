/** Interleaves measurements, so that background load affects all of them alike. */

/**
 * Measures each subject once per repetition, and returns its samples. Every second repetition reverses the
 * order. An additional first repetition is a warm-up, and is discarded.
 */
export async function interleave<Subject, Sample>(
  subjects: readonly Subject[],
  repetitions: number,
  measure: (subject: Subject, isWarmUp: boolean) => Promise<Sample>,
): Promise<Map<Subject, Sample[]>> {
  const samples = new Map(subjects.map((subject) => [subject, [] as Sample[]]));
  for (let repetition = 0; repetition <= repetitions; repetition += 1) {
    for (const subject of repetition % 2 === 0 ? subjects : subjects.toReversed()) {
      const sample = await measure(subject, repetition === 0);
      if (repetition > 0) samples.get(subject)?.push(sample);
    }
  }
  return samples;
}
