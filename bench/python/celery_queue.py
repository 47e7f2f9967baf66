"""A producer or a worker that uses Celery on Redis, without a result backend and with the default prefetch."""

from __future__ import annotations

import time

from celery import Celery
from jobs import OPTIONS, WAIT_S, Job, open_journal, run_command

app = Celery(broker=f"redis://127.0.0.1:{OPTIONS['port']}")
app.conf.update(
    task_default_queue=OPTIONS["queue"],
    task_acks_late=True,  # As with our worker, a job survives a crash during its handler.
    task_ignore_result=True,
    broker_pool_limit=max(10, OPTIONS.get("threads", 0)),  # No thread waits for a connection.
)
record = open_journal()


@app.task(name="handle")
def handle(job: Job) -> None:
    if WAIT_S:
        time.sleep(WAIT_S)
    record(job)


def work() -> None:
    pool = [f"--pool={OPTIONS['celeryPool']}", f"--concurrency={OPTIONS['concurrency']}"]
    app.worker_main(["--quiet", "worker", *pool, "--without-gossip", "--without-mingle", "--without-heartbeat"])


run_command(handle.delay, work)
