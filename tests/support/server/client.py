"""An httpx client for a worker in process, which sends the usual request itself.

httpx's own layers take more CPU time for a request than the worker does. They still send whatever is unusual.
"""

import json as jsonlib
import os
import select
import socket

import httptools
import httpx2

from tests.support.plain import NO_TLS

TIMEOUT_S = 15
BODY_MAX_BYTES = 16 << 10
"""The worker may refuse a longer body before it has arrived, which httpx copes with."""
_FRAMING = {"content-length", "expect", "transfer-encoding", "upgrade"}


class Client(httpx2.Client):
    def __init__(self, port):
        self._address, self._origin, self._idle = ("127.0.0.1", port), f"http://127.0.0.1:{port}", []
        super().__init__(base_url=self._origin, timeout=TIMEOUT_S, verify=NO_TLS, trust_env=False)

    def request(self, method, url, *, json=None, content=None, headers=None, **options):
        body = content or b""
        if json is not None:
            body = jsonlib.dumps(json, ensure_ascii=False, separators=(",", ":"), allow_nan=False).encode()
        is_usual = (
            method in ("GET", "POST", "PUT", "PATCH", "DELETE")
            and (isinstance(url, str) and url.startswith("/") and not url.startswith("//"))
            and (isinstance(body, bytes) and len(body) <= BODY_MAX_BYTES)
            and not _FRAMING.intersection(map(str.lower, map(os.fsdecode, dict(headers or {}))))
            and all(value is None or value is httpx2.USE_CLIENT_DEFAULT for value in options.values())
            and not (self.follow_redirects or self.auth or self.event_hooks["request"] or self.event_hooks["response"])
        )
        if not is_usual:
            return super().request(method, url, json=json, content=content, headers=headers, **options)
        fields = {"Host": self._origin.removeprefix("http://")}
        if body or method not in ("GET", "DELETE"):
            fields["Content-Length"] = str(len(body))
        if json is not None:
            fields["Content-Type"] = "application/json"
        merged = {key.lower(): (key, value) for key, value in (*_raw(fields), *self.headers.raw, *_raw(headers))}
        request = httpx2.Request(method, self._origin + url, headers=merged.values(), stream=httpx2.ByteStream(body))
        if self.cookies:
            self.cookies.set_cookie_header(request)
        response = self._exchange(request, body)
        self.cookies.extract_cookies(response)
        return response

    def _exchange(self, request, body):
        lines = [b"%s %s HTTP/1.1" % (request.method.encode(), request.url.raw_path)]
        lines += map(b": ".join, request.headers.raw)
        answer, connection = _Answer(), self._connection()
        try:
            connection.sendall(b"\r\n".join([*lines, b"", body]))
            while not answer.is_complete:
                if not (data := connection.recv(1 << 16)):
                    raise httpx2.RemoteProtocolError("the worker closed the connection before the answer's end")
                answer.parser.feed_data(data)
        except OSError as error:
            raise (httpx2.ReadTimeout if isinstance(error, TimeoutError) else httpx2.ReadError)(str(error)) from error
        finally:
            if answer.is_complete and answer.keeps_alive:
                self._idle.append(connection)
            else:
                connection.close()
        stream = httpx2.ByteStream(b"".join(answer.chunks))
        response = httpx2.Response(answer.parser.get_status_code(), headers=answer.fields, stream=stream)
        response.request = request
        response.read()
        return response

    def _connection(self):
        """Return an idle connection that the worker has not closed, or a new one. Several threads may ask at once."""
        try:
            while True:
                connection, poll = self._idle.pop(), select.poll()
                poll.register(connection, select.POLLIN)
                if not poll.poll(0):
                    return connection
                connection.close()
        except IndexError:
            pass
        try:
            return socket.create_connection(self._address, TIMEOUT_S)
        except OSError as error:
            raise httpx2.ConnectError(str(error)) from error

    def close(self):
        while self._idle:
            self._idle.pop().close()
        super().close()


def _raw(headers):
    return httpx2.Headers(headers).raw if headers else ()


class _Answer:
    """Collects what the parser finds in one response."""

    def __init__(self):
        self.parser = httptools.HttpResponseParser(self)
        self.fields, self.chunks = [], []
        self.is_complete = self.keeps_alive = False

    def on_header(self, name, value):
        self.fields.append((name, value))

    def on_body(self, chunk):
        self.chunks.append(chunk)

    def on_message_complete(self):
        self.is_complete, self.keeps_alive = True, self.parser.should_keep_alive()
