"""What some classes of `generated/answers.py` offer besides their fields."""

from __future__ import annotations

from typing import Any


class MessageMethods:
    __slots__ = ()

    @property
    def votes(self: Any) -> dict[str, tuple[str, ...]]:
        """Who voted for each option, by the option's text. It is empty unless the message is a poll."""
        users = {reaction.emoji: reaction.users for reaction in self.reactions}
        return {each["Text"]: users.get(each["Emoji"], ()) for each in self.poll["Options"]} if self.poll else {}


class ProfileMethods:
    __slots__ = ()

    @property
    def shown_name(self: Any) -> str:
        """For a message of this account, but not for one of a guest or a hook."""
        name: str = self.display_name or self.user
        return f"{name} (@{self.user})" if self.ambiguous else name


class InviteMethods:
    __slots__ = ()

    @property
    def external(self: Any) -> bool:
        """Whether the invite creates external accounts."""
        return bool(self.role == "external")
