"""A client of the replicated log by Python's standard library alone, 3.8 or later. Copy it, or use it as a program:

    python3 examples/log.py append Hello
    python3 examples/log.py read
    python3 examples/log.py follow
"""

from __future__ import annotations

import atexit
import json
import os
import random
import re
import ssl
import sys
import time
import uuid
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from io import BytesIO
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlsplit

# A node waits so long for others before it says how far it is. So a dead connection is noticed.
WAIT_S = 3
# A tail gets a comment every 15 s.
SILENCE_S = 40
# A secondary of a fixed master takes no appends, and other nodes may not know the master yet.
ELSEWHERE = (405, 421)
# What to do where no connection by TLS can come about, by OpenSSL's reason.
TLS_HINTS = {
    "CERTIFICATE_VERIFY_FAILED": "SSL_CERT_FILE can name the file of an authority to trust",
    "WRONG_VERSION_NUMBER": "a node without TLS is called as http://",
    "RECORD_LAYER_FAILURE": "a node without TLS is called as http://",
}


class Log:
    """The log on these nodes. Threads may share it.

    A call goes on until a node has answered, and warns after 3 s. Where no attempt can help it ends at once, as with an
    HTTPError that says why a node refuses. It uses no HTTP proxy of the environment, but `proxy` if that is given.
    """

    def __init__(self, *nodes: str, token: str | None = None, proxy: str | None = None) -> None:
        self.nodes = [_url(node) for node in nodes if str(node).strip()]  # The one that answered last comes first.
        if not self.nodes:
            raise ValueError("a Log needs the address of a node, such as http://127.0.0.1:8080")
        self.headers = _authorization(token)
        self.proxy = _url(proxy) if proxy else None

    def append(self, message: str, key: str | None = None, *, timeout: float | None = None, **terms: object) -> dict:
        """Appends once, however often it has to ask. `w=2` and `expectedLength=7` are such terms.

        Returns when `w` nodes have it, or after `timeout` seconds: then fewer are in `acked`. Raises TimeoutError if no
        node has answered by then, and HTTPError if it is refused for good, as 412 when the log has another length.
        """
        key = str(key or uuid.uuid4())
        if not re.fullmatch("[ -~]{1,255}", key):
            raise ValueError(f"a key must be 1 to 255 printable ASCII characters; got {key!r}")
        headers = {"Content-Type": "application/json", "Idempotency-Key": json.dumps(key)}
        body = json.dumps({"message": message, **terms}).encode()
        attempts = _Attempts(self, timeout, len(body))
        hint = f"the message may be in the log: append it again with key={key!r}, and it is there once"
        has_warned = False
        try:
            while True:
                status, receipt = self._ask(attempts, "/messages", headers, body)
                if status != 202 or attempts.wait_s == 0:
                    return receipt
                if not has_warned:
                    has_warned = True
                    names = ", ".join(receipt["pending"])
                    _warn(f"message {receipt['seq']} is stored, and append waits for {names}; a smaller w does not")
        except HTTPError as error:
            if any(getattr(earlier, "code", 500) >= 500 for earlier in attempts.errors.values()):
                error.msg += f"; {hint}"
            raise
        except TimeoutError as error:
            raise TimeoutError(f"{error}; {hint}") from None
        except BaseException as error:  # The program gives up, by Ctrl+C or a signal of its own.
            error.args += (hint,)
            raise

    def read(self, query: str = "", *, timeout: float | None = None) -> list[str]:
        """The messages that a node shows: all, or those of a query such as `last=10`."""
        return self._ask(_Attempts(self, timeout, first_wait_s=_first_wait_s(query)), _path(query), {})[1]

    def follow(self, after: str = "", query: str = "") -> Iterator[dict]:
        """Every entry, and then each new one, also while nodes come and go. `after` is the `id` of the last one seen.

        An entry has `seq` and `message`. If entries are taken back, or are not kept any more, a dict with `from` and
        `reason` says from which seq on the next ones replace them.
        """
        after = str(after)
        newest = (0, 0)
        attempts = _Attempts(self, first_wait_s=_first_wait_s(query))
        for node in attempts:
            process = os.getpid()
            headers = {"Accept": "text/event-stream", "Last-Event-ID": after}
            try:
                with self._answer(node, _path(query), headers, None, attempts.silence_s, SILENCE_S) as answer:
                    attempts.silence_s = SILENCE_S
                    for event_id, entry in _events(answer, after):
                        attempts.succeeded()
                        if entry:
                            after = event_id
                            yield {**entry, "id": after}
                            attempts.heard()
                            if os.getpid() != process:
                                break  # After a fork the connection belongs to the other process.
                            continue
                        after = after or event_id  # `last=0` begins behind an id that comes alone.
                        if self._position(node) < newest:  # That of another node, some seconds ago.
                            raise HTTPException("it lacks what another node shows")
                        newest = self._position(random.choice(self.nodes))
                raise HTTPException("it has ended the tail")
            except (OSError, HTTPException) as error:
                attempts.failed(node, error)

    def _position(self, node: str) -> tuple[int, int]:
        """The epoch and the length of its log."""
        try:
            with self._answer(node, "/health", {}, None, 1) as answer:
                health = _parsed(answer.read(), dict)
                return health.get("epoch", 0), health.get("length", 0)
        except (OSError, HTTPException):
            return 0, 0

    def _ask(self, attempts: _Attempts, path: str, headers: dict, body: bytes | None = None) -> Any:
        """The status and the content of the first answer."""
        for node in attempts:
            wait = {"Prefer": f"wait={attempts.wait_s}"}
            try:
                with self._answer(node, path, {**headers, **wait}, body, attempts.silence_s) as answer:
                    parts = []
                    while part := answer.read(65536):
                        parts.append(part)
                        attempts.heard()
                content = _parsed(b"".join(parts), dict if body else list)
            except (OSError, HTTPException) as error:
                attempts.failed(node, error)
                continue
            attempts.succeeded()
            self.nodes = [node, *(other for other in self.nodes if other != node)]
            return answer.status, content

    @contextmanager
    def _answer(
        self, node: str, path: str, headers: dict, body: bytes | None, timeout_s: float, silence_s: float | None = None
    ) -> Iterator[HTTPResponse]:
        """Asks a node, which may be silent for `timeout_s`, and for `silence_s` once it has begun to answer.

        Raises HTTPError for a refusal. If all of the answer is read the connection is kept.
        """
        while True:
            connection = _connection(node, self.proxy)
            is_kept = connection.sock is not None
            connection.timeout = timeout_s
            if is_kept:
                connection.sock.settimeout(timeout_s)
            target = node + path if self.proxy and node.startswith("http:") else urlsplit(node).path + path
            try:
                connection.request("POST" if body else "GET", target, body, {**self.headers, **headers})
                sock = connection.sock
                answer = connection.getresponse()
                break
            except BaseException as error:
                connection.close()
                # A node closes a connection that was not used for some seconds.
                if not (is_kept and isinstance(error, (ConnectionError, ssl.SSLError))):
                    raise
        try:
            if not 200 <= answer.status < 300:
                raise _refusal(node + path, answer)
            sock.settimeout(silence_s or timeout_s)
            yield answer
        finally:
            if answer.isclosed() and connection.sock:
                _idle.setdefault((node, self.proxy), []).append(connection)
            else:
                answer.close()
                connection.close()


