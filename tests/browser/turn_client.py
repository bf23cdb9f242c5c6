"""Enough of TURN (RFC 8656) to ask a relay to pass one packet on. Browsers do not tell what it answers to that."""

import hashlib
import hmac
import ipaddress
import os
import socket
import struct

_COOKIE = 0x2112A442
_ALLOCATE, _PERMIT, _SEND = 0x0003, 0x0008, 0x0016
_USER, _INTEGRITY, _ERROR, _PEER, _DATA, _REALM, _NONCE, _FAMILY, _TRANSPORT = 6, 8, 9, 18, 19, 20, 21, 23, 25


def _attribute(kind, value):
    return struct.pack("!HH", kind, len(value)) + value + bytes(-len(value) % 4)


class TurnClient(socket.socket):
    """`server`: one of `IceServers`. Requests return the relay's error code, or 0."""

    def __init__(self, address, server):
        super().__init__(type=socket.SOCK_DGRAM)
        self.settimeout(20)
        self.connect(address)
        self._user, self._password = server["Username"].encode(), server["Credential"].encode()
        self._transaction, self._challenge = os.urandom(12), {}

    def allocate(self, version=4):
        wishes = {_TRANSPORT: bytes([socket.IPPROTO_UDP, 0, 0, 0]), _FAMILY: bytes([1 if version == 4 else 2, 0, 0, 0])}
        assert self._ask(_ALLOCATE, wishes) == 401
        return self._ask(_ALLOCATE, wishes)

    def relay(self, host, port, data):
        """Asks for the permission, and sends the data even without it."""
        address, mask = ipaddress.ip_address(host), struct.pack("!I", _COOKIE) + self._transaction
        peer = struct.pack("!HH", 1 if address.version == 4 else 2, port ^ _COOKIE >> 16)
        peer += bytes(one ^ other for one, other in zip(address.packed, mask, strict=False))
        code = self._ask(_PERMIT, {_PEER: peer})
        body = _attribute(_PEER, peer) + _attribute(_DATA, data)
        self.send(self._head(_SEND, len(body)) + body)
        self._ask(_PERMIT, {_PEER: peer})  # Once this is answered, the data has been dealt with.
        return code

    def _head(self, method, length):
        return struct.pack("!HHI", method, length, _COOKIE) + self._transaction

    def _ask(self, method, attributes):
        login = {_USER: self._user, **self._challenge} if self._challenge else {}
        body = b"".join(_attribute(*each) for each in (attributes | login).items())
        if login:
            key = hashlib.md5(b":".join([self._user, login[_REALM], self._password])).digest()
            body += _attribute(_INTEGRITY, hmac.digest(key, self._head(method, len(body) + 24) + body, "sha1"))
        self.send(self._head(method, len(body)) + body)
        rest, answer = self.recv(2000)[20:], {}
        while rest:
            kind, length = struct.unpack_from("!HH", rest)
            answer[kind], rest = rest[4 : 4 + length], rest[4 + length + -length % 4 :]
        self._challenge |= {kind: answer[kind] for kind in (_REALM, _NONCE) if kind in answer}
        return 100 * answer[_ERROR][2] + answer[_ERROR][3] if _ERROR in answer else 0
