"""The URL of `--files-bucket`: a store, a bucket and a prefix."""

from __future__ import annotations

import re
from typing import NamedTuple

EXAMPLE = "https://s3.example.org/bucket/prefix"

_URL = re.compile(
    r"(?P<endpoint>https?://(?P<host>[a-z0-9][a-z0-9._-]*|\[[0-9a-f:.]+\])(?::(?P<port>[0-9]{1,5}))?)"
    r"/(?P<bucket>[a-z0-9][a-z0-9._-]*)(?P<prefix>(?:/[a-z0-9_-][a-z0-9._-]*)*)/?",
    re.ASCII | re.IGNORECASE,
)
_URL_MAX_CHARACTERS = 500
_REGION_IN_HOST = re.compile(r"(?:.+\.)?s3[.-](?:dualstack\.)?([a-z]{2,}-[a-z0-9-]+)\.[a-z0-9.-]+\.[a-z]+")


class Address(NamedTuple):
    endpoint: str
    bucket: str
    """The path's first name. If the host names the bucket, which only the store can tell, the prefix begins with it."""
    prefix: str
    """Empty, or it ends with a slash."""
    region: str
    """What the host's name suggests, or else S3's default."""

    def __str__(self) -> str:
        return f"{self.endpoint}/{self.bucket}/{self.prefix}".removesuffix("/")


def parse(url: str) -> Address:
    """Raises ValueError, which does not quote the URL: it may have keys."""
    if "@" in url or "?" in url:
        raise ValueError("the URL must have no keys and no query. Put the keys into --files-bucket-keys")
    found = _URL.fullmatch(url) if len(url) <= _URL_MAX_CHARACTERS else None
    if found is None or not 0 < int(found["port"] or 1) < 2**16:
        raise ValueError(
            f"write it like {EXAMPLE} or https://bucket.s3.example.org/prefix, with only letters, digits, '.', '-' "
            "and '_' in the names"
        )
    region = _REGION_IN_HOST.fullmatch(found["host"].lower())
    prefix = f"{found['prefix']}/".removeprefix("/")
    return Address(found["endpoint"].lower(), found["bucket"], prefix, region[1] if region else "us-east-1")
