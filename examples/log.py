"""A replicated-log client for Python 3.8+ that needs only the standard library. Copy it, or run it as a program:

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
import threading
import time
import uuid
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from io import BytesIO
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlsplit

# The wait of one long poll, in seconds. Short polls let the client detect a dead connection.
WAIT_S = 3
# The idle timeout of a tail, in seconds. Nodes send a keep-alive comment every 15 s.
TAIL_IDLE_S = 40
# Statuses after which another node is tried: 405 from a secondary of a fixed master, 421 from a non-master member.
WRONG_NODE = (405, 421)
# How long a stopping worker tries to settle its last message, in seconds.
SETTLE_S = 10
JSON = {"Content-Type": "application/json"}
NDJSON = "application/x-ndjson"
# Hints for permanent TLS failures, by OpenSSL reason code.
TLS_HINTS = {
    "CERTIFICATE_VERIFY_FAILED": "set SSL_CERT_FILE to the certificate of the CA to trust",
    "WRONG_VERSION_NUMBER": "if the node does not use TLS, address it as http://",
    "RECORD_LAYER_FAILURE": "if the node does not use TLS, address it as http://",
}


class ConflictError(HTTPError):
    """The `unless` of an append is not met (412), so nothing was appended."""

    reason = ""  # "match", "trimmed", "cut" or "other-log".
    seq: int | None = None  # The newest match.


class _Stopped(Exception):
    """The `stop` event of a worker was set while a request was being retried."""


class Page(list):
    """The result of a read. Pass its `position` as the `after` of `follow` or of an `unless`."""

    position: str | None = None  # None if the node is of an older version.


class Log:
    """A thread-safe client of the cluster with these nodes.

    Calls retry until a node responds, and warn after 3 s. Errors that a retry cannot fix are raised at once, such as an
    HTTPError for a rejected request. Proxy environment variables are ignored; pass `proxy` to use an HTTP proxy.
    """

    def __init__(self, *nodes: str, token: str | None = None, proxy: str | None = None) -> None:
        self.nodes = [_url(node) for node in nodes if str(node).strip()]  # The last node to respond is first.
        if not self.nodes:
            raise ValueError("a Log needs the address of a node, such as http://127.0.0.1:8080")
        self.headers = _authorization(token)
        self.proxy = _url(proxy) if proxy else None

    def append(
        self, message: str | list[str], key: str | None = None, *, timeout: float | None = None, **terms: object
    ) -> dict:
        """Appends a message, or a list as an atomic batch, exactly once.

        `terms` are request fields, such as `w=2`, `tags=["order:17"]` or `unless={"tags": ["order:17"], "after": 42}`.

        Returns the receipt when `w` nodes have stored the message, or after `timeout` seconds with fewer in `acked`.
        Raises TimeoutError if no node has responded by then, and HTTPError for a permanent rejection, such as 412 when
        the log's length differs from `expectedLength`. An unmet `unless` raises ConflictError, an HTTPError.
        """
        key = str(key or uuid.uuid4())
        if not re.fullmatch("[ -~]{1,255}", key):
            raise ValueError(f"a key must be 1 to 255 printable ASCII characters; got {key!r}")
        headers = {**JSON, "Idempotency-Key": json.dumps(key)}
        body = json.dumps({"messages" if isinstance(message, list) else "message": message, **terms}).encode()
        attempts = _Attempts(self, timeout, len(body))
        hint = f"the message may have been appended: retry with key={key!r} to avoid a duplicate"
        has_warned = False
        try:
            while True:
                status, receipt = self._request(attempts, "/messages", headers, body)
                if status != 202 or attempts.wait_s == 0:
                    return receipt
                if not has_warned:
                    has_warned = True
                    names = ", ".join(receipt["pending"])
                    _warn(f"message {receipt['seq']} is stored, but append waits for {names}; lower w to avoid this")
        except HTTPError as error:
            if any(getattr(earlier, "code", 500) >= 500 for earlier in attempts.errors.values()):
                error.msg += f"; {hint}"
            raise
        except TimeoutError as error:
            raise TimeoutError(f"{error}; {hint}") from None
        except BaseException as error:  # Interrupted by Ctrl-C or by the program's signal handler.
            error.args += (hint,)
            raise

    def read(self, query: str = "", *, tags: Sequence | None = None, timeout: float | None = None) -> Page:
        """Reads messages from one node: the whole log, or the range of a query such as `last=10`.

        `tags` is a filter: `["a", "b"]` matches messages with both tags, and `[["a", "b"], ["c"]]` also those with `c`.
        """
        return self._request(_Attempts(self, timeout, first_wait_s=_first_wait_s(query)), _path(query, tags), {})[1]

    def decide(
        self, tags: Sequence, decider: Callable[[list], dict | None], *, timeout: float | None = None, **terms: Any
    ) -> dict | None:
        """Calls `decider` with the committed entries that match `tags`, and appends its result unless another match
        has arrived meanwhile. Starts over after a conflict, so `decider` may run many times.

        `decider` returns `{"message": ..., "tags": [...]}`, the same with `messages`, or None to append nothing.
        Returns the receipt or None. Raises as `append` does, and ConflictError if conflicts last for `timeout` seconds.
        """
        end = time.monotonic() + (float("inf") if timeout is None else timeout)
        path, pause_s = _path("readConcern=majority", () if tags is None else tags), 0.05
        while True:
            attempts = _Attempts(self, end - time.monotonic(), first_wait_s=0)
            entries = self._request(attempts, path, {"Accept": NDJSON})[1]
            unless = {"tags": tags, "after": entries.position}
            decision = decider(entries)
            if decision is None:
                return None
            fields = {**terms, **decision, "unless": unless}
            message = fields.pop("messages" if "messages" in fields else "message")
            try:
                return self.append(message, timeout=end - time.monotonic(), **fields)
            except ConflictError:
                if time.monotonic() + pause_s >= end:
                    raise
            time.sleep(random.uniform(0, pause_s))
            pause_s = min(2 * pause_s, 2)

    def follow(self, after: str = "", query: str = "", *, tags: Sequence | None = None) -> Iterator[dict]:
        """Yields all entries and follows new ones, across node failures. To resume, pass the last `id` as `after`.

        An entry has `seq`, `message`, `id`, and `tags` if it has any. If the log is truncated, replaced or trimmed,
        yields a reset instead: a dict with `reason`, and with the seq at which the tail resumes in `from`. `tags` is a
        filter, as for `read`.
        """
        after = str(after)
        path = _path(query, tags)
        is_filtered = bool(re.search("[?&]tags=", path))
        newest = (0, 0)
        attempts = _Attempts(self, first_wait_s=_first_wait_s(query))
        for node in attempts:
            process = os.getpid()
            headers = {"Accept": "text/event-stream", "Last-Event-ID": after}
            try:
                with self._open(node, path, headers, None, attempts.idle_timeout_s, TAIL_IDLE_S) as response:
                    attempts.idle_timeout_s = TAIL_IDLE_S
                    for event_id, entry in _events(response, after, is_filtered):
                        attempts.succeeded()
                        if entry:
                            after = event_id
                            yield {**entry, "id": after}
                            attempts.touch()
                            if os.getpid() != process:
                                break  # After a fork the connection belongs to the other process.
                            continue
                        if entry is not None:  # A resumed tail need not scan up to this id again.
                            after = event_id
                            continue
                        after = after or event_id  # With `last=0`, a bare id is the resume point.
                        if self._position(node) < newest:  # A random node's position at the previous check.
                            raise HTTPException("the node lags behind another node")
                        newest = self._position(random.choice(self.nodes))
                raise HTTPException("the node closed the event stream")
            except (OSError, HTTPException) as error:
                attempts.failed(node, error)

    def consume(
        self,
        name: str,
        handler: Callable[[dict], dict | None],
        *,
        stop: threading.Event | None = None,
        **settings: object,
    ) -> None:
        """Runs a worker of the consumer `name`, which it creates with `settings` such as `tags=["paid"]` or
        `orderBy="order:"`. Calls `handler` with one entry at a time; call `consume` in several threads for more.

        Returning acknowledges the entry, after a returned `{"message": ..., "tags": [...]}` has been appended exactly
        once. An exception is a nack, with a warning. KeyboardInterrupt and SystemExit release the entry and propagate.
        Returns within a second of `stop` being set, once the running handler has finished and is acknowledged.
        Raises HTTPError if the consumer is deleted (404) or has other settings (409).
        """
        stop = stop or threading.Event()
        path = "/consumers/" + quote(name, safe="")
        due: dict[str, list] = {}  # The settlement that the next pull carries.
        was_stopped = False

        def send(suffix: str, fields: dict, timeout: float | None = None, wait_s: int = 0) -> dict:
            nonlocal was_stopped
            attempts = _Attempts(self, timeout, stop=None if timeout else stop, asked_wait_s=wait_s)
            body = json.dumps(fields).encode()
            response = self._request(attempts, path + suffix, JSON, body, "POST" if suffix else "PUT")[1]
            if suffix and response.get("skipped"):
                _warn(f"consumer {name}: retention removed {response['skipped']} unprocessed messages")
            if response.get("stopped") and not was_stopped:
                _warn(f"consumer {name}: {response['stopped']}")
            was_stopped = "stopped" in response
            return response

        def extend(entry_id: str, done: threading.Event) -> None:
            while not done.wait(extend_s):
                with suppress(OSError):  # The next pull raises a lasting error.
                    send("/pull", {"extend": [entry_id], "max": 0}, extend_s)

        try:
            extend_s = send("", settings)["ackTimeoutMs"] / 3000
            while not stop.is_set():
                entries, due = send("/pull", due, wait_s=1)["messages"], {}
                for entry in entries:
                    due, done = {"release": [entry["id"]]}, threading.Event()
                    if not stop.is_set():
                        threading.Thread(target=extend, args=(entry["id"], done), daemon=True).start()
                        try:
                            due = self._handle(name, handler, entry)
                        finally:
                            done.set()
        except _Stopped:
            pass
        except BaseException:
            if due:
                with suppress(OSError):
                    send("/pull", {**due, "max": 0}, WAIT_S)
            raise
        if due:
            send("/pull", {**due, "max": 0}, SETTLE_S)

    def _handle(self, name: str, handler: Callable[[dict], dict | None], entry: dict) -> dict[str, list]:
        """Runs the handler and appends its result. Returns the ack or the nack."""
        is_appending = False
        try:
            result = handler(dict(entry))
            if isinstance(result, dict) and result.keys() & {"message", "messages"}:
                is_appending = True
                self._append_result(dict(result), entry["idempotencyKey"])
            return {"ack": [entry["id"]]}
        except Exception as error:
            if is_appending and getattr(error, "code", 0) in (401, 403, 405, 507):
                raise  # Every other result would be rejected too.
            text = f"{type(error).__name__}: {error}"[:1000].encode(errors="replace").decode()
            _warn(f"consumer {name}: attempt {entry['attempt']} of message {entry['seq']} failed: {text}")
            return {"nack": [{"id": entry["id"], "error": text}]}

    def _append_result(self, fields: dict, key: str) -> None:
        """Returns when this result, or that of an earlier attempt, is committed."""
        message = fields.pop("messages" if "messages" in fields else "message")
        try:
            self.append(message, key, **{**fields, "w": "majority"})
        except HTTPError as error:
            if error.code != 422:  # An earlier attempt has stored another result, which is committed.
                raise

    def _position(self, node: str) -> tuple[int, int]:
        """The epoch and log length of a node; (0, 0) if it does not respond."""
        try:
            with self._open(node, "/health", {}, None, 1) as response:
                health = _parsed(response.read(), dict)
                return health.get("epoch", 0), health.get("length", 0)
        except (OSError, HTTPException):
            return 0, 0

    def _request(
        self, attempts: _Attempts, path: str, headers: dict, body: bytes | None = None, method: str = ""
    ) -> Any:
        """Retries a request across the nodes. Returns the status and parsed body of the first valid response.

        Without `method`, it is a POST if it has a body, and otherwise the GET of a page.
        """
        for node in attempts:
            all_headers = {**headers, "Prefer": f"wait={attempts.wait_s}"}
            try:
                with self._open(node, path, all_headers, body, attempts.idle_timeout_s, method=method) as response:
                    parts = []
                    while part := response.read(65536):
                        parts.append(part)
                        attempts.touch()
                text = b"".join(parts)
                is_ndjson = headers.get("Accept") == NDJSON
                content = _parsed(text, dict) if body or method else _page(text, response, is_ndjson)
            except (OSError, HTTPException) as error:
                if isinstance(error, ConflictError) or getattr(error, "code", 0) == 422:
                    self._prefer(node)  # The node of the last read may be stale.
                attempts.failed(node, error)
                continue
            attempts.succeeded()
            self._prefer(node)
            return response.status, content

    def _prefer(self, node: str) -> None:
        self.nodes = [node, *(other for other in self.nodes if other != node)]

    @contextmanager
    def _open(
        self,
        node: str,
        path: str,
        headers: dict,
        body: bytes | None,
        timeout_s: float,
        idle_s: float | None = None,
        method: str = "",
    ) -> Iterator[HTTPResponse]:
        """Sends one request. The socket timeout is `timeout_s` until the headers arrive, then `idle_s`.

        Raises HTTPError for a non-2xx status. The connection is reused if the whole response has been read.
        """
        while True:
            connection = _connection(node, self.proxy)
            is_reused = connection.sock is not None
            connection.timeout = timeout_s
            if is_reused:
                connection.sock.settimeout(timeout_s)
            target = node + path if self.proxy and node.startswith("http:") else urlsplit(node).path + path
            try:
                connection.request(method or ("POST" if body else "GET"), target, body, {**self.headers, **headers})
                sock = connection.sock
                response = connection.getresponse()
                break
            except BaseException as error:
                connection.close()
                # Nodes close idle connections after a few seconds, so retry if a reused connection fails.
                if not (is_reused and isinstance(error, (ConnectionError, ssl.SSLError))):
                    raise
        try:
            if not 200 <= response.status < 300:
                raise _http_error(node + path, response)
            sock.settimeout(idle_s or timeout_s)
            yield response
        finally:
            if response.isclosed() and connection.sock:
                _idle.setdefault((node, self.proxy), []).append(connection)
            else:
                response.close()
                connection.close()


class _Attempts:
    """The retry state of one call: yields the nodes in turn with backoff, and decides when to warn or give up."""

    def __init__(
        self,
        log: Log,
        timeout: float | None = None,
        body_bytes: int = 0,
        first_wait_s: int = WAIT_S,
        asked_wait_s: int = WAIT_S,
        stop: threading.Event | None = None,
    ) -> None:
        self.log = log
        self.asked_wait_s = asked_wait_s  # Limits the wait of a request without shortening its timeout.
        self.stop = stop
        # A shorter wait in the first round over the nodes fails a read over sooner from a node that hangs.
        self.max_wait_s = first_wait_s if len(log.nodes) > 1 else WAIT_S
        self.body_bytes = body_bytes
        self.end = float("inf") if timeout is None else time.monotonic() + timeout
        self.idle_timeout_s = 0.0
        self.succeeded()

    @property
    def left_s(self) -> float:
        return max(0, self.end - time.monotonic())

    @property
    def wait_s(self) -> int:
        """How long a node may wait before it responds, in whole seconds."""
        return round(min(self.max_wait_s, self.asked_wait_s, self.left_s))

    def touch(self) -> None:
        """Restarts the idle timer. Raises TimeoutError if the deadline passed more than 1 s ago."""
        self.active_at = time.monotonic()
        if self.active_at > self.end + 1:
            raise TimeoutError("timed out waiting for the response")

    def succeeded(self) -> None:
        self.touch()
        self.errors: dict[str, Exception] = {}
        self.failing_since = 0.0  # Not failing.
        self.has_warned = False
        self.pause_s = 0.05

    def failed(self, node: str, error: Exception) -> None:
        """Records a failed attempt. Raises if the error is not retryable or the deadline has passed."""
        now = time.monotonic()
        has_timed_out = now - self.active_at >= self.idle_timeout_s
        # An early TimeoutError comes from the program's signal handler, not from the socket.
        if not _is_retryable(error) or (isinstance(error, TimeoutError) and not error.errno and not has_timed_out):
            raise error
        if isinstance(error, ssl.SSLError) and error.reason in TLS_HINTS:
            error.strerror = f"{error.strerror}; {TLS_HINTS[error.reason]}"
        if self.stop and self.stop.is_set():
            raise _Stopped
        self.errors[node] = error
        reasons = "; ".join(f"{node}: {error}" for node, error in self.errors.items())
        if now >= self.end:
            raise TimeoutError(f"no response in time: {reasons}")
        self.failing_since = self.failing_since or (self.active_at if has_timed_out else now)
        if now - self.failing_since >= 3 and not self.has_warned:
            self.has_warned = True
            _warn(f"no response for 3 s, still retrying: {reasons}")

    def __iter__(self) -> Iterator[str]:
        while True:
            for node in self.log.nodes:
                # The timeout is the wait plus 1 s, plus 1 s per MB. After the warning, that margin is ten times larger.
                margin_s = (10 if self.has_warned else 1) * (1 + self.body_bytes / 1e6)
                self.idle_timeout_s = min(self.max_wait_s + margin_s, self.left_s + 1)
                self.touch()
                self.failing_since = self.failing_since or self.active_at
                yield node
            self.max_wait_s = WAIT_S
            if all(map(_is_permanent, self.errors.values())):
                raise next(iter(self.errors.values()))
            time.sleep(min(self.pause_s, self.left_s))
            self.pause_s = min(2 * self.pause_s, 2)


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


def _events(response: HTTPResponse, after: str, is_filtered: bool) -> Iterator[tuple[str, dict | None]]:
    """Yields the server-sent events after `after` as (id, data). The data is None for a comment or a bare id.

    With a filter, seqs have gaps, and a bare id shows how far the node has scanned. Its data is then an empty dict.
    """
    expected = int(after.partition("-")[0]) + 1 if after else None
    event_id, data = "", None
    for line in response:
        name, _, value = line.partition(b":")
        if name == b"id":
            event_id = value.strip().decode("latin-1")
            if is_filtered and int(event_id.partition("-")[0]) + 1 >= (expected or 0):
                data = {}
        elif name == b"data":
            data = _parsed(value, dict)
        elif line == b"\n":
            entry, data = data, None
            seq = entry and entry.get("seq")
            if seq and expected and seq > expected and not is_filtered:
                raise HTTPException(f"the node skipped seq {expected}")
            if seq and expected and seq < expected:
                continue  # A duplicate: a proxy may have dropped `Last-Event-ID`.
            if entry:
                expected = seq + 1 if seq else entry["from"]
            yield event_id or str(expected - 1 if expected else ""), entry


def _page(text: bytes, response: HTTPResponse, is_ndjson: bool) -> Page:
    page = Page([_parsed(line, dict) for line in text.splitlines()] if is_ndjson else _parsed(text, list))
    page.position = response.headers.get("Log-Position")
    if is_ndjson and page.position is None:
        raise HTTPException("the response is not from a node")
    return page


def _parsed(text: bytes, kind: Any) -> Any:
    try:
        content = json.loads(text)
    except ValueError:
        content = None
    if not isinstance(content, kind) or (kind is dict and not content.keys() & {"seq", "from", "epoch", "expired"}):
        raise HTTPException("the response is not from a node")
    return content


def _http_error(url: str, response: HTTPResponse) -> HTTPError:
    """An HTTPError with the title and detail of the problem. The body can be read from the error."""
    body = response.read(65536)
    try:
        problem = json.loads(body)
        reason = f"{problem['title']}: {problem['detail']}"
        if problem.get("type") == "/problems/conflict":
            conflict = ConflictError(url, response.status, reason, response.headers, BytesIO(body))
            conflict.reason, conflict.seq = problem["reason"], problem.get("seq")
            return conflict
    except (ValueError, KeyError, TypeError):
        reason = response.headers.get("Location", response.reason)
    return HTTPError(url, response.status, reason, response.headers, BytesIO(body))


def _is_retryable(error: Exception) -> bool:
    """Whether the request may succeed later or at another node. 507 (log full) is the only permanent 5xx."""
    return not isinstance(error, HTTPError) or error.code in WRONG_NODE or (error.code >= 500 and error.code != 507)


def _is_permanent(error: Exception) -> bool:
    """Whether the error is permanent for this node. The call gives up when every node has failed that way."""
    if isinstance(error, ssl.SSLError):
        return error.reason in TLS_HINTS
    return isinstance(error, HTTPError) and error.code == 405


def _warn(text: str) -> None:
    """Emits a RuntimeWarning attributed to the caller of this module."""
    frame, level = sys._getframe(1), 2
    while frame.f_back and frame.f_globals is globals():
        frame, level = frame.f_back, level + 1
    warnings.warn(text, RuntimeWarning, stacklevel=level)


def _first_wait_s(query: str) -> int:
    """How long each node may wait for a read in the first round, in seconds. Only some queries ever wait."""
    return 1 if re.search("minSeq|last|linearizable", query) else 0


def _path(query: str, tags: Sequence | None) -> str:
    """The path of a read, with one `tags` parameter for each alternative of the filter."""
    parts = [quote(query, safe="%&=+:,;/?@!$'()*")] if query else []
    if tags is not None:
        for names in tags if tags and isinstance(tags[0], (list, tuple)) else [tags]:
            # A string would be taken for a list of characters, and a comma would split a tag.
            if isinstance(names, str) or not names or not all(isinstance(tag, str) and "," not in tag for tag in names):
                raise ValueError(f"a filter must be a list of tags without commas, or several lists; got {tags!r}")
            parts.append("tags=" + quote(",".join(names), safe=":,"))
    return "/messages?" + "&".join(parts)


def _url(node: str) -> str:
    """Normalizes a node address. Also accepts `8080` and `127.0.0.1:8080`."""
    text = str(node).strip()
    text = f"127.0.0.1:{text}" if text.isdigit() else text
    text = text if "://" in text else f"http://{text}"
    try:
        url = urlsplit(text)
        is_url = url.scheme in ("http", "https") and url.hostname and url.port != 0 and not re.search(r"[\s@?#]", text)
    except ValueError:  # For example, a non-numeric port.
        is_url = False
    if not is_url:
        raise ValueError(f"a node must be http://host:port; got {re.sub('//.*@', '//...@', text)!r}")
    return re.sub("/(messages|health)?/*$", "", url.geturl())


def _authorization(token: str | None) -> dict[str, str]:
    """The Authorization header. Strips the newline and quotes that a token from a file may have."""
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
