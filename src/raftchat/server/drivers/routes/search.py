"""Finding messages: `GET /search`, `GET /me/mentions`, and a room's message at a time.

Knows pages and rights. Does not know the query language or the index (`search/`).
"""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone, tzinfo
from urllib.parse import quote, urlencode

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.profile_texts import fitted_time_zone
from raftchat.chat.compact_json import compact_json
from raftchat.chat.messages.pagination import Undeleted
from raftchat.chat.time_zones import zone_named
from raftchat.config import Config
from raftchat.search import query as language
from raftchat.search.conversations import SHOWN_MAX
from raftchat.search.find import first_index_dated
from raftchat.server.core.access.identity import session_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query, whole_number
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.ranked_search import Cursor, ranked_page
from raftchat.server.core.views.search import parse_search, refuse_unknown_names, search_page
from raftchat.server.drivers.routes.request import addressed_room_of, client_of, own_session, query_of
from raftchat.server.drivers.routes.rooms import redirect_to_room

_UTC_OFFSET_MAX_MINUTES = 24 * 60
_OFFSET_MAX = timedelta(days=1, microseconds=-1)
"""Python's offsets are below a whole day."""
_OFFSET = {"type": "integer", "minimum": -_UTC_OFFSET_MAX_MINUTES, "maximum": _UTC_OFFSET_MAX_MINUTES, "default": 0}
_RESULTS = api.answer(
    {"type": "array", "items": api.ref("Found")},
    "Newest first, unless `order` says otherwise",
    headers=api.INDEX_HEADER | api.LINK_HEADER,
)
_WORDS = api.query(
    "q",
    {"type": "string", "minLength": 1, "maxLength": language.QUERY_MAX_CHARACTERS},
    f'At most {language.PARTS_MAX} of: a word, `"a phrase"`, `begin*`, `*end`, `from:zoe`, `from:me`, `in:general`,'
    " `in:@zoe` (the direct room with her), `mentions:zoe`, `mentions:me`, `has:file`, `has:link`, `has:replies`,"
    " `has::eyes:` or `has:👀` (a reaction), `is:pinned`, `is:open`, `is:done`, `assignee:zoe`,"
    " `assignee:me`, `thread:ID`; each of these with `-` in front; `on:2026-12-01`, and `before:` and `after:`, which"
    " exclude that day. All must hold, but of several `from:`, `in:` or `assignee:` only one. A name that no account"
    " has is taken for a display name.",
)
_MATCH = api.query(
    "match",
    {"type": "string", "enum": list(language.MATCHES)},
    "The default is `exact`, and `similar` with `order=relevance`. "
    "`similar` also finds other forms and spellings of a word, and compounds with it. A leading `*` asks for that for"
    " one word. `fuzzy` also allows one typo in a word, and gives `Corrections`. Quoted and excluded words stay exact.",
)


_ORDERS = ("newest", "oldest")
_RELEVANCE = "relevance"


def _paging(config: Config, orders: Sequence[str] = _ORDERS) -> list[Json]:
    return [
        api.limit(config.search_limit_default, config.search_limit_max),
        api.query("before", api.INDEX, "Only messages with a lower ID."),
        api.query("after", api.INDEX, "Only messages with a higher ID."),
        api.query("order", {"type": "string", "enum": list(orders), "default": "newest"}, "Which come first."),
        *api.CONSISTENCY,
    ]


