"""The shapes of the frames that need no flag. `server/core/feeds/` has the others.

Most of these are written as bytes, for speed. `tests/unit/server/test_recorded_day.py` holds them to their shapes.
"""

from __future__ import annotations

from typing import Annotated, Literal

from msgspec import UNSET, UnsetType, field

from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.config import MIB, Config
from raftchat.server.core.feeds.feed import declare
from raftchat.server.core.feeds.frame import Frame, Message
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Json, Rule, Shape
from raftchat.server.drivers.websocket.marks import WAITING_MAX


class PostFrame(Frame):
    meaning = "A message."
    room_name: str
    post: Message


class EditedFrame(Frame):
    meaning = (
        "A message was edited: the message as it is now. `Index` is the index of the edit in the log; it counts like"
        " an ID for `since`."
    )
    room_name: str
    edited: Message
    index: int


class DeletedMessage(Shape):
    id: int
    moved: bool | UnsetType = UNSET


class DeletedFrame(Frame):
    meaning = "A message was deleted. `Index` is as in `Edited`. With `Moved`, it went to another room or thread."
    room_name: str
    deleted: DeletedMessage
    index: int


class RoleFrame(Frame):
    meaning = "The account's role in a private room changed. `null`: this socket may not read the room."
    room_name: str
    role: RoomRole | None


class PublicFrame(Frame):
    meaning = "A private room is public again, so `Private` is false. All sockets get it."
    room_name: str
    private: bool


class StreamStart(Shape):
    epoch: int
    since: int
    heartbeat: int | UnsetType = UNSET
    ready: bool | UnsetType = UNSET
    compact: bool | UnsetType = UNSET
    focus: bool | UnsetType = UNSET
    claims: bool | UnsetType = UNSET
    built_in_calls: bool | UnsetType = UNSET
    urgent: bool | UnsetType = UNSET
    behind: bool | UnsetType = UNSET


class HelloFrame(Frame):
    meaning = (
        "The first frame, if `since`, `epoch`, `heartbeat`, `compact`, `focus`, `claims`, `built_in_calls` or `urgent`"
        " was given. It confirms the"
        ' last five, as in `"Compact":true`. Only with `heartbeat` it has `Heartbeat`, the seconds, and `Ready`:'
        " whether the node has a leader and follows it. It then also has `Behind` if the log has grown after `Since`:"
        " read again whatever is not repeated after `since`, such as memberships."
    )
    hello: StreamStart


class StreamGap(Shape):
    reason: Literal["trimmed", "epoch", "ahead"]
    since: int
    epoch: int


class ResetFrame(Frame):
    meaning = (
        "The stream has a gap. With the `Reason` `trimmed`, messages after `Since` were removed, and the rest follows;"
        " this can also happen later in a stream. With `epoch`, `since` is from another epoch. With `ahead`, the"
        " leader knows no such ID. In these two cases, only new messages follow, except after `raft-chat recover`"
        " or a restore, or if `epoch` was not given."
    )
    reset: StreamGap


class HeartbeatFrame(Frame):
    heartbeat: int

    @classmethod
    def meaning_for(cls, config: Config) -> str:
        return f"The applied index, every {config.socket_heartbeat_ms // 1000} s. A node without its leader sends none."


class AckFrame(Frame):
    meaning = "The post with this `Key` is committed. It comes after all messages with lower IDs."
    ack: str | None
    id: int
    posted_at: api.Time


class FrameProblem(Shape):
    status: int = field(name="status")
    code: str = field(name="code")
    detail: str = field(name="detail")
    retryable: bool = field(name="retryable")
    values: Annotated[Json | UnsetType, Rule("What `detail` names, such as a limit or a `cause`.")] = field(
        name="values", default=UNSET
    )


class ReadMark(Shape):
    room_name: str
    id: int


class ErrorFrame(Frame):
    meaning = (
        "The post with this `Key` is refused, or its outcome is unknown. Answers need not come in the order of the"
        " posts. Only the answer to a `Read` has that field, which is `null` if the frame was malformed."
    )
    error: FrameProblem
    key: str | None
    read: ReadMark | UnsetType | None = UNSET


class LoginUser(Shape):
    user: str


class LoginFrame(Frame):
    meaning = "The token is accepted."
    login: LoginUser


class PostRequest(Frame):
    room_name: str
    message: str
    user: str | UnsetType = UNSET
    key: str | UnsetType = UNSET

    @classmethod
    def meaning_for(cls, config: Config) -> str:
        return (
            "A post, with the fields of `NewMessage`. `Key` is an idempotency key; without one, `Ack` and `Key` of the"
            f" answer are `null`. At most {config.socket_posts_max} posts are under way, and"
            f" {config.socket_queue_max_bytes // MIB} MiB waits for a leader; then the node stops reading this socket."
            f" Beyond {config.leader_wait_max_bytes // MIB} MiB on all sockets of a worker: `overloaded`."
        )


class ReadRequest(Frame):
    meaning = (
        "With `compact`, once logged in: as `PUT /me/rooms/{room}` with only a `ReadID`. With `me`, the answer is the"
        " room's `MyRoom`, also if nothing changed; one frame may answer several marks. Marks of"
        f" {WAITING_MAX:,} rooms can wait on a socket; more are `overloaded`."
    )
    read: ReadMark


class LoginRequest(Frame):
    token: str

    @classmethod
    def meaning_for(cls, config: Config) -> str:
        return (
            "Logs in. With `--auth required` it must be the first frame within"
            f" {config.socket_login_timeout_ms // 1000} s, unless the handshake has a token."
        )


FROM_NODE: tuple[type[Frame], ...] = (
    *(PostFrame, EditedFrame, DeletedFrame, RoleFrame, PublicFrame),
    *(HelloFrame, ResetFrame, HeartbeatFrame, AckFrame, ErrorFrame, LoginFrame),
)
FROM_CLIENT: tuple[type[Frame], ...] = (PostRequest, ReadRequest, LoginRequest)

declare(FROM_NODE)
