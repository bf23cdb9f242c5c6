"""Where the team's calls take place (kind 65): the template of a meeting service's URLs. No node ever opens one."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.entries import Entry
from raftchat.chat.errors import Refused
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_CALLS = 65
PLACEHOLDER = "{id}"
TEMPLATE_MAX_CHARACTERS = 500

_URL = re.compile(r"https://[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?([/?#][\w.~%!$&*+,;=:@/?#-]*)?", re.IGNORECASE | re.ASCII)


class SetCalls(Requested):
    kind = KIND_CALLS
    template: str
    """Empty: no calls."""


def set_calls(template: str) -> SetCalls:
    """Raises Refused `call_url_invalid`."""
    if template:
        if not template.startswith("https://"):
            raise Refused(
                "call_url_invalid",
                "The URL must begin with {prefix}: browsers give no camera otherwise.",
                cause="wrong_scheme",
                prefix="https://",
            )
        if PLACEHOLDER not in template:
            raise Refused(
                "call_url_invalid",
                "The URL needs {placeholder} where each call gets its own random name.",
                cause="no_placeholder",
                placeholder=PLACEHOLDER,
            )
        if len(template) > TEMPLATE_MAX_CHARACTERS or not _URL.fullmatch(template.replace(PLACEHOLDER, "x")):
            raise Refused(
                "call_url_invalid",
                "Write the URL like {example}: at most {max_characters} ASCII characters, without spaces, quotes,"
                " brackets or a password.",
                example=f"https://meet.example.org/{PLACEHOLDER}",
                max_characters=TEMPLATE_MAX_CHARACTERS,
            )
    return SetCalls(template)


class CallsChanged(NamedTuple):
    """An event."""


class Calls(Part):
    member = "Calls"
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.template = ""

    def __bool__(self) -> bool:
        return bool(self.template)

    @command(KIND_CALLS, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SetCalls.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        self.template = given.template
        self._journal.note(CallsChanged())
        return None

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        exported.line["CallURL"] = self.template

    def to_json(self) -> str:
        return self.template

    def load(self, value: Any, state: ChatState) -> None:
        self.template = msgspec.convert(value, str)
