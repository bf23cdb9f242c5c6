"""Parses and formats sizes, durations and peer URLs: `64MiB`, `1.5GB`, `30d`, `500ms`, `http://10.0.0.4:12379`."""

from __future__ import annotations

import re
from collections.abc import Mapping
from datetime import UTC, datetime
from decimal import Decimal
from functools import lru_cache
from ipaddress import IPv6Address
from urllib.parse import urlsplit

_SIZES = {"": 1, "b": 1, "kib": 2**10, "mib": 2**20, "gib": 2**30, "tib": 2**40}
_SIZES |= {"kb": 10**3, "mb": 10**6, "gb": 10**9, "tb": 10**12}
_DURATIONS_MS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}
_HOST_NAME = re.compile(r"(?=.{1,253}\Z)[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})*", re.ASCII)
"""Labels have 1 to 63 characters (RFC 1035, section 2.3.4)."""
TIME_MAX_MS = 253_402_300_799_999
"""The last millisecond of the year 9999. RFC 3339 has no later time."""
_QUANTITY = re.compile(r"\s*([0-9]{1,18}(?:\.[0-9]{1,18})?)\s*([a-z]*)\s*", re.IGNORECASE | re.ASCII)


def parse_size(text: str) -> int:
    """Bytes; a number without a unit is bytes. Raises ValueError."""
    return _parse(text, _SIZES, "", "a size; write 1048576, 64MiB or 1.5GB")


def format_size(count: float) -> str:
    """A byte count in binary units: `1.5 MiB`."""
    if count < 1024:
        return f"{count:.0f} B"
    for unit in ("KiB", "MiB", "GiB"):
        count /= 1024
        if count < 1024:
            return f"{count:.1f} {unit}"
    return f"{count / 1024:.1f} TiB"


def parse_duration_ms(text: str, default_unit: str) -> int:
    """Milliseconds. A bare number has `default_unit`: ms, s, m, h or d. Raises ValueError."""
    return _parse(text, _DURATIONS_MS, default_unit, "a duration; write 500ms, 2s, 15m, 12h or 30d")


def format_duration(duration_ms: int) -> str:
    """Exact, in the largest unit in which it is a whole number: `1h`."""
    size_ms, unit = max((size_ms, unit) for unit, size_ms in _DURATIONS_MS.items() if duration_ms % size_ms == 0)
    return f"{duration_ms // size_ms}{unit}"


def format_cluster(members: Mapping[int, str]) -> str:
    """Format the members as a value for --cluster."""
    return ",".join(members.get(node, "") for node in range(1, max(members, default=0) + 1))


def parse_peer_url(text: str) -> str:
    """Normalise a peer URL, so that URLs can be compared as strings. Raises ValueError with a message for the user.

    The form is `http://host:port` or https: lower case, no trailing slash, IPv6 as in RFC 5952.
    """
    given, example = text.strip(), "write it as http://10.0.0.4:12379"
    try:
        parts = urlsplit(given)
        host, port = parts.hostname, parts.port
    except ValueError:
        raise ValueError(f"{text!r} is not a URL; {example}") from None
    if parts.scheme not in ("http", "https") or not host or any(c.isspace() for c in given):
        raise ValueError(f"{text!r} is not a URL of http://host:port; {example}")
    if not port:
        raise ValueError(f"{given}: the port is missing; {example}")
    if parts.path not in ("", "/") or parts.query or parts.fragment or parts.username is not None:
        raise ValueError(f"{given}: only host and port belong into a peer URL; {example}")
    if parts.netloc.startswith("["):
        try:
            return f"{parts.scheme}://[{IPv6Address(host)}]:{port}"
        except ValueError:
            raise ValueError(f"{given}: {host} is not an IPv6 address") from None
    if not _HOST_NAME.fullmatch(host):
        raise ValueError(f"{given}: {host} is not a host's name; {example}")
    return f"{parts.scheme}://{host}:{port}"


def _parse(text: str, units: dict[str, int], default_unit: str, what: str) -> int:
    match = _QUANTITY.fullmatch(text)
    unit = match and units.get(match[2].lower() or default_unit)
    if match is None or unit is None:
        raise ValueError(f"{text!r} is not {what}")
    return round(Decimal(match[1]) * unit)


@lru_cache(maxsize=16)
def _second(seconds: int) -> bytes:
    return datetime.fromtimestamp(seconds, UTC).isoformat()[:19].encode()


def rfc3339(time_ms: int) -> bytes:
    """Format any number as a time in UTC. One before 1970 or after `TIME_MAX_MS` is shown as that limit."""
    if not 0 <= time_ms <= TIME_MAX_MS:
        time_ms = min(max(0, time_ms), TIME_MAX_MS)
    return b"%b.%03dZ" % (_second(time_ms // 1000), time_ms % 1000)
