"""The exceptions that the client raises, and those that a handler raises."""

from __future__ import annotations

import math
from datetime import timedelta
from urllib.error import HTTPError

from ._arguments import _convert_to_ms
from ._settings import SNOOZE_MS_MAX, UNIX_TIME_MS_MIN


class ConflictError(HTTPError):
    """The `unless` of an append is not met (412), so nothing was appended."""

    # "match", "trimmed", "cut" or "other-log". It replaces the read-only property of HTTPError.
    reason: str = ""  # pyright: ignore[reportIncompatibleMethodOverride]
    seq: int | None = None  # The newest match.


class Cancelled(Exception):
    """A handler raises this to release its message when its worker is stopping. No attempt is counted."""


class Snooze(Exception):
    """A handler raises this to get its message again after `ms` milliseconds, or a timedelta. No attempt is counted.

    A negative wait is 0, and the longest is 366 days. Raises ValueError above 50 years, as for a Unix time.
    """

    def __init__(self, ms: float | timedelta) -> None:
        wait_ms = _convert_to_ms(ms)
        try:
            self.ms: int = math.ceil(min(max(wait_ms, 0), SNOOZE_MS_MAX))
        except (TypeError, ValueError):
            raise TypeError(f"Snooze needs a number of milliseconds or a timedelta; got {ms!r}") from None
        if UNIX_TIME_MS_MIN < wait_ms < math.inf:
            raise ValueError(f"Snooze takes a wait, not a time; got {ms!r}, which is more than 50 years")
        super().__init__(self.ms)


class PermanentError(Exception):
    """A handler raises this when no retry can succeed. Its message becomes a dead letter at once."""


class _Fatal(Exception):
    """Wraps an error that every other message would get too. The worker releases its message, and raises the error."""


class _Stopped(Exception):
    """The worker began to stop while a request was being retried."""


class _InputExpired(Exception):
    """The master has rejected a result, because its log does not have the result's input."""


class _LoopBlocked(Exception):
    """An async handler could not start within its timeout, so its message is not at fault."""
