"""A DNS server for A records, which keeps their order. Tests change `records` while it runs."""

import contextlib
import socket
import struct
import threading

_A, _NO_SUCH_NAME = 1, 3


class Dns:
    def __init__(self, address):
        self.records = {}
        self._sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._sock.bind((address, 53))
        self._sock.settimeout(0.1)
        self._has_ended = threading.Event()
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def close(self):
        self._has_ended.set()
        self._thread.join()
        self._sock.close()

    def _serve(self):
        while not self._has_ended.is_set():
            with contextlib.suppress(OSError):
                query, client = self._sock.recvfrom(512)
                self._sock.sendto(self._answer(query), client)

    def _answer(self, query):
        labels, at = [], 12
        while size := query[at]:
            labels.append(query[at + 1 : at + 1 + size].decode().lower())
            at += size + 1
        known = self.records.get(".".join(labels))
        addresses = known or () if struct.unpack_from("!H", query, at + 1) == (_A,) else ()
        head = struct.pack("!HHHHH", 0x8580 | (0 if known else _NO_SUCH_NAME), 1, len(addresses), 0, 0)
        records = [struct.pack("!HHHIH", 0xC00C, _A, 1, 1, 4) + socket.inet_aton(each) for each in addresses]
        return b"".join([query[:2], head, query[12 : at + 5], *records])
