"""A producer or a worker that uses our Python client. Like Celery, it serializes and parses each job."""

from __future__ import annotations

import asyncio
import json
import time

from jobs import OPTIONS, WAIT_S, Job, open_journal, run_command
from replicated_log import Delivery, Log

QUEUE = OPTIONS["queue"]

log = Log(OPTIONS["port"])
record = open_journal()


def enqueue(job: Job) -> None:
    log.append(json.dumps(job), tags=[QUEUE])


def handle(delivery: Delivery) -> None:
    if WAIT_S:
        time.sleep(WAIT_S)
    record(json.loads(delivery["message"]))


async def handle_async(delivery: Delivery) -> None:
    await asyncio.sleep(WAIT_S)
    record(json.loads(delivery["message"]))


def work() -> None:
    handler = handle_async if OPTIONS.get("isAsync") else handle
    log.consume(QUEUE, handler, concurrency=OPTIONS["concurrency"], tags=[QUEUE], from_="end")


run_command(enqueue, work)
