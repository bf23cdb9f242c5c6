"""The text of a join token: `rcjoin-`, then secret, fingerprint, the members' addresses and a CRC-32, in base 32.

The fingerprint is that of the cluster's certificate (`peers/key_tls.py`). A newcomer checks it before it sends the
secret.
"""

from __future__ import annotations

import base64
import zlib
from hashlib import sha256
from typing import NamedTuple

from raftchat.common.units import parse_peer_url

PREFIX = "rcjoin-"
SECRET_SIZE_BYTES = FINGERPRINT_SIZE_BYTES = 16
_CHECKSUM_SIZE_BYTES = 4
_SCHEME = "http://"


class JoinToken(NamedTuple):
    secret: bytes
    fingerprint: bytes
    urls: tuple[str, ...]
    """The members' peer URLs."""

    def __repr__(self) -> str:
        return f"JoinToken({self.digest[:8]})"

    @property
    def digest(self) -> str:
        return digest_of(self.secret)

    def text(self) -> str:
        data = self.secret + self.fingerprint + ",".join(url.removeprefix(_SCHEME) for url in self.urls).encode()
        return PREFIX + base64.b32encode(data + _checksum(data)).decode().rstrip("=").lower()

    @classmethod
    def parse(cls, text: str) -> JoinToken:
        """Ignores line breaks, as a terminal or a mail adds them. Raises ValueError, which never quotes the text."""
        given = "".join(text.split()).lower()
        if not given.startswith(PREFIX):
            raise ValueError(f"a join token begins with {PREFIX}; `raft-chat member invite` makes one")
        letters = given.removeprefix(PREFIX)
        try:
            data = base64.b32decode(letters + "=" * (-len(letters) % 8), casefold=True)
        except ValueError:
            data = b""
        end = SECRET_SIZE_BYTES + FINGERPRINT_SIZE_BYTES
        if len(data) <= end or _checksum(data[:-_CHECKSUM_SIZE_BYTES]) != data[-_CHECKSUM_SIZE_BYTES:]:
            raise ValueError("this token is mistyped or cut off; copy it again, whole")
        urls = tuple(parse_peer_url(_SCHEME + each) for each in data[end:-_CHECKSUM_SIZE_BYTES].decode().split(","))
        return cls(data[:SECRET_SIZE_BYTES], data[SECRET_SIZE_BYTES:end], urls)


def digest_of(secret: bytes) -> str:
    """What the log and the newcomer's directory keep of a secret."""
    return sha256(secret).hexdigest()


def _checksum(data: bytes) -> bytes:
    return zlib.crc32(data).to_bytes(_CHECKSUM_SIZE_BYTES, "big")
