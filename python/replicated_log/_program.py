"""The client as a program: `python3 -m replicated_log`."""

from __future__ import annotations

import argparse
import json
import os
import sys

from ._arguments import _redact
from ._client import Log


def main(command: str = "", *messages: str) -> None:
    # Every argument of `append` is a message, even if it begins with a dash.
    # No other valid argument has an "@", and the parser's errors would print the password of a URL.
    words = [command, "--", *messages] if command == "append" else [_redact(word) for word in (command, *messages)]
    arguments = _create_parser().parse_args(words if command else [])
    nodes = os.environ.get("NODES", "http://127.0.0.1:8080,http://127.0.0.1:8081").split(",")
    log = Log(*nodes, token=os.environ.get("API_TOKEN"))
    if arguments.command == "append":
        for message in arguments.messages:
            print(json.dumps(log.append(message)))
    elif arguments.command == "read":
        print("\n".join(log.read()))
    else:
        for entry in log.follow():
            print(json.dumps(entry), flush=True)


def _create_parser() -> argparse.ArgumentParser:
    epilog = "NODES lists the nodes, separated by commas. API_TOKEN is the token, and SSL_CERT_FILE your own CA."
    parser = argparse.ArgumentParser(prog="replicated_log", epilog=epilog)
    commands = parser.add_subparsers(dest="command", required=True)
    append = commands.add_parser("append", add_help=False, help="append each argument as a message; print the receipts")
    append.add_argument("messages", metavar="MESSAGE", nargs="+", type=_decode_argument)
    commands.add_parser("read", help="print all messages")
    commands.add_parser("follow", help="print all entries as JSON, and wait for new ones")
    return parser


def _decode_argument(text: str) -> str:
    """In `sys.argv`, each byte that is invalid in the locale's encoding is a lone surrogate."""
    try:
        return text.encode(errors="surrogateescape").decode()
    except UnicodeError:
        raise argparse.ArgumentTypeError(f"{text!a:.100} is not valid UTF-8; nothing was appended") from None


def _run_program() -> None:
    try:
        main(*sys.argv[1:])
    except (KeyboardInterrupt, OSError, ValueError) as error:
        sys.exit(f"{type(error).__name__}: {error}")
