/**
 * How long a draft of one entity takes further commands. A long draft needs fewer appends, but blocks the
 * event loop, and conflicts with every event of another process. So the limit adapts, like a congestion window.
 */

const DRAFT_MS_MAX = 50;
const DRAFT_MS_MIN = 2;
const CONFLICT_FACTOR = 0.2;
const APPEND_FACTOR = 1.2;

export class DraftLimit {
  ms = DRAFT_MS_MAX;

  noteConflict(): void {
    this.ms = Math.max(this.ms * CONFLICT_FACTOR, DRAFT_MS_MIN);
  }

  noteAppend(): void {
    this.ms = Math.min(this.ms * APPEND_FACTOR, DRAFT_MS_MAX);
  }
}
