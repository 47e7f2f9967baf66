/** The form of log ids. */

/** Begins the log id that a restore generates. */
export const RESTORED_PREFIX = 'restored-';
