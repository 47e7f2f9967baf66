"""Code that exists only so that programs written for earlier releases keep working. Such a program may:

- assign to a setting under its former name;
- rely on the names that a star import provided, or did not replace;
- override `append` in a subclass, and expect the results of handlers to pass through it.

This code is frozen: it can only guess what an override means, so another rule would break other released programs.
"""

from __future__ import annotations

import importlib
import inspect
import re
import sys
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from contextvars import ContextVar
from typing import Any, Protocol

from ._settings import TAIL_IDLE_S, WRONG_NODE
from ._types import _Json

# Former names of settings. If a program assigns to both names, the current name takes precedence.

SILENCE_S: float = TAIL_IDLE_S
ELSEWHERE: tuple[int, ...] = WRONG_NODE
_DEFAULT_TAIL_IDLE_S = TAIL_IDLE_S
_DEFAULT_WRONG_NODE = WRONG_NODE


def _get_tail_idle_s() -> float:
    return SILENCE_S if TAIL_IDLE_S == _DEFAULT_TAIL_IDLE_S else TAIL_IDLE_S


def _get_wrong_node_statuses() -> tuple[int, ...]:
    return ELSEWHERE if WRONG_NODE == _DEFAULT_WRONG_NODE else WRONG_NODE


# Star imports.

# A star import replaces only these names of a program. Do not add any: existing programs may use them for other things.
_REPLACING_NAMES = """
    Cancelled ConflictError Log Page PermanentError Snooze main
    ELSEWHERE JSON NDJSON SETTLE_S SILENCE_S TAIL_IDLE_S TLS_HINTS WAIT_S WRONG_NODE
    Any BytesIO Callable HTTPConnection HTTPError HTTPException HTTPResponse HTTPSConnection Iterator
    annotations atexit contextmanager json os quote random re ssl suppress sys threading time urlsplit uuid warnings
"""
# Earlier versions imported these names, so a star import provided them.
_FORMER_IMPORTS = {"Request": "urllib.request", "Sequence": "collections.abc", "urlopen": "urllib.request"}


def _create_module_getattr(namespace: Mapping[str, object]) -> Callable[[str], object]:
    """The `__getattr__` of the module with these globals."""

    def get_attribute(name: str) -> object:
        # Each importer gets its own `__all__`: one has its own `datetime`, and another relies on this module's.
        if name == "__all__":
            taken = sys._getframe(1).f_globals.keys() - _REPLACING_NAMES.split()
            return [one for one in (*namespace, *_FORMER_IMPORTS) if not one.startswith("_") and one not in taken]
        if name in _FORMER_IMPORTS:
            return getattr(importlib.import_module(_FORMER_IMPORTS[name]), name)
        raise AttributeError(f"module {namespace['__name__']!r} has no attribute {name!r}")

    return get_attribute


# Overrides of `append`. A handler's result passes through an override that forwards the idempotency key.

# The thread that completes an override's `Future` may be blocked by the worker itself.
_FUTURE_WAIT_S = 5
# The usual names of `*args`. Others, such as `*tags`, may give the arguments another meaning.
_GENERIC_VARIADIC = re.compile(r"_*(\w|\w*arg(s|v|uments)?|rest|pos|positionals?|params|extras?|more|others?)")


class _Appender(Protocol):
    """The part of `Log` that appends results. An override of `append` may have any signature."""

    nodes: list[str]

    def append(self, *args: Any, **terms: Any) -> object: ...
    def _append(self, message: Any, key: Any, terms: Mapping[str, object], timeout: float | None) -> object: ...


class _KeyNotForwarded(BaseException):
    """Stops an override that uses its second argument for something else. `except Exception` must not catch it."""


