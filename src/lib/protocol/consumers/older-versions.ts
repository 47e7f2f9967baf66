/** Recognizes that a node has rejected a consumer request only because its version is too old. */
import type { Feature } from '../cluster/features.ts';

/** The features of the last version whose 400 has no `features`. */
const UNANNOUNCED: readonly Feature[] = ['tags', 'consumers', 'epoch-keys', 'delays'];
/** Only its wording distinguishes the version before that. It is released, so the wording is fixed. */
const WITHOUT_DELAYS = /^unknown field '(delayMs|retryMs|snooze|permanent)'/;

/** The features that introduced the parts of a request. */
export interface NeededFeatures {
  readonly route?: Feature;
  /** For the fields of its body, and its query parameters. */
  readonly fields?: readonly Feature[];
}

/** The feature that the sender of a problem lacks; undefined if the problem has another cause. */
export function findMissingFeature(
  needs: NeededFeatures,
  problem: string | null,
  { features, detail, length }: Readonly<Record<string, unknown>>,
): Feature | undefined {
  // With `length`, the route exists and the message does not.
  if (problem === 'not-found') return length === undefined ? needs.route : undefined;
  if (problem !== 'bad-request') return undefined;
  if (features === undefined && WITHOUT_DELAYS.test(String(detail))) return 'delays';
  const known = Array.isArray(features) ? features : UNANNOUNCED;
  return needs.fields?.find((feature) => !known.includes(feature));
}
