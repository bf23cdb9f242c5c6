"""What a bot offers besides slash commands, and how it is treated. `Bots` keeps it, from feature level 4 on."""

from __future__ import annotations

from typing import Annotated, Literal, NamedTuple, get_args

from msgspec import Meta

from raftchat.chat.audit.record import Values
from raftchat.chat.bots.subscriptions import EventName
from raftchat.chat.values import Omittable, Value

SHORTCUTS_MAX = 20


class Shortcut(Value):
    label: Annotated[str, Meta(min_length=1, max_length=100)]
    name: Annotated[str, Meta(min_length=1, max_length=255, description="What the bot is told: Slack's `callback_id`.")]
    on_message: Annotated[bool, Meta(description="It is in the menu of each message, instead of the room's.")] = False


OptionName = Literal["invited_only", "home", "assistant", "reads_emails", "shortcuts", "subscriptions"]
"""The options that a request can change."""


class Options(Value):
    invited_only: bool = False
    """It is in no public room by default."""
    home: bool = False
    assistant: bool = False
    reads_emails: bool = False
    shortcuts: Annotated[tuple[Shortcut, ...], Meta(max_length=SHORTCUTS_MAX)] = ()
    attachments_as_text: bool = False
    """Set only by an import, from level 5 on: see `Bots.reads_attachments_as_text`."""
    subscriptions: Omittable[tuple[EventName, ...]] = None
    """From level 6 on. None: it gets all events, also those that a later version adds."""

    def subscribes_to(self, *names: str) -> bool:
        """Whether it gets any of these events."""
        return self.subscriptions is None or any(name in self.subscriptions for name in names)

    def changed_from(self, old: Options) -> tuple[OptionName, ...]:
        return tuple(name for name in get_args(OptionName) if getattr(self, name) != getattr(old, name))

    def audit_values(self) -> Values:
        return {
            "InvitedOnly": self.invited_only,
            "Home": self.home,
            "Assistant": self.assistant,
            "ReadsEmails": self.reads_emails,
            "Shortcuts": [shortcut.name for shortcut in self.shortcuts],
            **({} if self.subscriptions is None else {"Subscriptions": list[str](self.subscriptions)}),
        }


class OptionsSet(NamedTuple):
    """An event."""

    account: int
    options: Options
