"""Lists who still depends on a former domain, for health and for `GET /team/former-domains`."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal, NamedTuple, get_args

from raftchat.chat.cluster.domain import node_of
from raftchat.chat.state import ChatState

Kind = Literal["hook", "bot", "program", "browser", "passkey", "push"]
_WORDS = {
    "hook": "the hook “{name}” in {room}",
    "bot": "the bot {name}",
    "program": "a program of {name}",
    "browser": "a browser of {name}",
    "passkey": "a passkey of {name}",
    "push": "notifications on a device of {name}",
}


class User(NamedTuple):
    kind: Kind
    name: str
    """The hook's label or the account's name. Empty for guests."""
    seen_ms: int = 0
    """The log time of the last use that was noted. 0 for what is tied to the name, such as a passkey."""
    room: str = ""

    @property
    def text(self) -> str:
        return _WORDS[self.kind].format(name=self.name or "a guest", room=self.room)


def users_of(state: ChatState, domain: str) -> list[User]:
    """Return who depends on the domain: hooks and programs first, and within each kind the latest first."""
    return sorted(set(_users(state, domain)), key=lambda user: (get_args(Kind).index(user.kind), -user.seen_ms, user))


def _belongs_to(domain: str, host: str) -> bool:
    return host == domain or node_of(domain, host) > 0


def _users(state: ChatState, domain: str) -> Iterator[User]:
    accounts = state.accounts.by_id
    for use, seen_ms in state.domain_names.uses.items():
        if use.domain != domain:
            continue
        if use.kind != "hook":
            account = accounts.get(use.id)
            yield User("bot" if account and account.is_bot else use.kind, account.name if account else "", seen_ms)
        elif hook := state.hooks.by_id.get(use.id):
            yield User("hook", hook.label or str(hook.id), seen_ms, hook.room)
    # Its `response_url` and its links to files have that address.
    seen = {use.id for use in state.domain_names.uses if use.domain == domain}
    for bot, endpoint in state.bot_endpoints.by_bot.items():
        if bot not in seen and _belongs_to(domain, endpoint.address.removeprefix("https://").partition("/")[0]):
            yield User("bot", accounts[bot].name)
    for owner, factors in state.factors.by_account.items():
        if any(_belongs_to(domain, passkey.credential.site) for passkey in factors.passkeys):
            yield User("passkey", accounts[owner].name)
    for device in state.push.devices.values():
        if _belongs_to(domain, device.page.removeprefix("https://").partition("/")[0]):
            yield User("push", accounts[device.account].name)
