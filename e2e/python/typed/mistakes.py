"""Mistakes that a type checker must find. In strict mode, mypy fails if a line lacks the error that it ignores."""

from __future__ import annotations

import replicated_log
from replicated_log import Delivery, Log, Result, Snooze

log = Log("8080")


def takes_text(message: str) -> None: ...


def handle(delivery: Delivery) -> Result:
    print(delivery["attempts"])  # type: ignore[typeddict-item]
    return {"message": "done", "tag": ["done"]}  # type: ignore[typeddict-unknown-key]


Log(["8080", "8081"])  # type: ignore[arg-type]
log.append({"type": "paid"})  # type: ignore[arg-type]
log.append(b"paid")  # type: ignore[arg-type]
log.append("a", w="most")  # type: ignore[arg-type]
log.append("a", expected_length=0)  # type: ignore[call-arg]
log.append("a", tags="paid")  # type: ignore[arg-type]
log.append("a", tags={"paid"})  # type: ignore[arg-type]
log.append("a", unless={"tag": ["paid"]})  # type: ignore[arg-type]
print(log.append("a")["sequence"])  # type: ignore[typeddict-item]
takes_text(log.append("a")["seq"])  # type: ignore[arg-type]
print(log.read()[0]["message"])  # type: ignore[index]
log.read(tags="paid")  # type: ignore[arg-type]
print(next(log.follow())["message"])  # type: ignore[typeddict-item]
print(log.decide(["a"], lambda entries: None)["seq"])  # type: ignore[index]
log.decide(["a"], lambda entries: "paid")  # type: ignore[arg-type, return-value]
log.decide(["a"], lambda entries: {"message": entries[0]["text"]})  # type: ignore[typeddict-item]
log.consume("a", takes_text)  # type: ignore[type-var]
log.consume("a", lambda delivery: print(delivery["mesage"]))  # type: ignore[typeddict-item]
log.consume("a", handle, order_by="order:")  # type: ignore[call-arg]
log.consume("a", handle, concurrency="4")  # type: ignore[arg-type]
log.consume("a", handle, delayMs="30m")  # type: ignore[arg-type]
log.reset_consumer("a", from_="start")  # type: ignore[arg-type]
print(log.pause_consumer("a")["in_flight"])  # type: ignore[typeddict-item]
Snooze("10m")  # type: ignore[arg-type]
replicated_log.WAIT_S = "3"  # type: ignore[assignment]
