"""The client as a program:

python3 -m replicated_log append Hello
python3 -m replicated_log read
python3 -m replicated_log follow
"""

from __future__ import annotations

import json
import os
import sys

from ._client import Log


def main(command: str = "", *messages: str) -> None:
    nodes = os.environ.get("NODES", "http://127.0.0.1:8080,http://127.0.0.1:8081").split(",")
    log = Log(*nodes, token=os.environ.get("API_TOKEN"))
    if command == "append":
        for message in messages:
            print(json.dumps(log.append(message)))
    elif command == "read":
        print("\n".join(log.read()))
    elif command == "follow":
        for entry in log.follow():
            print(json.dumps(entry), flush=True)
    else:
        sys.exit(__doc__)


def _run_program() -> None:
    try:
        main(*sys.argv[1:])
    except (KeyboardInterrupt, OSError, ValueError) as error:
        sys.exit(f"{type(error).__name__}: {error}")
