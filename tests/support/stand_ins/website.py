"""A website on a loopback port, for previews of links."""

from __future__ import annotations

import json
import struct
import threading
import zlib
from collections.abc import Iterable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def png(width: int = 120, height: int = 63) -> bytes:
    """A real picture: a gradient."""

    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    rows = b"".join(
        b"\0" + bytes((40 + 200 * y // height, 130, 220 - 120 * y // height)) * width for y in range(height)
    )
    head = chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0))
    return b"\x89PNG\r\n\x1a\n" + head + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")


def answer(body: str | bytes = b"", kind: str = "text/html", *headers: str, status: int = 200) -> list[bytes]:
    """The bytes of an answer whose body ends with the connection."""
    lines = [f"HTTP/1.1 {status} X", *[f"Content-Type: {kind}"] * bool(kind), *headers, "", ""]
    return ["\r\n".join(lines).encode(), body.encode() if isinstance(body, str) else body]


def redirect(to: str, status: int = 302) -> list[bytes]:
    return answer("", "", f"Location: {to}", status=status)


def og(**tags: str) -> str:
    return "".join(f'<meta property="og:{name}" content="{value}">' for name, value in tags.items())


def refresh(to: str, delay_s: int = 0) -> str:
    return f'<meta http-equiv="Refresh" content="{delay_s}; URL={to}">'


def oembed_link(url: str) -> str:
    return f'<link rel="alternate" type="application/json+oembed" href="{url}">'


def oembed(**fields: object) -> list[bytes]:
    return answer(json.dumps({"version": "1.0", "type": "link", **fields}), "application/json")


TITLE = "Night trains return to the Alps"
DESCRIPTION = "Three new routes open in December, and the first tickets were gone within an hour."
PICTURE = png()


class Website(ThreadingHTTPServer):
    """Has an article at /news. A request for /hangs gets that once `released` is set. It also acts as its own proxy."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        article = answer(og(title=TITLE, description=DESCRIPTION, image="/cover.png"))
        self.pages: dict[str, Iterable[bytes]] = {"/news": article, "/hangs": article}
        self.pages["/cover.png"] = answer(PICTURE, "image/png")
        self.asked: list[str] = []
        self.headers: list[dict[str, str]] = []
        self.released = threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.released.set()
        self.shutdown()
        self.server_close()


class _Handler(BaseHTTPRequestHandler):
    server: Website

    def do_CONNECT(self) -> None:
        self.server.asked.append(f"CONNECT {self.path}")
        self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
        self.close_connection = False

    def do_GET(self) -> None:
        self.server.asked.append(self.path)
        self.server.headers.append(dict(self.headers))
        if self.path == "/hangs":
            self.server.released.wait()
        with suppress(OSError):
            for piece in self.server.pages.get(self.path, answer("<title>Not found</title>", status=404)):
                self.wfile.write(piece)
