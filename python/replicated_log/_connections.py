"""Pools of idle HTTP connections."""

from __future__ import annotations

import atexit
import os
import re
import ssl
import time
from contextlib import suppress
from http.client import HTTPConnection, HTTPResponse, HTTPSConnection
from urllib.parse import urlsplit
from weakref import WeakSet

from ._settings import _KEEP_ALIVE_S


class _ConnectionPool:
    """The connections of one TLS context. A client that trusts other CAs must not reuse them."""

    def __init__(self, context: ssl.SSLContext | None) -> None:
        self.context = context
        # By node and proxy, each with the time at which the node closes it.
        self.idle: dict[tuple[str, str | None], list[tuple[HTTPConnection, float]]] = {}
        _pools.add(self)

    def acquire(self, node: str, proxy: str | None) -> HTTPConnection:
        """Returns an idle connection, or a new one."""
        with suppress(KeyError, IndexError):
            while True:
                idle, expires_at = self.idle[node, proxy].pop()
                if time.monotonic() < expires_at:
                    return idle
                idle.close()  # A network that has dropped it would not report the node's close.
        target, via = urlsplit(node), urlsplit(proxy or node)
        host, port = str(via.hostname), via.port or (443 if via.scheme == "https" else 80)
        if target.scheme != "https":
            return HTTPConnection(host, port)
        connection = HTTPSConnection(host, port, context=self.context) if self.context else HTTPSConnection(host, port)
        if proxy:
            connection.set_tunnel(str(target.hostname), target.port or 443)
        return connection

    def release(self, node: str, proxy: str | None, connection: HTTPConnection, response: HTTPResponse) -> None:
        stated = re.search(r"\btimeout=(\d{1,9})", response.headers.get("Keep-Alive", ""))
        expires_at = time.monotonic() + (int(stated[1]) if stated else _KEEP_ALIVE_S)
        self.idle.setdefault((node, proxy), []).append((connection, expires_at))

    def close_idle(self) -> None:
        """Removes each connection before it closes it, because other threads may be acquiring them."""
        for connections in list(self.idle.values()):
            try:
                while True:
                    connections.pop()[0].close()
            except IndexError:  # Not `suppress`, which may be gone when the interpreter exits.
                pass

    __del__ = close_idle


_pools: WeakSet[_ConnectionPool] = WeakSet()
_default_pool = _ConnectionPool(None)


def _close_idle() -> None:
    for pool in list(_pools):
        pool.close_idle()


atexit.register(_close_idle)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_idle)  # The parent's connections stay open.
