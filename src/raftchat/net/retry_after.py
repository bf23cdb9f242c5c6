"""Reads the Retry-After header, for the client, outgoing hooks, downloads and the certificate authority."""

from __future__ import annotations

from datetime import UTC, datetime
from email.utils import parsedate_to_datetime

RETRY_AFTER_MAX_S = 3600.0
"""A longer Retry-After comes from a wrong clock or a fault."""


def retry_after_s(retry_after: str | None, date: str | None, longest_s: float = RETRY_AFTER_MAX_S) -> float:
    """The delay that a Retry-After header asks for, in seconds or as a date (RFC 9110, section 10.2.3). 0 if invalid.

    `date` is the same answer's Date header, used because the clocks may differ.
    """
    said = (retry_after or "").strip()
    if said.isascii() and said.isdecimal():
        return min(float(said), longest_s)
    until = _time(said)
    if until is None:
        return 0.0
    return min(max(0.0, (until - (_time(date or "") or datetime.now(UTC))).total_seconds()), longest_s)


def _time(http_date: str) -> datetime | None:
    try:
        time = parsedate_to_datetime(http_date)
    except ValueError, TypeError, IndexError, OverflowError:
        return None
    return time if time.tzinfo is not None else time.replace(tzinfo=UTC)
