/** The values of `w`. `write-concern.ts` decides when they are met. */

/** How many nodes, including the master, must store a message before it is acknowledged. */
export type WriteConcern = number | 'majority' | 'all';
