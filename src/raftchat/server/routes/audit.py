"""`GET /audit`: what administrators and owners did, filtered, as JSON or as a file for a spreadsheet."""

from __future__ import annotations

import csv
import io
from datetime import UTC, datetime
from math import inf
from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import AUDIT_MAX, AuditRecord
from raftchat.chat.accounts.alerts import Alert
from raftchat.chat.accounts.people_search import plain
from raftchat.chat.rooms.access import ACTS_MAX
from raftchat.config import NAME_SIZE_MAX_BYTES
from raftchat.server.access.administration import settled_administrator
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response
from raftchat.server.http import api
from raftchat.server.http.problems import Problem
from raftchat.server.http.query import Query
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.request import query_of
from raftchat.server.services.services import Services
from raftchat.units import rfc3339

_TEXT: api.Json = {"type": "string", "maxLength": NAME_SIZE_MAX_BYTES}
_FORMULA = ("=", "+", "-", "@", "\t", "\r")
_OF_FACTORS = set(Alert) - {Alert.SIGN_ON_LINKED}
_ATTACHMENT = (b"content-disposition", b'attachment; filename="audit.csv"')


class Act(Shape):
    id: int
    at: api.Time
    by: Annotated[str, Rule("Empty: a client on a node's own machine, or the cluster itself.")]
    from_: Annotated[str, Rule("The client's address.")]
    what: str
    of: Annotated[str, Rule("The account, room or member that it is about.")]
    detail: Annotated[str | UnsetType, Rule("A human-readable explanation, if `What` needs one.")] = UNSET


_ANSWER = api.answer(api.array(Act))
_ANSWER["200"]["content"]["text/csv"] = {"schema": {"type": "string"}}


@api.Route(
    "GET /audit",
    "getAudit",
    "The audit log, the newest record last",
    answers=_ANSWER,
    errors=(400, 401, 403, 503),
    description=(
        f"{api.ADMINISTRATORS} The newest {AUDIT_MAX} operations of administrators, and {ACTS_MAX} of owners of private"
        " rooms and of people on their own second factors. Each record says who did what, and from which address. An"
        " operation is recorded before it runs, so the log can list one that was then refused. Each node also logs it."
    ),
    parameters=lambda config: [
        api.query(
            "limit",
            api.LIMIT | {"default": config.users_limit_default},
            f"The newest records that match. More than {config.users_limit_max} means {config.users_limit_max}.",
        ),
        api.query("before", api.INDEX, "Only records with a lower ID."),
        api.query("by", _TEXT, "Only records of the account with this name."),
        api.query("contains", _TEXT, "Only records with this in `What`, `Of`, `Detail`, `By` or `From`, in any case."),
        api.query("since", api.TIME, "Only records from this time on. Without an offset, it is UTC."),
        api.query("until", api.TIME, "Only records before this time."),
        api.query("format", {"enum": ["json", "csv"]}, "`csv`: a file of all records that match, whatever `limit` is."),
    ],
)
async def _get_audit(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    by, part, before = _text(query, "by"), _text(query, "contains"), query.position("before")
    since_ms, until_ms = _time_ms(query, "since", -inf), _time_ms(query, "until", inf)
    if (form := query.text("format") or "json") not in ("json", "csv"):
        raise Problem("invalid_query", "format must be json or csv.")
    await settled_administrator(services, caller_of(request.scope), query)
    state = services.replica.state
    # Owners' records are stored separately, so that they cannot push out those of administrators.
    acts = [
        _act(record)
        for record in sorted((*state.accounts.audit, *state.access.acts))
        if since_ms <= record.time_ms < until_ms and (before is None or record.id < before)
    ]
    if by or part:
        acts = [act for act in acts if by in ("", plain(act.by)) and any(part in plain(text) for text in _texts(act))]
    if form == "csv":
        return json_response(services, _csv(acts), headers=[_ATTACHMENT], media_type=b"text/csv; charset=utf-8")
    return json_response(services, acts[-limit:])


def _text(query: Query, name: str) -> str:
    if len(text := query.text(name) or "") > NAME_SIZE_MAX_BYTES:
        raise Problem("invalid_query", f"{name} has at most {NAME_SIZE_MAX_BYTES} characters.")
    return plain(text)


def _time_ms(query: Query, name: str, default: float) -> float:
    if not (text := query.text(name)):
        return default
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
    return act


def _texts(act: Act) -> tuple[str, ...]:
    return act.by, act.from_, act.what, act.of, act.detail or ""


def _csv(acts: list[Act]) -> bytes:
    """Excel needs the BOM to read UTF-8. A name that begins like a formula gets an apostrophe, and so stays text."""
    rows = csv.writer(text := io.StringIO())
    rows.writerow(("ID", "At", "By", "From", "What", "Of", "Detail"))
    for act in acts:
        rows.writerow((act.id, act.at, *(f"'{cell}" if cell.startswith(_FORMULA) else cell for cell in _texts(act))))
    return text.getvalue().encode("utf-8-sig")
