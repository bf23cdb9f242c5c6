"""What `blocking_http` sends, and what it makes of answers, over a socket pair."""

from __future__ import annotations

import errno
import socket

import pytest

from raftchat.net import blocking_http

OK = b"HTTP/1.1 200 OK\r\n"


def exchange(answer: bytes, url: str = "http://a/", **options) -> tuple[bytes, blocking_http.Response]:
    """The bytes of the request, and the response."""
    near, far = socket.socketpair()
    with far:
        far.sendall(answer)
        far.shutdown(socket.SHUT_WR)
        response = blocking_http.request(near, "POST", url, **options)
        return far.recv(10_000), response


@pytest.mark.parametrize(
    ("url", "target", "host"),
    [
        ("http://a:80/x?y=1", b"/x?y=1", b"a"),
        ("https://a:80/", b"/", b"a:80"),
        ("http://[::1]:12380/", b"/", b"[::1]:12380"),
        ("https://bücher.example/", b"/", b"xn--bcher-kva.example"),
    ],
)
def test_a_request_names_its_host_and_the_size_of_its_body(url: str, target: bytes, host: bytes) -> None:
    sent, _ = exchange(OK + b"\r\n", url, headers={"A": "b"}, body=b"hi")
    head = b"POST %s HTTP/1.1\r\nHost: %s\r\n" % (target, host)
    assert sent == head + b"Connection: close\r\nA: b\r\nContent-Length: 2\r\n\r\nhi"


@pytest.mark.parametrize(
    "answer",
    [
        OK + b"Link: x\r\n\r\nhi",
        OK + b"Link: x\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n",
        b"HTTP/1.1 100 Continue\r\n\r\n" + OK + b"Link: x\r\nContent-Length: 2\r\n\r\nhi",
    ],
)
def test_a_body_is_read_however_its_end_is_marked(answer: bytes) -> None:
    _, response = exchange(answer)
    assert (response.status, response.reason, response.headers["link"], response.body) == (200, "OK", "x", b"hi")


@pytest.mark.parametrize(
    ("answer", "number"),
    [(b"", errno.ECONNRESET), (b"SSH-2.0\r\n\r\n", errno.EPROTO), (OK + b"Content-Length: 3\r\n\r\nhi", errno.EPROTO)],
)
def test_a_missing_or_broken_answer_is_an_error_of_the_connection(answer: bytes, number: int) -> None:
    with pytest.raises(OSError, match=f"Errno {number}"):
        exchange(answer)
