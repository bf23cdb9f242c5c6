"""The OpenAPI description of `/ws`, and the 426 response to plain HTTP requests for it."""

from __future__ import annotations

from typing import cast

from starlette.requests import Request
from starlette.responses import Response

from raftchat.config import KIB, MIB, Config
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.core.feeds.focus import ROOMS_MAX
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Shape, fields_of
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.websocket.frames import FROM_CLIENT, FROM_NODE
from raftchat.server.drivers.websocket.stream import HEARTBEAT_MAX_S

_OUTLINED_FIELDS_MAX = 5


def _table(left: str, right: str, rows: dict[str, str]) -> str:
    """In Markdown."""
    return "\n".join([f"| {left} | {right} |", "|---|---|", *(f"| {key} | {text} |" for key, text in rows.items())])


def _flags() -> list[Json]:
    flags = []
    for flag in dict.fromkeys(feed.flag for feed in declared_feeds() if feed.needs_flag):
        feeds = [feed for feed in declared_feeds() if feed.flag == flag]
        names = dict.fromkeys(f"`{frame.name()}`" for feed in feeds for frame in feed.frames if not frame.is_compact)
        notes = (feed.note for feed in feeds if feed.note)
        frames = [f"`true`: also {' and '.join(names)}."] if names else []
        flags.append(api.flag(flag, " ".join((*frames, *notes))))
    return flags


def _parameters(config: Config) -> list[Json]:
    return [
        api.query(
            "room",
            {"type": "array", "items": {"type": "string"}},
            f"Only this room. It can be given up to {config.socket_rooms_max} times. Missing: all rooms that the"
            " account may read.",
        ),
        api.query(
            "since",
            api.INDEX,
            "The stream first sends everything after this ID, once and in order, and then new messages. `0` sends the"
            " whole history.\n\n"
            "This works on any node. An edited message comes with its new text, and a deleted one does not come. If a"
            " message was edited or deleted after the ID, the stream also sends the last such change, at that change's"
            " place in the log. If the node does not have the ID yet, and no leader confirms it, the handshake is"
            " refused with 503.",
        ),
        api.query(
            "epoch",
            api.INDEX,
            "The cluster's epoch, which changes with a restore, or `0` if you do not know it. Without it, only"
            " a `since` that was lost gets `Reset`, and the stream goes on with all later messages. With `epoch=0`"
            " alone, the stream sends `Hello` and then new messages.\n\n"
            "If a restore has ended it, the stream goes on after its `Reset` with the backup's messages after `since`,"
            " and all that were posted after the restore. The backup must be of 0.6.0 or later, and not older than"
            " `epoch`.",
        ),
        api.flag(
            "login",
            "`true`: the first frame is a token, and nothing is sent before it. So a resumed stream misses nothing"
            " private.",
        ),
        *_flags(),
        api.query(
            "show",
            {"type": "array", "items": {"type": "string"}},
            "With `focus`: a room that counts as shown until the first `Show`, so that `since` applies to it too."
            f" It can be given up to {ROOMS_MAX} times.",
        ),
        api.flag(
            "compact",
            "`true`: the frames for large teams. `Present` replaces `Presence`, `Reacted` replaces `Changed` for"
            " reactions, and the client may send `Read`.",
        ),
        api.query(
            "heartbeat",
            {"type": "integer", "minimum": 1, "maximum": HEARTBEAT_MAX_S},
            "A `Heartbeat` at least every so many seconds.",
        ),
    ]


def _rules(config: Config) -> str:
    return (
        "A refused handshake is answered with a problem, as any request. The node pings every"
        f" {config.socket_ping_interval_ms // 1000} s; a client that does not answer within"
        f" {config.socket_ping_timeout_ms // 1000} s is dropped. There is no compression. A client that does not take"
        f" part in closing is cut off after {config.socket_close_timeout_ms // 1000} s."
    )


def _outline(shape: type[Shape]) -> str:
    """Its fields, as in `{"Typing":{"RoomName":…}}`. A large object is not spelt out."""

    def value(kind: object) -> str:
        is_small = isinstance(kind, type) and issubclass(kind, Shape) and len(fields_of(kind)) <= _OUTLINED_FIELDS_MAX
        return _outline(cast("type[Shape]", kind)) if is_small else "…"

    return "{" + ",".join(f'"{field.encode_name}":{value(field.type)}' for field in fields_of(shape)) + "}"


def _from_node() -> dict[type[Frame], str]:
    """Each frame with the flag that it needs, or an empty one."""
    of_feeds = {frame: feed.flag if feed.needs_flag else "" for feed in declared_feeds() for frame in feed.frames}
    return dict.fromkeys(FROM_NODE, "") | of_feeds


def _from_client() -> dict[type[Frame], str]:
    return dict.fromkeys(FROM_CLIENT, "") | {frame: feed.flag for feed in declared_feeds() for frame in feed.takes}


def _frame_schemas() -> Json:
    """OpenAPI has no place for the frames of a WebSocket, so they are an extension."""
    return {"fromNode": list(map(api.ref, _from_node())), "fromClient": list(map(api.ref, _from_client()))}


def _rows(config: Config, frames: dict[type[Frame], str]) -> dict[str, str]:
    rows = {}
    for frame, flag in frames.items():
        needs = f"With `{flag}`{' and `compact`' * frame.is_compact}: " if flag else ""
        rows[f"`{_outline(frame)}`"] = needs + frame.meaning_for(config)
    return rows


def _close_codes(config: Config) -> dict[str, str]:
    return {
        "1001": "The node was removed from the cluster: connect to another.",
        "1002": "Not a WebSocket frame.",
        "1007": "Text that is not UTF-8.",
        "1008": "A token is missing, invalid, or for other rooms; the reason is the problem's `code`.",
        "1009": f"A frame or message above {config.socket_frame_max_bytes // KIB} KiB.",
        "1011": "No answer to a ping, an internal error, or the node cannot read its log.",
        "1012": "The node is shutting down: connect again.",
        "1013": (
            f"More than {config.socket_queue_max_bytes // MIB} MiB was waiting for the client: resume after the"
            " last ID."
        ),
    }


def _description(config: Config) -> str:
    tables = (
        _table("from the node", "meaning", _rows(config, _from_node())),
        _table("from the client", "meaning", _rows(config, _from_client())),
        _table("close code", "reason", _close_codes(config)),
    )
    return "\n\n".join((_rules(config), *tables))


@api.Route(
    "GET /ws",
    "stream",
    "WebSocket: every message as a text frame",
    answers={"101": {"description": "Switching to WebSocket", "x-frames": _frame_schemas()}},
    errors=(400, 401, 403, 422, 426, 503),
    description=_description,
    parameters=_parameters,
)
async def _upgrade_required(services: Services, request: Request) -> Response:
    """Only plain HTTP requests come here. `stream.py` serves the WebSocket."""
    raise Problem("upgrade_required", "This is a WebSocket.", headers=[(b"upgrade", b"websocket")])
