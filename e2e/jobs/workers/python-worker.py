"""The Python worker of the scenarios. Arguments: the master's URL, the settings as JSON, the notes file."""

import json
import os
import signal
import sys
import threading
import time

from replicated_log import Log, PermanentError, Snooze


class NoLuck(Exception):
    code = "E_LUCK"


def handle(entry: dict) -> object:
    message = entry["message"]
    with open(notes, "a") as file:
        print(entry["seq"], file=file)
    if message == "fail":
        raise ValueError("no luck")
    if message == "fail-with-cause":
        raise NoLuck("no luck") from ValueError("bad day")
    if message == "fail-permanently":
        raise PermanentError("no such user")
    if message.startswith("snooze "):
        raise Snooze(float(message[len("snooze ") :]))
    if message == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    if message == "suspend":
        os.kill(os.getpid(), signal.SIGSTOP)
    if message == "late-result":
        while not os.path.exists(f"{notes}.go"):
            time.sleep(0.01)
        return {"message": "done", "tags": ["result"]}
    if message == "exit":
        sys.exit(3)
    if message == "hang":
        threading.Event().wait()
    if message == "return-entry":
        return entry
    return json.loads(message[len("return ") :]) if message.startswith("return ") else None


url, settings, notes = sys.argv[1:]
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
Log(url).consume("jobs", handle, stop=stop, **json.loads(settings))
