"""The shapes of the frames of `built_in_calls`."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, field

from raftchat.config import KIB
from raftchat.server.core.calls.ice_servers import IceServer
from raftchat.server.core.calls.participants import ID_MAX_CHARACTERS
from raftchat.server.core.calls.rosters import EXPIRY_S, REPEAT_S
from raftchat.server.core.calls.view import RoomCall
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape

SIGNAL_MAX_BYTES = 32 * KIB
SIGNALS_PER_S, SIGNALS_BURST = 20, 400
SIGNAL_COST_BYTES = 2560
"""A larger signal counts as several."""
RENEWAL_S = 600

ParticipantId = Annotated[str, Meta(max_length=ID_MAX_CHARACTERS)]


class CallRoom(Shape):
    room_name: Annotated[str, Meta(max_length=255)]


class Participation(Shape):
    id: ParticipantId


class JoinCallRequest(Frame):
    meaning = (
        "joins the room's call, or begins it. It needs the right to post there, but no leader. The answer is"
        " `CallJoined` or `CallLeft`. The account leaves any other call."
    )
    join_call: CallRoom


class CallHeartbeat(Participation):
    peers: Annotated[list[ParticipantId], Meta(max_length=32)] = field(default_factory=list)


class InCallRequest(Frame):
    meaning = (
        f"send it every {REPEAT_S} s, with the IDs of all peers that you are connected to. After {EXPIRY_S} s without"
        " it, you are off the list. On a new socket, at any node, it resumes the participation."
    )
    in_call: CallHeartbeat


class LeaveCallRequest(Frame):
    meaning = "leaves the call, without an answer."
    leave_call: Participation


class DeclineCallRequest(Frame):
    meaning = "stops the ringing on all of the account's devices."
    decline_call: CallRoom


class OutgoingSignal(Shape):
    to: ParticipantId
    data: str


class CallSignalRequest(Frame):
    meaning = (
        f"for another participant of your call; it may be lost. `Data` has at most {SIGNAL_MAX_BYTES // KIB} KiB. An"
        f" account can send {SIGNALS_BURST} frames about calls at once, then {SIGNALS_PER_S} a second. Each"
        f" {SIGNAL_COST_BYTES:,} bytes of `Data` count as a frame."
    )
    call_signal: OutgoingSignal


class CallFailedRequest(Frame):
    meaning = "you could not connect to a peer. `ID` is your own. Administrators see how often this happens."
    call_failed: Participation


class CallFrame(Frame):
    meaning = "who is in a room's call, at the start and after each change. It needs a login."
    room_name: str
    call: RoomCall


class Admission(Shape):
    room_name: str
    id: str
    ice_servers: list[IceServer]
    relay_only: bool


class CallJoinedFrame(Frame):
    meaning = f"you are in the call. It is repeated every {RENEWAL_S // 60} minutes, and when the settings change."
    call_joined: Admission


class CallEnd(Shape):
    room_name: str
    id: str
    code: str
    detail: str


class CallLeftFrame(Frame):
    meaning = "why you are not in the call, as the code of a problem. In the answer to `JoinCall`, `ID` is empty."
    call_left: CallEnd


class DroppedPeers(Shape):
    ids: list[str] = field(name="IDs")


class CallDroppedFrame(Frame):
    meaning = "disconnect from these of your `Peers` now. They have left, or lost the room or their login."
    call_dropped: DroppedPeers


class IncomingSignal(Shape):
    sender: str = field(name="From")
    user: str
    data: str


class CallSignalledFrame(Frame):
    meaning = "another participant's `CallSignal`."
    call_signalled: IncomingSignal


class CallRefusal(Shape):
    code: str
    detail: str


class CallRefusedFrame(Frame):
    meaning = "a frame about a call was dropped, because it was too large or too many came."
    call_refused: CallRefusal


FROM_CLIENT = (
    JoinCallRequest,
    InCallRequest,
    LeaveCallRequest,
    DeclineCallRequest,
    CallSignalRequest,
    CallFailedRequest,
)
FROM_NODE = (CallFrame, CallJoinedFrame, CallLeftFrame, CallDroppedFrame, CallSignalledFrame, CallRefusedFrame)
