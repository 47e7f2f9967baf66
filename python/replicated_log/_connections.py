"""The pool of idle HTTP connections."""

from __future__ import annotations

import atexit
import os
from http.client import HTTPConnection, HTTPSConnection
from urllib.parse import urlsplit

# Idle connections, by node and proxy.
_idle: dict[tuple[str, str | None], list[HTTPConnection]] = {}


def _connection(node: str, proxy: str | None) -> HTTPConnection:
    """An idle connection, or a new one."""
    try:
        return _idle[node, proxy].pop()
    except (KeyError, IndexError):
        pass
    is_secure = node.startswith("https:")
    kind = HTTPSConnection if is_secure else HTTPConnection
    target, via = urlsplit(node), urlsplit(proxy or node)
    connection = kind(str(via.hostname), via.port or (443 if via.scheme == "https" else 80))
    if proxy and is_secure:
        connection.set_tunnel(str(target.hostname), target.port or 443)
    return connection


def _close_idle() -> None:
    while _idle:
        for connection in _idle.popitem()[1]:
            connection.close()


atexit.register(_close_idle)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_idle)  # The parent's connections stay open.
