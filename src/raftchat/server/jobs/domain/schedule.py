"""When to order a certificate. The pauses keep within Let's Encrypt's limit of five failures an hour for a name.

They shrink with the lifetime of an authority's certificates, if that is only hours or minutes.
"""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.cluster.domain import Advice, Certificate, Domain, Name, Postponed, TxtRecord
from raftchat.server.jobs.domain.failures import CAUSES, OF_ADDRESSES, AuthorityFailed

_PAUSE_MS = 900_000
_PAUSE_MAX_MS = 86_400_000
_RENEWAL_ATTEMPTS = 120
"""While a node is down, most attempts for the shared name fail. So about this many fit into the last third."""
_EARLY_FACTOR = 30
_QUICK_CHANGES = 2
"""After more failed attempts than these, a changed DNS record is tried only every half hour."""
_QUICK_NEW_ORDERS = 2
"""How often in a row a new order is placed without the usual pause, after one failed by the authority's own fault."""
_ADVICE_MIN_MS, _ADVICE_USUAL_MS, _ADVICE_MAX_MS = 60_000, 21_600_000, 86_400_000
"""The shortest, default and longest pause between two requests for a certificate's renewal window (ARI)."""


class Window(NamedTuple):
    """The time in which the authority suggests to renew a certificate."""

    begins_ms: int
    ends_ms: int
    wait_s: float
    """The pause before the next request, from Retry-After. 0: the authority names none."""


def renewal_ms(certificate: Certificate) -> int:
    """When a third of its lifetime is left."""
    return certificate.ends_ms - certificate.lifetime_ms // 3


def planned_ms(row: Name) -> int:
    """When the name should get its next certificate, regardless of any pause."""
    if row.certificate is None or row.forced:
        return 0
    return row.advice.renewal_ms if row.advice else renewal_ms(row.certificate)


def pause_end_ms(row: Name) -> int:
    """When the pause after the last attempt ends. The authority's advice shortens the pause after a success."""
    if row.certificate is None or row.advice is None or row.attempts:
        return row.next_ms
    # An authority may say "now" of every certificate. Those of 90 days are then replaced after 0, 1, 4, 13 and 30 days.
    parts = (pow(3, min(row.early_renewals, 4)) - 1) // 2
    return min(row.next_ms, row.attempt_ms + int(parts) * row.certificate.lifetime_ms // 90)


def is_recalled(row: Name, now_ms: int) -> bool:
    """Whether the authority's deadline for an early replacement has passed, so that the certificate may be revoked."""
    return row.advice is not None and 0 < row.advice.deadline_ms <= now_ms


def is_overdue(row: Name, now_ms: int) -> bool:
    """Whether a renewal is so late that health tells of it. Single attempts fail whenever a node is down."""
    return row.certificate is not None and now_ms > planned_ms(row) + row.certificate.lifetime_ms // 30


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


def is_due(row: Name, directory: str, first_ms: int, now_ms: int, *, is_reachable: bool, changed_ms: int = 0) -> bool:
    """Whether to make an attempt now. `changed_ms` is the time at which the name last got new addresses."""
    is_foreign = row.certificate is not None and row.certificate.directory != directory
    if not is_foreign and not row.is_under_way and row.order is None and now_ms < planned_ms(row):
        return False
    # Once the name's DNS or its port is mended, it need not wait for the whole pause.
    is_mended = is_reachable and not row.was_reachable and now_ms >= row.attempt_ms + first_ms // _EARLY_FACTOR
    if changed_ms > row.attempt_ms and row.cause in OF_ADDRESSES:
        # Behind some NATs no node can see that the name is mended, so new addresses are worth a try.
        wait_ms = first_ms // _EARLY_FACTOR if row.attempts <= _QUICK_CHANGES else 2 * first_ms
        is_mended |= now_ms >= row.attempt_ms + wait_ms
    was_clock_ahead = row.attempt_ms > now_ms + _PAUSE_MS
    is_time = now_ms >= pause_end_ms(row)
    return row.is_under_way or is_time or is_mended or was_clock_ahead or (is_foreign and not row.attempts)


def postponed(name: str, row: Name, failure: AuthorityFailed, first_ms: int, now_ms: int) -> Postponed:
    """Decide when the failed attempt of `row` is repeated, and whether with the same order."""
    # Before 0.5.0 no cause was stored, and each failure counted as two attempts.
    repeats = row.repeats if row.cause == failure.cause else 0 if row.cause else row.attempts // 2
    patience = CAUSES[failure.cause].patience
    keeps_order = not failure.ends_order and not (patience and (repeats + 1) % patience == 0)
    is_soon = failure.is_passing and (not failure.ends_order or repeats < _QUICK_NEW_ORDERS)
    next_ms = now_ms + min(first_ms, first_ms // _EARLY_FACTOR << min(repeats, 20)) if is_soon else row.next_ms
    if failure.wait_s:
        asked_ms = now_ms + int(failure.wait_s * 1000)
        next_ms = asked_ms if is_soon and not repeats else max(next_ms, asked_ms)
    return Postponed(name, str(failure), failure.cause, keeps_order, next_ms, is_soon)


def is_removal_due(record: TxtRecord, now_ms: int) -> bool:
    # A time beyond the longest pause comes from a clock that was ahead.
    return not now_ms < record.next_ms <= now_ms + _PAUSE_MS


def needs_advice(row: Name, directory: str, now_ms: int) -> bool:
    if row.certificate is None or row.certificate.directory != directory or not is_valid(row.certificate, now_ms):
        return False
    # A time beyond the longest pause comes from a clock that was ahead.
    return row.advice is None or not now_ms < row.advice.next_ms <= now_ms + _ADVICE_MAX_MS + _PAUSE_MS


def advice_pause_ms(certificate: Certificate, wait_s: float) -> int:
    """The pause before the next request for advice: the one that the authority asks for, within limits."""
    shortest_ms = min(_ADVICE_MIN_MS, certificate.lifetime_ms // 1000)
    return max(shortest_ms, min(_ADVICE_MAX_MS, int(wait_s * 1000) or _ADVICE_USUAL_MS))


def advice_of(certificate: Certificate, window: Window, earlier: Advice | None, now_ms: int) -> Advice:
    """Choose a moment in the window. It is random for each certificate, but the same at each request."""
    chosen_ms = window.begins_ms + ((window.ends_ms - window.begins_ms) * certificate.checksum >> 32)
    # However late the window is, there must be time to notice a renewal that fails.
    chosen_ms = max(0, min(chosen_ms, certificate.ends_ms - certificate.lifetime_ms // 6))
    is_moved = earlier is not None and (earlier.deadline_ms > 0 or earlier.renewal_ms != chosen_ms)
    is_early = window.ends_ms < renewal_ms(certificate) or (is_moved and window.ends_ms <= now_ms)
    deadline_ms = max(1, window.ends_ms) if is_early else 0
    return Advice(chosen_ms, deadline_ms, now_ms + advice_pause_ms(certificate, window.wait_s))
