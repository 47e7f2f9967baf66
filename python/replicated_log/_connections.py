"""Pools of idle HTTP connections."""

from __future__ import annotations

import atexit
import os
import ssl
from http.client import HTTPConnection, HTTPSConnection
from urllib.parse import urlsplit
from weakref import WeakSet


class _ConnectionPool:
    """The connections of one TLS context. A client that trusts other CAs must not reuse them."""

    def __init__(self, context: ssl.SSLContext | None) -> None:
        self.context = context
        self.idle: dict[tuple[str, str | None], list[HTTPConnection]] = {}  # By node and proxy.
        _pools.add(self)

    def acquire(self, node: str, proxy: str | None) -> HTTPConnection:
        """Returns an idle connection, or a new one."""
        try:
            return self.idle[node, proxy].pop()
        except (KeyError, IndexError):
            pass
        target, via = urlsplit(node), urlsplit(proxy or node)
        host, port = str(via.hostname), via.port or (443 if via.scheme == "https" else 80)
        if target.scheme != "https":
            return HTTPConnection(host, port)
        connection = HTTPSConnection(host, port, context=self.context) if self.context else HTTPSConnection(host, port)
        if proxy:
            connection.set_tunnel(str(target.hostname), target.port or 443)
        return connection

    def release(self, node: str, proxy: str | None, connection: HTTPConnection) -> None:
        self.idle.setdefault((node, proxy), []).append(connection)

    def close_idle(self) -> None:
        while self.idle:
            for connection in self.idle.popitem()[1]:
                connection.close()

    __del__ = close_idle


_pools: WeakSet[_ConnectionPool] = WeakSet()
_default_pool = _ConnectionPool(None)


def _close_idle() -> None:
    for pool in list(_pools):
        pool.close_idle()


atexit.register(_close_idle)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_idle)  # The parent's connections stay open.
