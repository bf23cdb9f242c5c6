"""The settings of built-in calls (kind 111), and the open lines (kind 114).

A call's *line* is its message in the room. It is *open* from the post with `"BuiltInCall":{"State":"open"}` until the
outcome is edited in. The log records who has taken part. Who is in a call right now is not chat state
(`server/core/calls/`).
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

import msgspec

from raftchat.chat.conversation.escaping import as_sentence
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessageExported,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.messages.message import Members
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.team.calls import CallsChanged
from raftchat.chat.values import Digest, Filled, Natural, Omittable, Positive, Requested, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_CALL_SETTINGS = 111
KIND_CALL_LINE = 114
LISTED_MAX = 50
"""The most people whom the line of a call names."""
SERVERS_MAX = 4
"""Firefox warns that more STUN and TURN servers slow down connecting."""
USERNAME_LEVEL = 7
"""The feature level that `SetBuiltInCalls.username` needs."""

_TEXTS = {"open": "📞 Call", "ended": "📞 Call", "missed": "📞 Missed call", "declined": "📞 Declined call"}
_HOST = r"(?:[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?|\[[0-9a-f:.]{2,45}\])"
_URL = re.compile(rf"(stun|turn|turns):{_HOST}(?::([0-9]{{1,5}}))?(\?transport=(?:udp|tcp))?", re.ASCII)


def is_login_part(text: str) -> bool:
    """Whether this can be the username or the password of a fixed login at a TURN server."""
    return re.fullmatch(r"[ -~]{1,256}", text) is not None


def is_server_url(url: str) -> bool:
    """Whether this is a lower-case STUN or TURN URL that browsers accept."""
    found = _URL.fullmatch(url)
    return found is not None and 0 < int(found[2] or 1) < 2**16 and not (found[1] == "stun" and found[3])


class CallSettings(NamedTuple):
    is_on: bool = False
    servers: tuple[str, ...] = ()
    """The URLs of STUN and TURN servers."""
    secret: str = ""
    """The digest of the secret that the TURN servers share, or of a salted password. Empty after a restore."""
    is_relay_only: bool = False
    username: str = ""
    """The name of a fixed login at the TURN servers. Empty: they share a secret with the nodes instead."""

    @property
    def relays(self) -> list[str]:
        """The URLs of the TURN servers."""
        return [url for url in self.servers if url.startswith("turn")]

    @property
    def secret_command(self) -> str:
        """The command that gives the secret or the password again."""
        return f"raft-chat calls set --{'password' if self.username else 'secret'}-file FILE"


class SetBuiltInCalls(Requested):
    """Has the fields of `CallSettings`. None leaves a value as it is."""

    kind = KIND_CALL_SETTINGS
    key: Omittable[Digest] = None
    """For `BuiltInCalls.key`, unless there is one."""
    is_on: Omittable[bool] = None
    servers: Omittable[tuple[str, ...]] = None
    secret: Omittable[str] = None
    is_relay_only: Omittable[bool] = None
    username: Omittable[Filled] = None

    def applied_to(self, settings: CallSettings) -> CallSettings:
        changes = {name: value for name in CallSettings._fields if (value := getattr(self, name)) is not None}
        if "secret" in changes or "username" in changes:
            # Each replaces both. Browsers get a password, and must never get a shared secret in its place.
            changes = {"secret": "", "username": ""} | changes
        return settings._replace(**changes)


class CallSummary(Value):
    """A message's member `BuiltInCall`, as it is stored, served and exported."""

    state: Literal["open", "ended", "missed", "declined"]
    people: Omittable[list[str]] = None
    seconds: Omittable[Natural] = None
    declined: Omittable[list[str]] = None
    """Who declined, unless all who were called did."""

    def to_members(self) -> dict[str, Any]:
        return {"BuiltInCall": msgspec.to_builtins(self)}

    def text(self) -> str:
        """The message's text, in English: for search, and for clients that do not know `BuiltInCall`."""
        parts = [as_sentence(", ".join(self.people))] if self.people else []
        if self.seconds is not None:
            parts.append(f"{self.seconds} s" if self.seconds < 60 else f"{round(self.seconds / 60)} min")
        return ": ".join(filter(None, (_TEXTS[self.state], " · ".join(parts))))

    def without(self, name: str) -> CallSummary:
        people = self.people and [each for each in self.people if each != name]
        declined = [each for each in self.declined or () if each != name] or None
        return CallSummary(self.state, people, self.seconds, declined)


