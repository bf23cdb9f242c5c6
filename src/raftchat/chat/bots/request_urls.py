"""The URLs at which a bot's program takes its events, slash commands and interactions, from feature level 5 on."""

from __future__ import annotations

from typing import Literal, NamedTuple

from msgspec import field

from raftchat.chat.addresses import target_of
from raftchat.chat.bots.command_names import checked_commands
from raftchat.chat.errors import Refused
from raftchat.chat.values import Digest, Omittable, Value

_SIZE_MAX = 16_000
"""Characters in all URLs and commands of one bot, which must fit into a record."""


UrlName = Literal["events", "interactivity", "commands"]


class RequestUrls(Value):
    """A bot's request URLs. Where one is empty, the bot gets no such requests."""

    events: str = ""
    interactivity: str = ""
    commands: dict[str, str] = field(default_factory=dict)

    def __post_init__(self) -> None:
        for url in self.all():
            target_of(url)

    def all(self) -> list[str]:
        """Each URL once."""
        return list(dict.fromkeys(filter(None, (self.events, self.interactivity, *self.commands.values()))))

    def origins(self) -> list[str]:
        return sorted({target_of(url).origin for url in self.all()})

    def of_command(self, name: str) -> str:
        """Return a slash command's own URL, or else that for interactivity: most programs have only one."""
        return self.commands.get(name) or self.interactivity or self.events


def checked_urls(events: str, interactivity: str, commands: dict[str, str]) -> RequestUrls:
    """Validate a bot's request URLs, and return them. Raises Refused."""
    checked_commands(commands)
    if sum(map(len, (events, interactivity, *commands, *commands.values()))) > _SIZE_MAX:
        raise Refused(
            "target_invalid",
            "A bot's request URLs may have {max_characters:,} characters together.",
            max_characters=_SIZE_MAX,
        )
    return RequestUrls(events, interactivity, {name: url for name, url in sorted(commands.items()) if url})


class Http(Value):
    """A member of the commands that create and change a bot. What is missing stays as it is."""

    urls: Omittable[RequestUrls] = None
    address: str = ""
    """The chat's base URL, as the program reaches it. The URLs in its payloads begin with it."""
    secret: Omittable[Digest] = None
    """The SHA-256 of the signing secret."""


class HttpSet(NamedTuple):
    """An event: a bot got other settings for HTTP, or new tokens, which end its signing secret."""

    bot: int
    entry_index: int
    http: Http
    has_new_tokens: bool
