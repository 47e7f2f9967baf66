"""The jobs, the load and the command line that the programs of both systems share. `systems.ts` runs them."""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TypedDict

# The only argument is a JSON object: the `command`, its parameters, the server's `port` and the name of the `queue`.
OPTIONS = json.loads(sys.argv[1])
WAIT_S = OPTIONS.get("waitMs", 0) / 1000
# Unmeasured load before a slice, which opens the connections.
LEAD_IN_S = 0.2


class Job(TypedDict):
    id: str
    text: str


def create_job(number: int) -> Job:
    """Returns a job that has 100 bytes as JSON."""
    return {"id": f"{number:06}", "text": "x" * 72}


def open_journal() -> Callable[[Job], object]:
    """Returns a function that records a finished job, with the time in ms. Threads and forks can share it."""
    journal = os.open(OPTIONS["journal"], os.O_WRONLY | os.O_APPEND)
    return lambda job: os.write(journal, f"{job['id']} {time.monotonic() * 1000}\n".encode())


def measure_enqueues(enqueue: Callable[[Job], object], threads: int, duration_s: float) -> float:
    """Returns the enqueues per second of all threads together."""
    start = time.monotonic()

    def run_loop(_thread: int) -> int:
        count = 0
        while time.monotonic() < start + duration_s:
            enqueue(create_job(count))
            count += 1
        return count

    with ThreadPoolExecutor(threads) as pool:
        return sum(pool.map(run_loop, range(threads))) / (time.monotonic() - start)


def run_command(enqueue: Callable[[Job], object], work: Callable[[], object]) -> None:
    """`work` runs until the process is killed, `fill` stores a backlog, and `enqueue` prints its rate."""
    if OPTIONS["command"] == "work":
        work()
        return
    enqueue(create_job(0))  # Celery imports most of its modules in the first call.
    if OPTIONS["command"] == "fill":
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(enqueue, map(create_job, range(1, OPTIONS["jobs"]))))
    else:
        measure_enqueues(enqueue, OPTIONS["threads"], LEAD_IN_S)
        rate = measure_enqueues(enqueue, OPTIONS["threads"], OPTIONS["ms"] / 1000)
        print(json.dumps({"event": "measured", "perSecond": rate}))