def call_state(members: Members) -> str | None:
    """Return the `State` of a call's line, or None for any other message."""
    state: str | None = members.get("BuiltInCall", {}).get("State")
    return state


def has_answered(name: str, members: Members) -> bool:
    """Whether a message is the line of a finished call that the callee `name` joined or declined."""
    summary = members.get("BuiltInCall", {})
    return summary.get("State") == "declined" or name in (*summary.get("People", ()), *summary.get("Declined", ()))


def is_ringing(state: ChatState, key: bytes, members: Members) -> bool:
    """Whether a message begins a call in a direct room."""
    return call_state(members) == "open" and key in state.directs.people


class LineAct(Value, tag_field="Act"):
    kind = KIND_CALL_LINE
    id: Positive
    """Of the line's message."""


class AddParticipants(LineAct, tag="add"):
    accounts: list[Positive]


class CloseLine(LineAct, tag="close"):
    """Stops tracking a call's line, once its message has the outcome or is deleted."""


class OpenLine(NamedTuple):
    key: bytes
    accounts: list[int]
    """Who has taken part so far."""

    def names(self, state: ChatState) -> list[str]:
        return [state.accounts.by_id[id].name for id in self.accounts]


class BuiltInCalls(Part):
    member = "BuiltInCalls"
    # A call whose message is gone keeps its record to its end, or it would get a second message.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.settings = CallSettings()
        self.key = ""
        """Seals the IDs of participants. After a restore or an import it is empty, until the leader has made one."""
        self.lines: dict[int, OpenLine] = {}
        """By the ID of the message, ascending."""

    def __bool__(self) -> bool:
        return bool(self.key or self.lines or any(self.settings))

    @command(KIND_CALL_SETTINGS, may_change_rights=False)
    def _set(self, state: ChatState, entry: Entry) -> str | None:
        given = SetBuiltInCalls.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        settings = given.applied_to(self.settings)
        if settings.is_relay_only and not settings.relays:
            return "call_relay_missing"
        self.settings = settings if settings.relays else settings._replace(secret="", username="")
        self.key = self.key or given.key or ""
        self._journal.note(CallsChanged())
        return None

    @on(RichPost)
    def _open(self, state: ChatState, post: RichPost) -> None:
        if call_state(post.members) == "open":
            self.lines[post.entry.index] = OpenLine(post.entry.key, [])

    @command(KIND_CALL_LINE, may_change_rights=False)
    def _change_line(self, state: ChatState, entry: Entry) -> None:
        given = LineAct.parse(entry)
        if not isinstance(given, AddParticipants):
            self.lines.pop(given.id, None)
        elif (line := self.lines.get(given.id)) is not None:
            known = (id for id in given.accounts if id in state.accounts.by_id)
            line.accounts[:] = list(dict.fromkeys((*line.accounts, *known)))[:LISTED_MAX]

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for line in self.lines.values():
            if deleted.account in line.accounts:
                line.accounts.remove(deleted.account)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self.lines = {id: line for id, line in self.lines.items() if line.key != removed.key}

    @on(Restored)
    def _forget_secrets(self, state: ChatState, restored: Restored) -> None:
        """A backup does not have the TURN servers' secret. "Relay only" stays, so that no address leaks meanwhile."""
        self.key, self.settings = "", self.settings._replace(secret="")

    @on(TeamExported)
    def _export_settings(self, state: ChatState, exported: TeamExported) -> None:
        if exported.is_whole and any(self.settings):
            is_on, servers, _, is_relay_only, username = self.settings
            shown = {"On": is_on, "Servers": list(servers), "RelayOnly": is_relay_only}
            exported.line["BuiltInCalls"] = shown | ({"Username": username} if username else {})

    @on(MessageExported)
    def _export_as_ended(self, state: ChatState, exported: MessageExported) -> None:
        if (line := self.lines.get(exported.id)) and call_state(exported.line) == "open":
            summary = CallSummary("ended", line.names(state))
            exported.line.update(summary.to_members(), Message=summary.text())

    def to_json(self) -> Any:
        # Without a username, the snapshot is that of feature level 6.
        settings = self.settings if self.settings.username else self.settings[:-1]
        return [list(settings), self.key, [(id, key.decode(), ids) for id, (key, ids) in self.lines.items()]]

    def load(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, tuple[CallSettings, str, list[tuple[Positive, str, list[Positive]]]])
        self.settings, self.key, lines = stored
        self.lines = {id: OpenLine(room.encode(), accounts) for id, room, accounts in lines}