class _Attempts:
    """The attempts of one call: gives the nodes in turn, with pauses, and decides when to warn and when to end."""

    def __init__(self, log: Log, timeout: float | None = None, body_bytes: int = 0, first_wait_s: int = WAIT_S) -> None:
        self.log = log
        # A shorter wait in the first round over the nodes moves a read on sooner from a node that hangs.
        self.max_wait_s = first_wait_s if len(log.nodes) > 1 else WAIT_S
        self.body_bytes = body_bytes
        self.end = float("inf") if timeout is None else time.monotonic() + timeout
        self.silence_s = 0.0
        self.succeeded()

    @property
    def left_s(self) -> float:
        return max(0, self.end - time.monotonic())

    @property
    def wait_s(self) -> int:
        """How long a node may wait before it answers."""
        return round(min(self.max_wait_s, self.left_s))

    def heard(self) -> None:
        """Something came."""
        self.heard_at = time.monotonic()
        if self.heard_at > self.end + 1:
            raise TimeoutError("the time for an answer is up")

    def succeeded(self) -> None:
        self.heard()
        self.errors: dict[str, Exception] = {}
        self.failing_since = 0.0  # Not failing.
        self.has_warned = False
        self.pause_s = 0.05

    def failed(self, node: str, error: Exception) -> None:
        """Notes why a node did not answer. Raises what should end the call."""
        now = time.monotonic()
        was_silent = now - self.heard_at >= self.silence_s
        # A TimeoutError that comes early is not of the connection: a handler of a signal has raised it.
        if not _may_pass(error) or (isinstance(error, TimeoutError) and not error.errno and not was_silent):
            raise error
        if isinstance(error, ssl.SSLError) and error.reason in TLS_HINTS:
            error.strerror = f"{error.strerror}; {TLS_HINTS[error.reason]}"
        self.errors[node] = error
        reasons = "; ".join(f"{node}: {error}" for node, error in self.errors.items())
        if now >= self.end:
            raise TimeoutError(f"no answer in time: {reasons}")
        self.failing_since = self.failing_since or (self.heard_at if was_silent else now)
        if now - self.failing_since >= 3 and not self.has_warned:
            self.has_warned = True
            _warn(f"no answer for 3 s, asking again until there is one: {reasons}")

    def __iter__(self) -> Iterator[str]:
        while True:
            for node in self.log.nodes:
                # At first 1 s more, and 1 s for each MB. After the warning a slow node or link gets ten times as long.
                slowness_s = (10 if self.has_warned else 1) * (1 + self.body_bytes / 1e6)
                self.silence_s = min(self.max_wait_s + slowness_s, self.left_s + 1)
                self.heard()
                self.failing_since = self.failing_since or self.heard_at
                yield node
            self.max_wait_s = WAIT_S
            if all(map(_is_lasting, self.errors.values())):
                raise next(iter(self.errors.values()))
            time.sleep(min(self.pause_s, self.left_s))
            self.pause_s = min(2 * self.pause_s, 2)


