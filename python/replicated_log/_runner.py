"""Runs handlers, synchronous or async, with their timeout."""

from __future__ import annotations

import inspect
import threading
from collections.abc import Callable
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, cast

from ._errors import _Fatal
from ._settings import ABANDONED_MAX, WAIT_S
from ._threads import _Call, _Thread
from ._types import Delivery

_cancellation: ContextVar[threading.Event] = ContextVar("cancellation")
_GENERATOR_TEXT = "a handler must not be or return a generator, whose body would not run; use return instead of yield"


class _Runner:
    """Calls a handler, awaits its value if necessary, and applies its timeout."""

    def __init__(self, handler: Callable[[Any], object], timeout_ms: float | None) -> None:
        if not callable(handler):
            raise TypeError("the second argument of consume must be a function")
        if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
            raise TypeError(_GENERATOR_TEXT)
        if timeout_ms is not None and not (isinstance(timeout_ms, (int, float)) and timeout_ms > 0):
            raise ValueError(f"handlerTimeoutMs must be a number above 0; got {timeout_ms!r}")
        self.handler = handler
        self.timeout_ms = timeout_ms
        self.thread, self.loop = _Thread(), _EventLoop()
        self.abandoned: list[_Call] = []

    def run(self, entry: Delivery, cancellation: threading.Event) -> object:
        if self.timeout_ms is None:
            return self._call(self.loop, entry, cancellation)
        self.abandoned = [call for call in self.abandoned if not call.done.is_set()]
        if len(self.abandoned) >= ABANDONED_MAX:
            raise _Fatal(RuntimeError(f"{ABANDONED_MAX} handlers have timed out and still run; restart the process"))
        call = self.thread.submit(self._call, self.loop, entry, cancellation)
        try:
            if not call.wait(self.timeout_ms / 1000):
                raise TimeoutError(f"the handler timed out after {self.timeout_ms} ms")
        except BaseException:
            # A thread cannot be killed, so the next message gets another.
            cancellation.set()
            self.loop.cancel()
            self.close()
            self.abandoned.append(call)
            self.thread, self.loop = _Thread(), _EventLoop()
            raise
        return call.result()

    def close(self) -> None:
        if self.timeout_ms is None:
            self.loop.close()
        else:
            self.thread.close(self.loop.close)

    def _call(self, loop: _EventLoop, entry: Delivery, cancellation: threading.Event) -> object:
        token = _cancellation.set(cancellation)
        try:
            # Only the value shows what is behind a lambda or a decorator.
            value: Any = self.handler(entry)
            while inspect.isawaitable(value):
                value = loop.run(value)
            is_new = inspect.isgenerator(value) and inspect.getgeneratorstate(value) == inspect.GEN_CREATED
            # The calls behind `executor.map` have started, and its generator only waits for them.
            if is_new and cast(Any, value).gi_frame.f_globals.get("__name__", "").startswith("concurrent.futures"):
                return list(value)
            if is_new or inspect.isasyncgen(value):
                raise _Fatal(TypeError(_GENERATOR_TEXT))
            return value
        finally:
            _cancellation.reset(token)


class _EventLoop:
    """One asyncio loop for all calls of an async handler, so that it can keep its connections."""

    def __init__(self) -> None:
        self.loop: Any = None
        self.task: Any = None

    def run(self, awaitable: Any) -> object:
        import asyncio  # Importing it takes longer than all other modules together.

        own_loop = awaitable.get_loop() if asyncio.isfuture(awaitable) else None
        try:
            blocked_loop = asyncio.get_running_loop()
        except RuntimeError:
            blocked_loop = None
        if blocked_loop:
            if inspect.iscoroutine(awaitable):
                awaitable.close()
            raise _Fatal(TypeError("consume blocks this event loop, so it cannot await a handler; call it in a thread"))
        if own_loop and own_loop.is_running():
            return None  # The handler has passed its work to the loop of another thread.
        if not own_loop:
            self.loop = self.loop or asyncio.new_event_loop()
        self.task = asyncio.ensure_future(awaitable, loop=own_loop or self.loop)
        try:
            return self.task.get_loop().run_until_complete(self.task)
        finally:
            self.task.cancel()  # A signal handler's exception leaves it pending.

    def cancel(self) -> None:
        """Cancels the running call, from another thread."""
        if self.task:
            with suppress(RuntimeError):  # The loop is closed.
                self.task.get_loop().call_soon_threadsafe(self.task.cancel)

    def close(self) -> None:
        if not self.loop:
            return
        import asyncio

        try:
            tasks = asyncio.all_tasks(self.loop)
            for task in tasks:
                task.cancel()
            if tasks:
                self.loop.run_until_complete(asyncio.wait(tasks, timeout=WAIT_S))
            self.loop.run_until_complete(self.loop.shutdown_asyncgens())
        finally:
            self.loop.close()
