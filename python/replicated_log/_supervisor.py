"""Starts the workers of one call of `consume`, and ends them together."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable

from ._consumer import _Consumer
from ._errors import _Stopped
from ._event_loops import _EventLoop, _share_event_loop
from ._runner import _Handler, _Runner
from ._settings import _CONCURRENCY_MAX, _FATAL_GRACE_S, TICK_S
from ._threads import _Call
from ._types import _Json
from ._worker import _Worker


def _run_workers(consumer: _Consumer, settings: _Json, handler: _Handler, concurrency: int | None) -> None:
    if concurrency is not None and not (type(concurrency) is int and 1 <= concurrency <= _CONCURRENCY_MAX):
        raise ValueError(f"concurrency must be an integer from 1 to {_CONCURRENCY_MAX}; got {concurrency!r}")
    try:
        consumer.create(settings)
    except _Stopped:
        return
    if concurrency is None:
        _Worker(consumer, _Runner(handler, _EventLoop)).run()
        return
    with _share_event_loop() as create_loop:
        if concurrency == 1:
            _Worker(consumer, _Runner(handler, create_loop)).run()
        else:
            _run_in_threads(consumer, handler, create_loop, concurrency)


def _run_in_threads(consumer: _Consumer, handler: _Handler, create_loop: Callable[[], _EventLoop], count: int) -> None:
    """Ends after all workers have settled their messages, or at a second interrupt. Raises the first fatal error."""
    interrupt = threading.Event()
    runs: list[_Call] = []
    try:
        for _ in range(count):
            run = _Call(_Worker(consumer, _Runner(handler, create_loop, interrupt)).run)
            threading.Thread(target=run.run, daemon=True).start()
            runs.append(run)
        _await_workers(consumer, runs)
    except BaseException as error:  # Ctrl-C, or an exception from the program's signal handler.
        consumer.fatal_errors.append(error)
        raise
    finally:
        interrupt.set()
        for run in runs:
            run.wait()
    if consumer.fatal_errors:
        raise consumer.fatal_errors[0]
    for run in runs:
        run.result()  # The last ack of a stopping worker may have failed.


def _await_workers(consumer: _Consumer, runs: list[_Call]) -> None:
    """Returns early if a handler that hangs would hide a fatal error. After `stop`, handlers always finish."""
    give_up_at = float("inf")
    for run in runs:
        while not run.wait(TICK_S):
            if consumer.fatal_errors and not consumer.stop.is_set():
                give_up_at = min(give_up_at, time.monotonic() + _FATAL_GRACE_S)
            if time.monotonic() >= give_up_at:
                return
