"""Classifies a handler's exception, and formats it for a nack."""

from __future__ import annotations

import builtins
import inspect
import os
import re
import signal
import sys
import traceback
from contextlib import suppress
from typing import Any

from ._errors import Cancelled, PermanentError, Snooze
from ._frames import _is_own_frame
from ._settings import CAUSES_MAX, DETAIL_LENGTH_MAX, ERROR_LENGTH_MAX, STOP_SIGNALS, WRAPPERS_MAX


def _is_interrupt(error: BaseException) -> bool:
    """Whether the process is being stopped from outside, so that the message is not at fault."""
    if isinstance(error, KeyboardInterrupt):
        return True
    if isinstance(error, Exception):
        return False
    handlers = [getattr(signal.getsignal(number), "__code__", None) for number in STOP_SIGNALS]
    caller = None
    for frame, _ in traceback.walk_tb(error.__traceback__):
        # A signal handler may be wrapped, or may have uninstalled itself. Its arguments are a signal and its caller.
        _, rest, _, variables = inspect.getargvalues(frame)
        values = [*variables.values(), *(variables[rest] if rest and isinstance(variables.get(rest), tuple) else ())]
        has_signal = any(isinstance(value, int) and value in STOP_SIGNALS for value in values)
        if frame.f_code in handlers or (caller and has_signal and any(value is caller for value in values)):
            return True
        caller = frame
    return False


def _is_cancellation(error: BaseException) -> bool:
    return isinstance(error, (Cancelled, getattr(sys.modules.get("asyncio"), "CancelledError", Cancelled)))


def _find_outcome(error: BaseException | None) -> Snooze | PermanentError | None:
    """The outermost Snooze or PermanentError that an error wraps, as its explicit cause or as a group of one."""
    for _ in range(WRAPPERS_MAX + 1):
        if error is None or isinstance(error, (Snooze, PermanentError)):
            return error
        # The implicit context does not count: an error in a `finally` block is a failure of its own.
        is_group = isinstance(error, getattr(builtins, "BaseExceptionGroup", ()))
        members: Any = getattr(error, "exceptions", ()) if is_group else ()
        error = members[0] if len(members) == 1 else error.__cause__
    return None


def _format_error(error: BaseException) -> str:
    """The type, text, code, causes and frame of an error. A long text is shortened to leave room for the rest."""
    details = _format_code(error)
    cause = _find_cause(error)
    for _ in range(CAUSES_MAX):
        if cause is not None:
            details += f"; cause: {_shorten(_format_text(cause), DETAIL_LENGTH_MAX)}{_format_code(cause)}"
            cause = _find_cause(cause)
    frames = [one for one in traceback.walk_tb(error.__traceback__) if not _is_own_frame(one[0])]
    # A frame of the program says more than one in the standard library.
    library = os.path.dirname(os.__file__)
    is_standard = re.compile(f"<frozen |{re.escape(library)}(?!.*-packages)").match
    for frame, line in ([one for one in frames if not is_standard(one[0].f_code.co_filename)] or frames)[-1:]:
        place = f"{frame.f_code.co_name} ({frame.f_code.co_filename}:{line})"
        details += f"; at {_shorten(place[::-1], DETAIL_LENGTH_MAX)[::-1]}"  # The end has the file name and the line.
    return _shorten(_format_text(error), ERROR_LENGTH_MAX - len(details.encode("utf-16-le")) // 2) + details


def _format_text(error: BaseException) -> str:
    with suppress(Exception):  # `__str__` may raise.
        return f"{type(error).__name__}: {error}"
    return type(error).__name__


def _format_code(error: BaseException) -> str:
    """Empty if the error has no code, or its text already shows it."""
    for name in ("code", "errno", "status_code", "sqlstate", "pgcode", "sqlite_errorname"):
        with suppress(Exception):
            code = getattr(error, name)
            if isinstance(code, (int, str)):
                is_shown = re.search(rf"(?<!\w){re.escape(str(code))}(?!\w)", _format_text(error)[:DETAIL_LENGTH_MAX])
                return "" if is_shown else f" (code {_shorten(str(code), 40)})"
    return ""


def _find_cause(error: BaseException) -> BaseException | None:
    """The explicit cause of an error, the first error of a group, or the error that was being handled."""
    if error.__cause__ is not None:
        return error.__cause__
    with suppress(Exception):
        if isinstance(first := getattr(error, "exceptions", [None])[0], BaseException):
            return first
    return None if error.__suppress_context__ else error.__context__


def _shorten(text: str, length: int) -> str:
    """At most `length` UTF-16 code units, as nodes count them, without lone surrogates."""
    return text[:length].encode("utf-16-le", "replace")[: 2 * length].decode("utf-16-le", "ignore")