@api.Route(
    "GET /search",
    "search",
    "Search the messages of all rooms that the client may read",
    answers=_RESULTS | {"307": {"description": "There is no `q`, and a room is called `search`"}},
    errors=(400, 401, 503),
    description=lambda config: (
        "Searches texts as they are now, the names and descriptions of files, and the titles of link previews. Case,"
        " accents, width and punctuation do not matter, except for the signs of words such as `C++`, `.env` and"
        " `--force`. Chinese, Japanese, Korean and Thai are found inside a sentence. After"
        f" {config.search_time_max_ms / 1000:g} s, or sooner if others wait, a page ends early, perhaps empty, with a"
        " `Link` to the rest. A search that meets a damaged record fails with 503 `unreadable`, as a page does."
        "\n\nWith `order=relevance`, a row is a conversation: a thread, or a message without replies. The best come"
        " first, and a page never ends early. Plain words may be many, and may be missing: see `Lacks`. Some message of"
        " the conversation has each quoted word, and none an excluded one. Only messages that satisfy the filters"
        " count. A query with nothing but filters gives its newest messages. The pages of a common word end after"
        " its newest few thousand messages, or fewer long ones; only the other orders list every match."
    ),
    parameters=lambda config: [
        _WORDS | {"required": True},
        _MATCH,
        api.query("notes", {"type": "boolean", "default": False}, "Also search the notes of rooms: see `IsNote`."),
        api.flag("check_names", "`true`: 400 in place of no results, if `in:` or `from:` names nothing that you see."),
        api.query("time_zone", {"type": "string"}, "For dates: a name such as Europe/Berlin. Default: the account's."),
        api.query("utc_offset", _OFFSET, "For dates, if `time_zone` is missing or unknown: minutes east of UTC."),
        *_paging(config, (*_ORDERS, _RELEVANCE)),
        api.query("cursor", {"type": "string"}, "With `order=relevance`: where a page begins, as `Link` gives it."),
    ],
)
async def _search(services: Services, request: Request) -> Response:
    session = session_of(request.scope)
    given = query_of(services, request)
    text, zone = given.text("q", strict=True), _given_zone(given)
    await services.wait_readable(given.local(), given.min_index())
    if text is None and services.visibility.sees(session, b"search"):
        return redirect_to_room(services, request, b"search")
    if (order := given.text("order")) not in (None, *_ORDERS, _RELEVANCE):
        raise Problem("invalid_query", "order must be newest, oldest or relevance.")
    is_ranked = order == _RELEVANCE
    if (match := given.text("match") or ("similar" if is_ranked else "exact")) not in language.MATCHES:
        raise Problem("invalid_query", "match must be exact, similar or fuzzy.")
    wanted = parse_search(services, session, text or "", zone, match, is_ranked=is_ranked)
    if is_ranked:
        response = await _ranked_results(services, request, given, wanted)
    elif given.text("cursor") is not None:
        raise Problem("invalid_query", "cursor needs order=relevance. The other orders take before or after.")
    else:
        response = await _results(services, request, given, wanted, "/search", with_notes=given.flag("notes"))
    if given.flag("check_names") and response.body == b"[]" and "link" not in response.headers:
        refuse_unknown_names(services, session, wanted)
    return response


@api.Route(
    "GET /me/mentions",
    "getMyMentions",
    "Messages of others that mention the account, `@here` or `@all`",
    answers=_RESULTS,
    errors=(400, 401, 503),
    description="The same as a search for `mentions:me`.",
    parameters=_paging,
)
async def _get_my_mentions(services: Services, request: Request) -> Response:
    session = own_session(request)
    given = query_of(services, request)
    await services.wait_readable(given.local(), given.min_index())
    return await _results(services, request, given, language.mentions_of(session.account), "/me/mentions")


async def _results(
    services: Services, request: Request, given: Query, wanted: language.Query, path: str, *, with_notes: bool = False
) -> Response:
    config, session = services.config, session_of(request.scope)
    most, before = given.limit(config.search_limit_default, config.search_limit_max), given.position("before")
    if (order := given.text("order")) not in (None, *_ORDERS):
        raise Problem("invalid_query", "order must be newest or oldest.")
    wanted.first_id, is_oldest = max(wanted.first_id, (given.position("after") or 0) + 1), order == "oldest"
    body, cursor, index = await search_page(
        services, session, client_of(request), wanted, before, most, is_oldest, with_notes=with_notes
    )
    following = {} if cursor is None else {"after" if is_oldest else "before": cursor, "limit": most}
    return _page_response(services, given, path, body, following, index)


async def _ranked_results(services: Services, request: Request, given: Query, wanted: language.Query) -> Response:
    config, session = services.config, session_of(request.scope)
    most = given.limit(config.search_limit_default, config.search_limit_max)
    cursor = Cursor.parse(given.text("cursor", strict=True)).below(given.position("before"))
    wanted.first_id = max(wanted.first_id, (given.position("after") or 0) + 1)
    page = await ranked_page(
        services, session, client_of(request), wanted, cursor, most, with_notes=given.flag("notes")
    )
    following = {} if page.following is None else {"cursor": page.following.text, "limit": most}
    return _page_response(services, given, "/search", compact_json(page.rows), following, page.last_index)


def _page_response(services: Services, given: Query, path: str, body: bytes, following: Json, index: int) -> Response:
    """`following`: the parameters in which the next page differs, or none at the end."""
    headers: Headers = []
    if following:
        names = "q", "match", "notes", "time_zone", "utc_offset", "consistency", "order", "before", "after"
        kept = {name: value for name in names if (value := given.text(name))}
        headers.append((b"link", f'<{path}?{urlencode(kept | following, quote_via=quote)}>; rel="next"'.encode()))
    response = json_response(services, body, headers=headers)
    response.headers["x-raft-index"] = str(index)
    return response


