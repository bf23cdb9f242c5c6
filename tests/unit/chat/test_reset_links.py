"""A reset link lets its holder into one account, once, and ends with whatever should end it."""

from __future__ import annotations

import os

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, SessionKind
from raftchat.chat.accounts.purges import begin_purge
from raftchat.chat.accounts.reset_links import (
    NewLogin,
    create_link,
    import_code_expires_ms,
    import_link,
    new_import_code,
    use_link,
)
from raftchat.chat.apply import apply_command
from raftchat.chat.commands import Command
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from tests.support.reference_log.log import Entry

ANN, ROOT, BOB = By(1, "::1"), By(2, "::1"), 3
DAY_MS = 86_400_000


def apply(state: ChatState, command: Command, time_ms: int = 1000) -> str | None:
    index = state.applied_index + 1
    apply_command(state, Entry(index, 1, time_ms, command.kind, command.key, b"", command.value))
    return state.refusal(index)


def use(state: ChatState, code: str = "code", time_ms: int = 1000) -> str | None:
    return apply(state, use_link(code, "new hash", NewLogin(os.urandom(32).hex(), "phone", 500), "::2"), time_ms)


@pytest.fixture
def state() -> ChatState:
    state = ChatState()
    for command in (
        accounts.register("ann", "hash", Role.ADMIN, By(LOOPBACK, "::1")),
        accounts.register("root", "hash", Role.ADMIN, ANN),
        accounts.register("bob", "old hash"),
        accounts.begin_session(BOB, b"t" * 32, SessionKind.API, lifetime_ms=DAY_MS),
        create_link(BOB, "code", 2000, ANN),
    ):
        assert apply(state, command) is None
    return state


def test_link_sets_the_password_and_replaces_all_sessions_once(state: ChatState) -> None:
    state = ChatState.decode(state.encode())
    assert use(state) is None
    bob = state.accounts.by_id[BOB]
    assert (bob.password_hash, [session.label for session in bob.sessions.values()]) == ("new hash", ["phone"])
    assert [record[2:6] for record in state.audit.of_admins][-2:] == [
        ("ann", "::1", "create reset link", "bob"),
        ("ann", "::2", "log in by reset link", "bob"),
    ]
    assert use(state) == "reset_link_invalid"


@pytest.mark.parametrize(
    "commands",
    [
        [create_link(BOB, "another code", 2000, ANN)],
        [accounts.set_password(BOB, "own hash", if_password=None)],
        [accounts.disable(BOB, ANN), accounts.enable(BOB, ANN)],
        [begin_purge(BOB, ANN)],
        [accounts.delete(BOB, ANN), accounts.register("bob", "hash")],
        [accounts.set_role(ANN.account, Role.MEMBER, ROOT), accounts.set_role(ANN.account, Role.ADMIN, ROOT)],
        [accounts.delete(ANN.account, ROOT)],
    ],
    ids=["replaced", "password changed", "disabled", "purged", "deleted", "creator demoted", "creator deleted"],
)
def test_link_ends_for_good(state: ChatState, commands: list[Command]) -> None:
    assert [apply(state, command) for command in commands] == [None] * len(commands)
    assert use(ChatState.decode(state.encode())) == use(state) == "reset_link_invalid"


def test_expired_link_says_so(state: ChatState) -> None:
    assert use(state, time_ms=2000) == "reset_link_expired"


def test_only_administrators_create_links_and_only_for_enabled_accounts(state: ChatState) -> None:
    assert apply(state, create_link(ANN.account, "other", 2000, By(BOB, "::1"))) == "forbidden"
    apply(state, accounts.disable(BOB, ANN))
    assert apply(state, create_link(BOB, "other", 2000, ANN)) == "account_disabled"


def test_links_outlast_an_import_but_no_restore(state: ChatState) -> None:
    state.tell(Restored(keeps_retention=True, is_import=True))
    assert use(ChatState.decode(state.encode())) is None
    state.tell(Restored(keeps_retention=True))
    assert use(state) == "reset_link_invalid"


def test_link_of_an_import_follows_from_its_code_and_lasts_30_days(state: ChatState) -> None:
    now_ms = 20_000 * DAY_MS + 5
    code = new_import_code(os.urandom, now_ms)
    command = import_link(BOB, code)
    assert code[5:].encode() not in command.value
    assert apply(state, command) is None
    assert use(state, code, now_ms + 31 * DAY_MS) == "reset_link_expired"
    assert use(ChatState.decode(state.encode()), code, now_ms + 30 * DAY_MS) is None
    with pytest.raises(ValueError, match="incomplete"):
        import_code_expires_ms(code[:-1])
