"""Refuses the fields and query parameters of a write that nobody would read. Ignoring `"private":true` would publish.

A *strict* write refuses every name that it does not know. A *lenient* one takes what programs and other products send
beside the known names, as posts and incoming hooks do, and refuses only names that restrict.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from difflib import SequenceMatcher
from functools import lru_cache
from itertools import islice
from typing import Any

from raftchat.server.core.http.problems import Problem

RESTRICTIONS = frozenset(
    (
        *("private", "isprivate", "ephemeral", "isephemeral", "visibleto", "threadonly", "requirethread"),
        *("dryrun", "postat", "sendat"),
    )
)
"""The names, as `plain` spells them, that limit who sees a change, when, or whether it happens. Names that an alert
may have as data, such as `expires_at`, are not among them."""
_SIMILARITY_MIN = 0.7
"""Above this, a name counts as a typo. ExpiresAt and ExpiresIn are similar, User and Role are not."""
_REFUSED_SIMILARITY_MIN = 0.8
"""A lenient write is refused only for a closer typo. InReplyTo means ReplyTo, and ReplyCount does not."""
_COMPARED_MAX = 20
"""The unknown names of one request that are compared for typos, which is slow."""
_NAME_MAX = 40
_OFF = ("false", "no", "0")


def is_set(value: object) -> bool:
    """Whether a value asks for something. A form or a query spells false as text."""
    return bool(value) and not (isinstance(value, str) and value.lower() in _OFF)


def plain(name: str) -> str:
    """The name without case and separators: `dry_run`, `dryRun` and `DRY-RUN` are all `dryrun`."""
    return "".join(filter(str.isalnum, name[:_NAME_MAX])).casefold()


def meant_by(written: str, names: Collection[str], similarity_min: float = _SIMILARITY_MIN) -> str | None:
    """The one of `names` that `written` misspells, if any."""
    best = max(names, key=lambda name: _similarity(plain(written), name), default=None)
    return best if best is not None and _similarity(plain(written), best) > similarity_min else None


@lru_cache(maxsize=4096)
def _similarity(written: str, name: str) -> float:
    return SequenceMatcher(None, written, plain(name)).ratio()


def dropped_restriction(
    given: Mapping[str, Any],
    known: Collection[str],
    restrictions: Collection[str] = RESTRICTIONS,
    guarded: Sequence[str] = (),
) -> str | None:
    """For a lenient write: the first unknown name that is among `restrictions`, or misspells one of `guarded`.

    A value such as false or null restricts nothing.
    """
    unknown = [name for name, value in given.items() if name not in known and is_set(value)]
    spellings = {*restrictions, *map(plain, guarded)}
    exact = next((name for name in unknown if plain(name) in spellings), None)
    typos = (name for name in islice(unknown, _COMPARED_MAX) if meant_by(name, guarded, _REFUSED_SIMILARITY_MIN))
    return exact or next(typos, None)


def unknown_member(written: str, members: Collection[str], parameters: Collection[str] = (), of: str = "") -> Problem:
    """`members`, `parameters`: those that the request takes. `of`: the member that holds the unknown one, if any."""
    advice = _advice(written, members, parameters, "the query")
    detail = f"{of or 'The body'} has the unknown member {written[:_NAME_MAX]!r}. {advice}"
    return Problem("body_unknown_member", detail, kind="invalid_body")


def unknown_parameter(written: str, parameters: Collection[str], members: Collection[str]) -> Problem:
    advice = _advice(written, parameters, members, "the body")
    return Problem("invalid_query", f"{written[:_NAME_MAX]!r} is not a parameter of this request. {advice}")


def _advice(written: str, here: Collection[str], elsewhere: Collection[str], other_place: str) -> str:
    meant = meant_by(written, [*here, *elsewhere])
    if meant is not None:
        return f"Did you mean {meant}?" if meant in here else f"Did you mean {meant} in {other_place}?"
    return f"It takes {', '.join(here) or 'none'}."
