"""Calls in background threads."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable
from contextvars import copy_context
from functools import partial
from queue import SimpleQueue
from typing import Any

from ._settings import TICK_S


class _Call:
    """A call in another thread, with the context variables of its caller."""

    def __init__(self, function: Callable[..., object], *arguments: object) -> None:
        self.work = partial(copy_context().run, function, *arguments)
        self.done = threading.Event()
        self.value: Any = None
        self.error: BaseException | None = None

    def run(self) -> None:
        try:
            self.value = self.work()
        except BaseException as error:
            self.error = error
        self.done.set()

    def wait(self, timeout: float = float("inf"), interrupt: threading.Event | None = None) -> bool:
        """Returns whether the call has ended. It waits in steps, because a signal may not interrupt a wait.

        Raises KeyboardInterrupt when `interrupt` is set.
        """
        end = time.monotonic() + timeout
        while not self.done.wait(max(0, min(TICK_S, end - time.monotonic()))):
            if interrupt and interrupt.is_set():
                raise KeyboardInterrupt
            if time.monotonic() >= end:
                return False
        return True

    def result(self) -> Any:
        if self.error is not None:
            raise self.error
        return self.value


class _Thread:
    """Runs calls in order. Unlike the thread of an executor, it does not keep the process from exiting."""

    def __init__(self) -> None:
        self.calls: SimpleQueue[_Call | None] = SimpleQueue()
        self.process: int | None = None  # The process in which the thread runs. A fork does not copy it.

    def submit(self, function: Callable[..., object], *arguments: object) -> _Call:
        if self.process != os.getpid():
            self.process, self.calls = os.getpid(), SimpleQueue()
            threading.Thread(target=self._run, daemon=True).start()
        call = _Call(function, *arguments)
        self.calls.put(call)
        return call

    def close(self, clean_up: Callable[[], None] = lambda: None) -> None:
        """Ends the thread after its calls, of which `clean_up` is the last."""
        self.calls.put(_Call(clean_up))
        self.calls.put(None)

    def _run(self) -> None:
        while call := self.calls.get():
            call.run()