# Connections that nobody uses now, by their node and proxy.
_idle: dict[tuple[str, str | None], list[HTTPConnection]] = {}


def _connection(node: str, proxy: str | None) -> HTTPConnection:
    """One that is idle, or a new one."""
    try:
        return _idle[node, proxy].pop()
    except (KeyError, IndexError):
        pass
    is_secure = node.startswith("https:")
    kind = HTTPSConnection if is_secure else HTTPConnection
    called, via = urlsplit(node), urlsplit(proxy or node)
    connection = kind(str(via.hostname), via.port or (443 if via.scheme == "https" else 80))
    if proxy and is_secure:
        connection.set_tunnel(str(called.hostname), called.port or 443)
    return connection


def _close_idle() -> None:
    while _idle:
        for connection in _idle.popitem()[1]:
            connection.close()


atexit.register(_close_idle)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_idle)  # Those of the parent stay open.


def _events(answer: HTTPResponse, after: str) -> Iterator[tuple[str, dict | None]]:
    """The events behind `after`, each as its id and its data. A comment has no data, nor has an id that comes alone."""
    expected = int(after.partition("-")[0]) + 1 if after else None
    event_id, data = "", None
    for line in answer:
        name, _, value = line.partition(b":")
        if name == b"id":
            event_id = value.strip().decode("latin-1")
        elif name == b"data":
            data = _parsed(value, dict)
        elif line == b"\n":
            entry, data = data, None
            seq = entry and entry.get("seq")
            if seq and expected and seq > expected:
                raise HTTPException(f"it leaves out seq {expected}")
            if seq and expected and seq < expected:
                continue  # It came before: a proxy may have dropped the `Last-Event-ID`.
            if entry:
                expected = seq + 1 if seq else entry["from"]
            yield event_id or str(expected - 1 if expected else ""), entry


def _parsed(text: bytes, kind: Any) -> Any:
    try:
        content = json.loads(text)
    except ValueError:
        content = None
    if not isinstance(content, kind) or (kind is dict and not content.keys() & {"seq", "from", "epoch"}):
        raise HTTPException("what came is not the answer of a node")
    return content


def _refusal(url: str, answer: HTTPResponse) -> HTTPError:
    """The error for an answer, with what its body says. The body can be read from it again."""
    body = answer.read(65536)
    try:
        problem = json.loads(body)
        reason = f"{problem['title']}: {problem['detail']}"
    except (ValueError, KeyError, TypeError):
        reason = answer.headers.get("Location", answer.reason)
    return HTTPError(url, answer.status, reason, answer.headers, BytesIO(body))


def _may_pass(error: Exception) -> bool:
    """Whether another node may do it, or this one later. After a 5xx nobody knows whether it was done; 507: full."""
    return not isinstance(error, HTTPError) or error.code in ELSEWHERE or (error.code >= 500 and error.code != 507)


def _is_lasting(error: Exception) -> bool:
    """Whether a node that fails so will never do it, so that nothing is left to try when all do."""
    if isinstance(error, ssl.SSLError):
        return error.reason in TLS_HINTS
    return isinstance(error, HTTPError) and error.code == 405


def _warn(text: str) -> None:
    """Warns at the line of the program that has called this module."""
    frame, level = sys._getframe(1), 2
    while frame.f_back and frame.f_globals is globals():
        frame, level = frame.f_back, level + 1
    warnings.warn(text, RuntimeWarning, stacklevel=level)


def _first_wait_s(query: str) -> int:
    """How long each node may wait for a read in the first round, in seconds. Only some queries ever wait."""
    return 1 if re.search("minSeq|last|linearizable", query) else 0


def _path(query: str) -> str:
    return "/messages?" + quote(query, safe="%&=+:,;/?@!$'()*")


def _url(node: str) -> str:
    """The address of a node. `8080` and `127.0.0.1:8080` are addresses as well."""
    text = str(node).strip()
    text = f"127.0.0.1:{text}" if text.isdigit() else text
    text = text if "://" in text else f"http://{text}"
    try:
        url = urlsplit(text)
        is_one = url.scheme in ("http", "https") and url.hostname and url.port != 0 and not re.search(r"[\s@?#]", text)
    except ValueError:  # As for a port with a letter.
        is_one = False
    if not is_one:
        raise ValueError(f"a node must be http://host:port; got {re.sub('//.*@', '//...@', text)!r}")
    return re.sub("/(messages|health)?/*$", "", url.geturl())


def _authorization(token: str | None) -> dict[str, str]:
    """The header for a token. One from a file may have a line end, or quotes around it."""
    text = re.sub(r"""^(["'])(.*)\1$""", r"\2", (token or "").strip()).strip()
    if not re.fullmatch("[!-~]*", text):
        raise ValueError("a token must be printable ASCII without spaces")
    return {"Authorization": f"Bearer {text}"} if text else {}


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


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except (KeyboardInterrupt, OSError, ValueError) as error:
        sys.exit(f"{type(error).__name__}: {error}")
