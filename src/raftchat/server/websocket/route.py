"""The OpenAPI description of `/ws`, and the 426 response to plain HTTP requests for it."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.config import KIB, MIB, Config
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.http.problems import Problem
from raftchat.server.services.ephemeral.presence import INTERVAL_S, NAMES_MAX
from raftchat.server.services.pictures import FRAME_AVATARS_MAX
from raftchat.server.services.services import Services
from raftchat.server.services.sockets.account_frames import ACCOUNT_FRAMES
from raftchat.server.services.sockets.reaction_frames import HOLD_MAX_S
from raftchat.server.websocket.marks import WAITING_MAX
from raftchat.server.websocket.stream import HEARTBEAT_MAX_S


def _table(left: str, right: str, rows: dict[str, str]) -> str:
    """In Markdown."""
    return "\n".join([f"| {left} | {right} |", "|---|---|", *(f"| {key} | {text} |" for key, text in rows.items())])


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
            "The cluster's epoch, which changes with a restore, or `0` if you do not know it. Give it with `since`, or"
            " an ID of the old cluster may be taken for one of the new. With `epoch=0` alone, the stream sends `Hello`"
            " and then new messages.",
        ),
        api.flag(
            "login",
            "`true`: the first frame is a token, and nothing is sent before it. So a resumed stream misses nothing"
            " private.",
        ),
        api.flag("team", "`true`: also `Team`."),
        api.flag("me", "`true`: also `MyRoom` and `Account`, once logged in."),
        *(
            api.flag(flag, f"`true`: also `{each.member}`, once logged in.")
            for flag, each in ACCOUNT_FRAMES.items()
            if flag != "settings"
        ),
        api.flag("pictures", "`true`: also `Pictures`."),
        api.flag("settings", "`true`: also `Settings` of rooms and, once logged in, of the account."),
        api.flag("people", "`true`: also `People`, once logged in with a token that is not limited to rooms."),
        api.flag("conversation", "`true`: also `Changed`."),
        api.flag(
            "presence",
            "`true`: also `Typing` and `Presence`. The account counts as online, unless the token is read-only.",
        ),
        api.flag(
            "compact",
            "`true`: the frames for large teams. `Present` replaces `Presence`, `Reacted` replaces `Changed` for"
            " reactions, and the client may send `Read`. An older node ignores it; its `Hello` lacks `Compact`.",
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


def _node_frames(config: Config) -> dict[str, str]:
    return {
        '`{"RoomName":…,"Post":{"ID":…,"PostedAt":…,"User":…,"Message":…}}`': "A message.",
        '`{"RoomName":…,"Edited":{…},"Index":…}`': (
            "A message was edited: the message as it is now. `Index` is the place of the edit in the log; it counts"
            " like an ID for `since`."
        ),
        '`{"RoomName":…,"Deleted":{"ID":…},"Index":…}`': "A message was deleted. `Index` as above.",
        '`{"RoomName":…,"Changed":{…},"Index":…}`': (
            "With `conversation`: a message as it is now, because its reactions, pin or replies changed. After `since`"
            " it comes once for each such message. `Index` is where to resume; it can equal that of the frame before."
        ),
        '`{"RoomName":…,"Reacted":{"ID":…,"Emoji":…,"Added":[…],"Removed":[…]},"AsOf":…}`': (
            "With `conversation` and `compact`: these people now have this reaction, and those no longer. Reactions of"
            f" others are merged for up to {HOLD_MAX_S} s, but come before any frame of a later entry. It has no"
            " `Index`: after `since`, the message comes as `Changed`. Some reactions come as `Changed` anyway. A page"
            " whose `X-Raft-Index` is at least `AsOf` has the change already. Do not resume from `AsOf`."
        ),
        '`{"RoomName":…,"Role":…}`': (
            "The account's role in a private room changed. `null`: this socket may not read the room."
        ),
        '`{"RoomName":…,"Private":false}`': "A private room is public again. All sockets get it.",
        '`{"Hello":{"Epoch":…,"Since":…}}`': (
            "The first frame, if `since`, `epoch`, `heartbeat` or `compact` was given. With `heartbeat` it also has"
            " `Heartbeat`, the seconds, and `Ready`: whether the node has a leader and follows it. With `compact` it"
            ' has `"Compact":true`.'
        ),
        '`{"Pictures":{…}}`': (
            "With `pictures`: `GET /team/pictures`, at the start and within a second of a change. It has at most"
            f" {FRAME_AVATARS_MAX:,} avatars."
        ),
        '`{"PicturesChanged":{"Logo":…,"Avatars":{"ada":…}}}`': (
            "With `pictures` and `compact`, instead of each `Pictures` but the first: the avatars that changed, or that"
            " did not fit into it. `null`: the account has none."
        ),
        '`{"People":{"Version":…,"AsOf":…,"Changed":[…],"Removed":[…]}}`': (
            "With `people`: within a second, the rows of `GET /team/people` that changed, and the names that left it,"
            " as of this index. Without these two, as at the start, fetch the list unless you have this `Version`."
            " A short list comes with the first frame, as `All`."
        ),
        '`{"MyRoom":{…},"Index":…}`': (
            "With `me`: a record of `GET /me/rooms`, because the account changed it (also after `since`), or somebody"
            " created the room. New messages do not cause it. `Index` is the applied index."
        ),
        '`{"RoomName":…,"Topic":…}`': "With `conversation`: the topic changed (also after `since`). Empty: none.",
        '`{"RoomName":…,"Settings":{…}}`': (
            "With `settings`: `GET /rooms/{room}/settings`, after a change (also after `since`)."
        ),
        '`{"Typing":{"RoomName":…,"User":…}}`': f"With `presence`: at most one in {INTERVAL_S} s for each person.",
        '`{"Presence":{"User":…,"Online":…}}`': (
            "With `presence`, for accounts whose token is not limited to rooms: first everybody who is online, then"
            " each change. See `GET /me/presence`."
        ),
        '`{"Present":{"Online":[…],"Offline":[…]}}`': (
            "With `presence` and `compact`: the same as lists of names. Changes are merged for up to a second. A frame"
            f" has at most {NAMES_MAX:,} names."
        ),
        '`{"Team":{"Name":…}}`': (
            "With `team`: the team's name, at the start and after each change. A closed team also has `Closed`."
        ),
        '`{"Account":{…}}`': "With `me`: the answer of `GET /me`, because the role changed while the socket was open.",
        **{f'`{{"{each.member}":…}}`': f"With `{flag}`: {each.meaning}" for flag, each in ACCOUNT_FRAMES.items()},
        '`{"Reset":{"Reason":…,"Since":…,"Epoch":…}}`': (
            "The stream has a gap. With the `Reason` `trimmed`, messages after `Since` were removed, and the rest"
            " follows; this can also happen later in a stream. With `epoch`, `since` is from another epoch. With"
            " `ahead`, the leader knows no such ID. In these two cases, only new messages follow."
        ),
        '`{"Heartbeat":…}`': (
            f"The applied index, every {config.socket_heartbeat_ms // 1000} s. A node without its leader sends none."
        ),
        '`{"Ack":…,"ID":…,"PostedAt":…}`': (
            "The post with this `Key` is committed. It comes after all messages with lower IDs."
        ),
        '`{"Error":{…},"Key":…}`': (
            "The post with this `Key` is refused, or its outcome is unknown: `status`, `code`, `detail` and `retryable`"
            " of a problem. Answers need not come in the order of the posts."
        ),
        '`{"Error":{…},"Key":null,"Read":…}`': (
            "This `Read` is refused, or its outcome is unknown. `Read` is `null` if the frame was malformed."
        ),
        '`{"Login":{"User":…}}`': "The token is accepted.",
    }


def _client_frames(config: Config) -> dict[str, str]:
    return {
        '`{"RoomName":…,"Message":…,"User":…,"Key":…}`': (
            "A post, with the members of `NewMessage`. `Key` is an idempotency key; without one, `Ack` and `Key` of the"
            " answer are `null`. At most"
            f" {config.socket_posts_max} posts are under way, and {config.socket_queue_max_bytes // MIB} MiB waits for"
            f" a leader; then the node stops reading this socket. Beyond {config.leader_wait_max_bytes // MIB} MiB on"
            " all sockets of a worker: `overloaded`."
        ),
        '`{"Typing":{"RoomName":…}}`': "With `presence`: as `POST /rooms/{room}/typing`, without an answer.",
        '`{"Read":{"RoomName":…,"ID":…}}`': (
            "With `compact`, once logged in: as `PUT /me/rooms/{room}` with only a `ReadID`. With `me`, the answer is"
            " the room's `MyRoom`, also if nothing changed; one frame may answer several marks. Marks of"
            f" {WAITING_MAX:,} rooms can wait on a socket; more are `overloaded`."
        ),
        '`{"Token":…}`': (
            "Logs in. With `--auth required` it must be the first frame within"
            f" {config.socket_login_timeout_ms // 1000} s, unless the handshake has a token."
        ),
    }


def _close_codes(config: Config) -> dict[str, str]:
    return {
        "1001": "The node was removed from the cluster: connect to another.",
        "1002": "Not a WebSocket frame.",
        "1007": "Text that is not UTF-8.",
        "1008": "A token is missing, invalid, or for other rooms; the reason is the problem's `code`.",
        "1009": f"A frame or message above {config.socket_frame_max_bytes // KIB} KiB.",
        "1011": "No answer to a ping, or the node cannot read its log.",
        "1012": "The node is shutting down: connect again.",
        "1013": (
            f"More than {config.socket_queue_max_bytes // MIB} MiB was waiting for the client: resume after the"
            " last ID."
        ),
    }


def _description(config: Config) -> str:
    tables = (
        _table("from the node", "meaning", _node_frames(config)),
        _table("from the client", "meaning", _client_frames(config)),
        _table("close code", "reason", _close_codes(config)),
    )
    return "\n\n".join((_rules(config), *tables))


@api.Route(
    "GET /ws",
    "stream",
    "WebSocket: every message as a text frame",
    answers={"101": {"description": "Switching to WebSocket"}},
    errors=(400, 401, 403, 422, 426, 503),
    description=_description,
    parameters=_parameters,
)
async def _upgrade_required(services: Services, request: Request) -> Response:
    """Only plain HTTP requests come here. `stream.py` serves the WebSocket."""
    raise Problem("upgrade_required", "This is a WebSocket.", headers=[(b"upgrade", b"websocket")])
