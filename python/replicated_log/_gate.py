"""Isolates a message that may crash the process from the other workers."""

from __future__ import annotations

import os
import threading
import time


class _Gate:
    """Lets one of a process's workers of a consumer run alone. A crash costs an attempt in all of them."""

    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.active: set[object] = set()  # The workers that may hold a message.
        self.owner: object = None  # The worker that runs alone, or waits to.
        self.give_up_at = 0.0

    def enter(self, worker: object, timeout: float) -> bool:
        """Returns whether the worker may pull, after waiting for at most `timeout` seconds."""
        with self.changed:
            if self.owner is worker and time.monotonic() > self.give_up_at:
                self.reopen(worker)
            may_pull = self.changed.wait_for(lambda: self.owner is None or self._is_alone(worker), timeout)
            if may_pull:
                self.active.add(worker)
            return may_pull

    def claim(self, worker: object, timeout: float) -> bool:
        """Returns whether the worker is alone now. Otherwise the others stop pulling, for at most `timeout` seconds."""
        with self.changed:
            if self.owner is None:
                self.owner, self.give_up_at = worker, time.monotonic() + timeout
            return self._is_alone(worker)

    def leave(self, worker: object) -> None:
        with self.changed:
            if worker in self.active:
                self.active.remove(worker)
                self.changed.notify_all()

    def reopen(self, worker: object) -> None:
        with self.changed:
            if self.owner is worker:
                self.owner = None
                self.changed.notify_all()

    def _is_alone(self, worker: object) -> bool:
        return self.owner is worker and self.active <= {worker}


# By process and consumer. The child of a fork has none of its parent's workers.
_gates: dict[tuple[int, str], _Gate] = {}


def _find_gate(name: str) -> _Gate:
    return _gates.setdefault((os.getpid(), name), _Gate())
