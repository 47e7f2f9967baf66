"""An ordinary program that uses the installed package. It must pass a strict type checker, and run against a node."""

from __future__ import annotations

import json
import sys
import threading
import uuid
from collections.abc import Sequence
from contextlib import closing
from datetime import timedelta
from typing import Any

import replicated_log
from replicated_log import Condition, ConflictError, Delivery, Entry, Log, Page, Receipt, Result, Snooze

replicated_log.WAIT_S = 2.5
replicated_log.WRONG_NODE += (429,)

log = Log(*sys.argv[1:], token=None)
order = ["order:17"]


def place(tags: Sequence[str]) -> Receipt:
    unique: Condition = {"tags": tags, "allowTrimmed": True}
    return log.append(json.dumps({"total": 40}), uuid.uuid4(), w="majority", tags=tags, unless=unique)


def pay(entries: list[Entry]) -> Result | None:
    if any("paid" in entry.get("tags", []) for entry in entries):
        return None
    return {"message": "paid", "tags": [*order, "paid"]}


def count(entries: list[dict[str, Any]]) -> dict[str, Any] | None:
    return {"messages": [f"{len(entries)} events"], "tags": order}


print(place(order)["seq"] + 1, log.append(["a", "b"], tags=[["letter"], None], timeout=30).get("count"))
page: Page = log.read(tags=order)
print(json.loads(page[0])["total"], ",".join(log.read("last=2", tags=[("letter",), ("other",)])))

for decider in (pay, pay):
    receipt = log.decide(order, decider, w=1)
    print(receipt and receipt["seq"])
log.decide(order, count, key="count")
log.decide(order, lambda entries: {"message": entries[-1]["message"].upper(), "tags": order})

unless: Condition = {"tags": order, "after": page.position}
try:
    log.append("cancelled", tags=order, unless=unless)
except ConflictError as conflict:
    print(conflict.code, conflict.reason, conflict.seq)

for checkpoint in (None, page.position):
    with closing(log.follow(checkpoint)) as events:
        for event in events:
            if "reason" in event:
                sys.exit(f"reset to {event['from']}")
            print(event["seq"], len(event["message"]))
            break
first = next(log.follow(tags=["paid"]))
if "seq" in first:
    print(first["message"].upper())

stop = threading.Event()


def mail(delivery: Delivery) -> Result:
    if Log.cancellation().is_set():
        raise Snooze(timedelta(minutes=1))
    stop.set()
    return {"message": f"mailed {delivery['message']} in attempt {delivery['attempt']}", "tags": ("mailed",)}


async def index(delivery: dict[str, Any]) -> None:
    print("indexed", delivery["seq"])
    stop.set()


log.consume("mailer", mail, stop=stop, tags=["paid"], orderBy="order:", ackTimeoutMs=timedelta(minutes=1))
stop.clear()
log.consume("index", index, stop=stop, from_=2, handlerTimeoutMs=60_000, concurrency=1)
log.consume("idle", lambda delivery: print(delivery["idempotencyKey"]), stop=stop, from_="end")
print(log.read(tags=["mailed"]))

print(log.pause_consumer("mailer")["paused"], log.preview_consumer_reset("mailer", from_=1)["replayed"])
print(log.reset_consumer("mailer", since=timedelta(hours=1))["backlog"], log.resume_consumer("mailer")["from"])