@api.Route(
    "GET /rooms/{room}/at",
    "getMessageAt",
    "The ID of a room's first message at or after a time",
    call=api.Call("message_at(room, time) -> ID", takes_address=True, only="python"),
    answers=api.answer(api.shape({"ID": api.ID | {"type": ["integer", "null"]}}), "For `around`"),
    errors=(400, 401, 403, 422, 503),
    description="If all messages are older, the ID is that of the last one. It is null if the room has no messages.",
    parameters=[
        api.query("time", api.TIME, "The time to look for, with its offset from UTC.") | {"required": True},
        *api.CONSISTENCY,
    ],
)
async def _get_message_at(services: Services, request: Request) -> Response:
    session = session_of(request.scope)
    key = addressed_room_of(services, request)
    require_room(session, key)
    given = query_of(services, request)
    time_ms = _time_ms(given)
    await services.wait_readable(given.local(), given.min_index())
    reader, state = services.replica.reader, services.replica.state
    room = state.room(key)
    if room is None or not services.visibility.sees(session, key):
        return json_response(services, {"ID": None})
    with reading():
        index = max(room.floor, first_index_dated(reader, state, time_ms))
        live = Undeleted(reader, state.changes)
        ids = live.above(key, index - 1, 1, state.applied_index) or live.below(key, index, 1, room.floor)
    return json_response(services, {"ID": ids[0] if ids else None})


def _given_zone(given: Query) -> tzinfo | None:
    """A browser may know a newer zone than this machine does, so it also sends its offset."""
    offset = timedelta(minutes=_utc_offset(given))
    if name := given.text("time_zone"):
        if fitted_time_zone(name):
            return zone_named(name)
        if given.text("utc_offset") is None:
            raise Problem("invalid_search", "time_zone must be the name of a time zone, such as Europe/Berlin.")
    return timezone(max(-_OFFSET_MAX, min(offset, _OFFSET_MAX))) if name or given.text("utc_offset") else None


def _utc_offset(given: Query) -> int:
    text = given.text("utc_offset") or "0"
    minutes = whole_number(text.removeprefix("-"))
    if minutes is None or minutes > _UTC_OFFSET_MAX_MINUTES:
        raise Problem("invalid_query", "utc_offset must be whole minutes east of UTC, such as 60 or -300.")
    return -minutes if text.startswith("-") else minutes


def _time_ms(given: Query) -> int:
    with contextlib.suppress(ValueError):
        # A plus sign that was not percent-encoded arrives as a space.
        time = datetime.fromisoformat((given.text("time") or "").upper().replace(" ", "+"))
        if time.tzinfo is not None:
            return round(time.timestamp() * 1000)
    raise Problem("invalid_query", "time must be a time with its offset from UTC, such as 2026-12-01T00:00:00Z.")


@api.schemas
def _schemas(config: Config) -> Json:
    marks = {
        "type": "array",
        "items": {"type": "array", "items": {"type": "integer"}, "minItems": 2, "maxItems": 2},
        "maxItems": language.MARKS_MAX,
        "description": "Start and exclusive end of each matched part of the text, in code points.",
    }
    shown = {"Post": api.ref("Message"), "Marks": marks}
    members = {"RoomName": api.room_shape(config), **shown}
    corrections = {
        "type": "object",
        "additionalProperties": {"type": "string"},
        "description": "Only with `match=fuzzy`: each word of `q` that matched as a typo, and the message's word.",
    }
    remind_at = api.TIME | {"description": "Only in `/me/saved`, if it has a reminder."}
    is_note = {
        "type": "boolean",
        "description": "Only with `notes=true`: this is the room's note. `Post` has its version as `ID`, and its last"
        " change as `PostedAt` and `User`, which is empty if that account is deleted.",
    }
    text = {"type": "string"}
    passage = text | {"description": "Plain text around the words, with `…` where it is cut. `Marks` count in it."}
    in_files = {
        "type": "array",
        "items": api.shape({"Hash": text, "Name": text, "Passage": passage, "Marks": marks}),
        "description": "Only in a search: those files of `Post` that have a word of `q` inside.",
    }
    lacks = {
        "type": "array",
        "items": {"type": "string"},
        "description": "Only with `order=relevance`: the plain words of `q` that the conversation does not have.",
    }
    found = api.shape(
        members,
        RemindAt=remind_at,
        Corrections=corrections,
        IsNote=is_note,
        InFiles=in_files,
        Conversation=api.ref("FoundConversation"),
        Lacks=lacks,
    )
    return {
        "Found": found,
        "FoundConversation": _conversation_schema(),
        "FoundPost": api.shape(shown, InFiles=in_files),
    }


def _conversation_schema() -> Json:
    posts = {
        "type": "array",
        "items": api.ref("FoundPost"),
        "maxItems": SHOWN_MAX,
        "description": "Oldest first: the first message unless it is gone, the row's `Post`, and replies that add"
        " words. If only the first message matches, its likely answer follows it.",
    }
    members = {
        "ID": api.ID | {"description": "Of its first message."},
        "Replies": {"type": "integer", "minimum": 0},
        "Posts": posts,
    }
    return api.shape(members) | {"description": "Only with `order=relevance`, where `Post` is what matches best in it."}