class _PendingResult:
    """A result on its way through `append`. It is no argument, because an override would take it for a term."""

    def __init__(self, key: str, preferences: str, gives_up: Callable[[], bool]) -> None:
        self.key = key
        self.preferences = preferences  # For `Prefer`; they name the result's input.
        self.gives_up = gives_up
        self.nodes: list[str] = []  # Those of the worker's client.
        self.must_come_first = False
        self.arguments: tuple[object, ...] = ()  # The message and the key, if the override takes them in `*args`.
        self.has_arrived = False

    def claim(self, nodes: list[str], message: object, key: str) -> bool:
        """Whether an append is this result. An override may add a prefix to the key, and may append other messages."""
        # Another cluster would reject a result of this one's input.
        is_own_cluster = any(node in self.nodes for node in nodes)
        if self.key in key:
            self.has_arrived = True
            return is_own_cluster
        parts = [message, *message] if isinstance(message, list) else [message]
        lacks_key = is_own_cluster and any(part in self.arguments for part in parts)
        if (self.must_come_first or lacks_key) and not self.has_arrived:
            raise _KeyNotForwarded
        return False


_pending_result: ContextVar[_PendingResult | None] = ContextVar("pending_result", default=None)


class _ResultWriter:
    """Appends the results of one worker."""

    def __init__(self, log: _Appender) -> None:
        self.log = log
        self.forwards_key: bool | None = None  # None until a call has shown it.
        self.sets_w = False

    def append(self, message: Any, fields: _Json, result: _PendingResult) -> None:
        result.nodes = self.log.nodes
        token = _pending_result.set(result)
        try:
            if self.forwards_key is False or not self._try_override(message, fields, result):
                timeout = fields.pop("timeout", None)
                self.log._append(message, result.key, fields, timeout)
        finally:
            _pending_result.reset(token)

    def _try_override(self, message: Any, fields: _Json, result: _PendingResult) -> bool:
        """Calls `append`. Returns False if it does not take results, and has stored nothing."""
        terms = {**fields, "w": "majority"}
        if self.sets_w:
            del terms["w"]
        try:
            arguments = inspect.signature(self.log.append).bind(message, result.key, **terms).arguments
        except TypeError:
            return False
        # Only a call distinguishes `append(message, k)` from `append(topic, text)`.
        is_trial = not (self.forwards_key or _names_key(arguments, result.key))
        result.must_come_first = is_trial
        if any(isinstance(bound, tuple) and result.key in bound for bound in arguments.values()):
            result.arguments = (message, result.key)
        try:
            value: object = self.log.append(message, result.key, **terms)
        except _KeyNotForwarded:
            self.forwards_key = False
            return False
        except Exception as error:
            repeated = _find_repeated_keyword(error)
            if result.has_arrived or not (is_trial or repeated):
                raise
            if repeated != "w" or self.sets_w:
                return False
            self.sets_w = True
            return self._try_override(message, fields, result)
        if result.has_arrived:
            self.forwards_key = True
            return True
        if isinstance(value, Future) and not is_trial:
            return _wait_for_future(value)
        if inspect.iscoroutine(value):
            value.close()  # It may need the program's event loop.
        is_deferred = inspect.isawaitable(value) or inspect.isgenerator(value) or inspect.isasyncgen(value)
        return not (is_trial or is_deferred)


def _wait_for_future(future: Future[object]) -> bool:
    """Whether an append in another thread has finished in time. Raises its error."""
    done = threading.Event()
    future.add_done_callback(lambda _: done.set())
    if not done.wait(_FUTURE_WAIT_S):
        return False
    future.result()
    return True


def _names_key(arguments: Mapping[str, object], key: str) -> bool:
    """Whether the key is bound as in `Log.append`, or as in a generic wrapper such as `(*args, **kwargs)`."""
    names, values = list(arguments), list(arguments.values())
    if isinstance(values[0], tuple) and key in values[0]:
        return True
    if isinstance(values[1], tuple) and _GENERIC_VARIADIC.fullmatch(names[1]):
        return True
    return names[1] in ("key", "idempotency_key", "args")


def _find_repeated_keyword(error: Exception) -> str | None:
    """The term that an override passes twice, as in `super().append(message, key, w=2, **terms)`."""
    match = isinstance(error, TypeError) and re.search(r"multiple values for keyword argument '(\w+)'", str(error))
    return match[1] if match else None
