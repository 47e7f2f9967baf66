"""The options of one `Log`, and what its calls share."""

from __future__ import annotations

from ._connections import _ConnectionPool


class _ClientState:
    """Put new private state here, because any new attribute of `Log` can collide with one of a program's subclass."""

    def __init__(self) -> None:
        self.raises_on_timeout = False
        self.pool: _ConnectionPool | None = None  # None for the process's default pool.
        self.written: tuple[str | None, int] = None, 0  # The log id and the highest seq of this client's appends.
        self.has_warned_of_trim = False
        self.has_warned_of_stale_history = False
        self.next_conflict_warning_at = 0.0
        self.next_outage_record_at = 0.0

    def record_write(self, log_id: str | None, seq: int) -> None:
        if log_id != self.written[0] or seq > self.written[1]:
            self.written = log_id, seq
