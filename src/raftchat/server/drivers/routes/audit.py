"""`GET /audit`: what administrators and owners did, filtered, as JSON or as a file for a spreadsheet."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from datetime import UTC, datetime
from typing import Annotated, NamedTuple

import orjson
from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.alerts import Alert
from raftchat.chat.audit.names import with_present_names
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.audit.rows import DAILY_MAX, SURPLUS_MAX
from raftchat.common.spreadsheet import as_json_cell
from raftchat.common.units import rfc3339
from raftchat.config import NAME_SIZE_MAX_BYTES
from raftchat.search.names import contains, is_same
from raftchat.server.core.access.administration import administrator, settled_administrator
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import csv_response, json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.csv_file import format_parameter, json_or_csv, wants_csv
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.drivers.routes.request import query_of

_TEXT: api.Json = {"type": "string", "maxLength": NAME_SIZE_MAX_BYTES}
_OF_FACTORS = {
    *(Alert.TOTP_ADDED, Alert.TOTP_REMOVED, Alert.PASSKEY_ADDED, Alert.PASSKEY_REMOVED),
    *(Alert.RECOVERY_REPLACED, Alert.RECOVERY_USED, Alert.ALL_REMOVED, Alert.WRONG_CODES),
}
_COLUMNS = ("ID", "At", "By", "From", "What", "Of", "Detail", "Values")
_BATCH_SIZE = 20
"""Records that are read without a pause. One may list a thousand names."""


class Act(Shape):
    id: int
    at: api.Time
    by: Annotated[
        str,
        Rule(
            "Empty: a client on a node's own machine, or the cluster itself. With `guess codes` and `get reset link"
            " by mail`, it is the name that somebody typed."
        ),
    ]
    from_: Annotated[str, Rule("The client's address, or `root on server 2` for a command there without a token.")]
    what: str
    of: Annotated[str, Rule("The account, room or member that it is about.")]
    detail: Annotated[str | UnsetType, Rule("A human-readable explanation, if `What` needs one.")] = UNSET
    values: Annotated[
        Values | UnsetType,
        Rule("What was set, such as a policy's limits. Never a secret. Records from before feature level 5 have none."),
    ] = UNSET


@api.Route(
    "GET /audit",
    "getAudit",
    "The audit log, the newest record last",
    call=None,
    answers=json_or_csv(api.array(Act)),
    errors=(400, 401, 403, 503),
    description=(
        f"{api.ADMINISTRATORS} The operations of administrators, of owners of private rooms, and of people on their own"
        " second factors. Each record says who did what, and from which address. Accounts have their present"
        " names, except in `rename account`. An operation is recorded before it"
        " runs, so the log can list one that was then refused. Each node also logs it. Records stay until the age of"
        f" `/team/audit-limit`, but if an account that is no administrator makes more than {DAILY_MAX:,} in a day,"
        f" only its newest {SURPLUS_MAX:,} further ones stay."
    ),
    parameters=lambda config: [
        api.query(
            "limit",
            api.LIMIT | {"default": config.users_limit_default},
            f"The newest records that match. More than {config.users_limit_max} means {config.users_limit_max}.",
        ),
        api.query("before", api.INDEX, "Only records with a lower ID."),
        api.query("by", _TEXT, "Only records of the account with this name."),
        api.query("contains", _TEXT, "Only records with this in one of their texts or `Values`, in any case."),
        api.query("since", api.TIME, "Only records from this time on. Without an offset, it is UTC."),
        api.query("until", api.TIME, "Only records before this time."),
        format_parameter("a file of all records that match, whatever `limit` is."),
    ],
)
async def _get_audit(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    by, part, before = _text(query, "by"), _text(query, "contains"), query.position("before")
    since_ms, until_ms = _time_ms(query, "since"), _time_ms(query, "until")
    is_csv = wants_csv(query)
    await settled_administrator(services, caller_of(request.scope), query)
    state = services.replica.state
    audit, last_index = state.audit, state.applied_index
    now_ms, time_corrections = state.applied_time_ms, state.time_corrections

    def has_wanted_date(record: AuditRecord) -> bool:
        dated_ms = time_corrections.dated_ms(record.id, record.time_ms, now_ms)
        return (since_ms is None or since_ms <= dated_ms) and (until_ms is None or dated_ms < until_ms)

    after = 0 if since_ms is None else audit.first_id_at(state, time_corrections.ordered_from_ms(since_ms, now_ms)) - 1
    end = last_index + 1 if until_ms is None else audit.first_id_at(state, until_ms)
    by_names = [by, account.name] if by and (account := state.accounts.named(by)) else [by] * bool(by)
    wanted = _Filter(after, end if before is None else min(before, end), by_names, part, has_wanted_date)
    if is_csv:
        batches = _batches(services, request, wanted, newest_first=False)
        return csv_response(services, "audit", _COLUMNS, (map(_row, acts) async for acts in batches))
    acts: list[Act] = []
    async for batch in _batches(services, request, wanted, newest_first=True):
        acts += batch
        # The search for a rare word reads the whole log, so it ends when nobody waits for it.
        if len(acts) >= limit or await request.is_disconnected():
            break
    return json_response(services, acts[:limit][::-1])


class _Filter(NamedTuple):
    after: int
    before: int
    """Only records between these two IDs."""
    by: list[str]
    """The name that was asked for, and the present name of its account. Empty: anybody."""
    part: str
    has_wanted_date: Callable[[AuditRecord], bool]

    def matching(self, records: Iterable[AuditRecord]) -> list[Act]:
        records = filter(self.has_wanted_date, records)
        acts = [_act(record) for record in records if not self.by or any(is_same(record.by, name) for name in self.by)]
        return [act for act in acts if not self.part or any(contains(text, self.part) for text in _searched(act))]


async def _batches(
    services: Services, request: Request, wanted: _Filter, *, newest_first: bool
) -> AsyncIterator[list[Act]]:
    """The records that match, in batches that may be empty. Raises Problem if the right to read them ends meanwhile."""
    slices, caller = TimeSlices(services.clock_s), caller_of(request.scope)
    after, before = wanted.after, wanted.before
    while records := services.replica.state.audit.records(after, before, limit=_BATCH_SIZE, newest_first=newest_first):
        require_current(services, caller.session)
        administrator(services, caller)
        after, before = (after, records[-1].id) if newest_first else (records[-1].id, before)
        yield wanted.matching(with_present_names(services.replica.state, record) for record in records)
        await slices.pause_if_due()


def _text(query: Query, name: str) -> str:
    if len(text := query.text(name) or "") > NAME_SIZE_MAX_BYTES:
        raise Problem("invalid_query", f"{name} has at most {NAME_SIZE_MAX_BYTES} characters.")
    return text


def _time_ms(query: Query, name: str) -> float | None:
    if not (text := query.text(name)):
        return None
    try:
        time = datetime.fromisoformat(text.upper())
        return time.replace(tzinfo=time.tzinfo or UTC).timestamp() * 1000
    except ValueError:
        raise Problem("invalid_query", f"{name} must be a time such as 2030-12-01T09:00:00Z, or a date.") from None


def _act(record: AuditRecord) -> Act:
    # Programs compare `What`, so it stays "disable" when that also ends tokens.
    what, _, ended = record.what.partition(" and end token ")
    act = Act(record.id, rfc3339(record.time_ms).decode(), record.by, record.address, what, record.of)
    if ended:
        act.detail = f"Also ended the API token {ended}."
    if record.what == "session":
        act.detail = f"Created the API token {record.id}, which acts as {record.of}."
    if record.what in _OF_FACTORS or record.what.startswith("require second factor"):
        act.detail = "Two-step login (second factor)."
    if record.what.startswith("register by invite"):
        act.detail = f"{record.of} created the account, with an invite of {record.by or 'an administrator'}."
    if record.dropped:
        dropped = f"{record.by} took {record.dropped:,} more actions on this day. Only the nodes' logs have those."
        act.detail = f"{act.detail} {dropped}" if act.detail else dropped
    if record.values:
        act.values = dict(record.values)
    return act


def _texts(act: Act) -> tuple[str, ...]:
    return act.by, act.from_, act.what, act.of, act.detail or ""


def _searched(act: Act) -> Iterator[str]:
    yield from _texts(act)
    for name, value in (act.values or {}).items():
        yield name
        for each in value if isinstance(value, list) else [value]:
            yield each if isinstance(each, str) else orjson.dumps(each).decode()


def _row(act: Act) -> tuple[object, ...]:
    return act.id, act.at, *_texts(act), as_json_cell(act.values) if act.values else ""
