/** The writer of a message. Responses have it as `by`, and only filters have it as a tag. */

export const WRITER_PREFIX = '~by:';

/**
 * The tags that a filter or `orderBy` is compared with. Never show or append them as tags.
 * @param {string[]} tags @param {string | undefined} by
 */
export function listFilterTags(tags, by) {
  return by === undefined ? tags : [...tags, WRITER_PREFIX + by];
}

/**
 * `with paid and written by billing, or with refund`
 * @param {string[][]} alternatives @param {'with' | 'tagged'} lead the word before the tags
 */
export function describeFilter(alternatives, lead) {
  const isWriter = (/** @type {string} */ tag) => tag.startsWith(WRITER_PREFIX);
  const hasWriter = alternatives.flat().some(isWriter);
  const phrases = alternatives.map((all, i) => {
    const tags = all.filter((tag) => !isWriter(tag)).join(' and ');
    const writers = all.filter(isWriter).map((tag) => tag.replace(WRITER_PREFIX, 'written by '));
    const needsLead = tags !== '' && (i === 0 || hasWriter);
    return [needsLead ? `${lead} ${tags}` : tags, ...writers].filter(Boolean).join(' and ');
  });
  return phrases.join(', or ');
}
