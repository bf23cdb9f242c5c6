"""A fake resolver: the test decides how host names resolve, instead of this machine's hosts file and DNS."""

from __future__ import annotations

import ipaddress
import socket
from typing import Any

import pytest

NOBODYS = "192.0.2.1"
"""RFC 5737: no machine has it."""


class Names(dict[str, list[str]]):
    """Name → its addresses, in the order in which the system tells them. Others are unknown; addresses are known."""

    def getaddrinfo(self, host: str | None, port: Any, *_: Any, **__: Any) -> list[Any]:
        try:
            found = [str(ipaddress.ip_address(host or "127.0.0.1"))]
        except ValueError:
            if host not in self:
                raise socket.gaierror(socket.EAI_NONAME, "Name or service not known") from None
            found = self[str(host)]
        return [
            (socket.AF_INET6, socket.SOCK_STREAM, 6, "", (address, port or 0, 0, 0))
            if ":" in address
            else (socket.AF_INET, socket.SOCK_STREAM, 6, "", (address, port or 0))
            for address in found
        ]


@pytest.fixture
def names(monkeypatch: pytest.MonkeyPatch) -> Names:
    """No name is known until the test says what it stands for."""
    known = Names()
    monkeypatch.setattr(socket, "getaddrinfo", known.getaddrinfo)
    return known
