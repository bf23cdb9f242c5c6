"""When to order a certificate. The pauses keep within Let's Encrypt's limit of five failures an hour for a name.

They shrink with the lifetime of an authority's certificates, if that is only hours or minutes.
"""

from __future__ import annotations

from raftchat.chat.domain import Certificate, Domain, Name

_PAUSE_MS = 900_000
_PAUSE_MAX_MS = 86_400_000
_RENEWAL_ATTEMPTS = 120
"""While a node is down, most attempts for the shared name fail. So about this many fit into the last third."""
_EARLY_FACTOR = 30


def renewal_ms(certificate: Certificate) -> int:
    """When a third of its lifetime is left."""
    return certificate.ends_ms - certificate.lifetime_ms // 3


def is_valid(certificate: Certificate | None, now_ms: int) -> bool:
    return certificate is not None and now_ms < certificate.ends_ms


def first_pause_ms(domain: Domain, directory: str) -> int:
    issued = [row.certificate for row in domain.names.values() if row.certificate]
    return min([_PAUSE_MS, *(each.lifetime_ms // 40 for each in issued if each.directory == directory)])


def pause_ms(row: Name, first_ms: int, now_ms: int) -> int:
    """After the attempt that begins now. It doubles with each failure."""
    longest_ms = _PAUSE_MAX_MS * first_ms // _PAUSE_MS
    if row.certificate is not None and is_valid(row.certificate, now_ms):
        longest_ms = max(first_ms, row.certificate.lifetime_ms // 3 // _RENEWAL_ATTEMPTS)
    return min(longest_ms, first_ms << min(row.attempts, 20))


def is_due(row: Name, directory: str, first_ms: int, now_ms: int, *, is_reachable: bool) -> bool:
    is_foreign = row.certificate is not None and row.certificate.directory != directory
    if row.certificate is not None and not is_foreign and now_ms < renewal_ms(row.certificate):
        return False
    # Once the name's DNS or its port is mended, it need not wait for the whole pause.
    is_mended = is_reachable and not row.was_reachable and now_ms >= row.attempt_ms + first_ms // _EARLY_FACTOR
    was_clock_ahead = row.attempt_ms > now_ms + _PAUSE_MS
    return (
        row.is_under_way or now_ms >= row.next_ms or is_mended or was_clock_ahead or (is_foreign and not row.attempts)
    )
