/**
 * The features that a node announces in heartbeats, because older versions must be kept from
 * dropping data that they do not know. The runtime gives a node that announces none an empty list.
 * Within one process, as in the simulator, the list is absent and means all features.
 */
export const FEATURES = [
  'tags',
  'consumers',
  'epoch-keys',
  'delays',
  'replay',
  'rates',
  'message-status',
] as const;
export type Feature = (typeof FEATURES)[number];

export function lacksFeature(announced: readonly string[] | undefined, feature: Feature): boolean {
  return announced !== undefined && !announced.includes(feature);
}
