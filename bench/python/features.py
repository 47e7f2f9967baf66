"""One feature of our Python client, for `features/python.ts`. Each line of stdin is a slice, and gets one of stdout."""

from __future__ import annotations

import json
import sys
import threading
import time
import uuid
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor

from replicated_log import Entry, Log, Result

# The only argument is a JSON object: the `feature`, its parameters, and the `nodes`.
OPTIONS = json.loads(sys.argv[1])
TAG = OPTIONS.get("tag")
ARRIVAL_DEADLINE_S = 60

log = Log(*OPTIONS["nodes"])
# The time of arrival, for each message that has been sent and has not arrived.
arrivals: dict[str, Future[float]] = {}
unexpected: list[str] = []
# The current wallet of each caller, and its number of events.
wallets: dict[int, tuple[str, int]] = {}


def create_message() -> str:
    return str(uuid.uuid4()).ljust(OPTIONS["messageBytes"], "x")


def time_append(_caller: int) -> float:
    start = time.perf_counter()
    log.append(create_message(), tags=[TAG], w="majority")
    return time.perf_counter() - start


def time_read(_caller: int) -> float:
    start = time.perf_counter()
    messages = log.read(f"from={OPTIONS['seq']}&limit=1&readConcern={OPTIONS['readConcern']}")
    if messages != [OPTIONS["message"]]:
        raise RuntimeError(f"a read has returned {messages}")
    return time.perf_counter() - start


def time_decision(caller: int) -> float:
    wallet, charges = wallets.pop(caller, (f"wallet:{uuid.uuid4()}", 0))

    def charge(history: list[Entry]) -> Result:
        if len(history) != charges:
            raise RuntimeError(f"{wallet} has {len(history)} charges, not {charges}")
        return {"message": create_message(), "tags": [wallet, TAG]}

    start = time.perf_counter()
    log.decide([wallet], charge, w="majority")
    if charges + 1 < OPTIONS["historyLength"]:
        wallets[caller] = (wallet, charges + 1)
    return time.perf_counter() - start


def time_delivery(_caller: int) -> float:
    message = create_message()
    arrival = arrivals[message] = Future()
    start = time.perf_counter()
    log.append(message, tags=[TAG], w="majority")
    return arrival.result(ARRIVAL_DEADLINE_S) - start


def record_arrival(message: str) -> None:
    """Never raises, because a worker would only retry the message."""
    arrival = arrivals.pop(message, None)
    if arrival is None:
        unexpected.append(message)
    else:
        arrival.set_result(time.perf_counter())


def follow() -> None:
    for event in Log(*OPTIONS["nodes"]).follow(tags=[TAG]):
        record_arrival(event["message"] if "seq" in event else "a reset")


def work() -> None:
    Log(*OPTIONS["nodes"]).consume(
        TAG, lambda delivery: record_arrival(delivery["message"]), concurrency=OPTIONS["callersMax"], tags=[TAG]
    )


def run_slice(pool: ThreadPoolExecutor, call: Callable[[int], float], line: str) -> str:
    """Each caller makes one unmeasured call, and then at least one more, as in `features/slices.ts`."""
    limits = json.loads(line)
    callers = range(limits["callers"])
    list(pool.map(call, callers))
    ends_at = time.perf_counter() + limits["ms"] / 1000
    times_s: list[float] = []

    def run_caller(caller: int) -> None:
        times_s.append(call(caller))
        while time.perf_counter() < ends_at and len(times_s) < limits["callsMax"]:
            times_s.append(call(caller))

    list(pool.map(run_caller, callers))
    return json.dumps({"calls": len(callers) + len(times_s), "meanMs": 1000 * sum(times_s) / len(times_s)})


# Each makes one call for the caller with this index, and returns its seconds.
CALLS = {"append": time_append, "read": time_read, "tail": time_delivery, "job": time_delivery, "decide": time_decision}
RECEIVERS = {"tail": follow, "job": work}


def main() -> None:
    feature = OPTIONS["feature"]
    if feature in RECEIVERS:
        threading.Thread(target=RECEIVERS[feature], daemon=True).start()
    with ThreadPoolExecutor(OPTIONS["callersMax"]) as pool:
        for line in sys.stdin:
            print(run_slice(pool, CALLS[feature], line), flush=True)
    if unexpected:
        raise RuntimeError(f"a repeated or unknown message has arrived: {unexpected[0]}")


main()
