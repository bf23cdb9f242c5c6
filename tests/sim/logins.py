"""The commands of sign-ons and their renewal, for a simulated client."""

from __future__ import annotations

from random import Random

from raftchat.chat.accounts import renewals, sign_on
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role
from raftchat.chat.accounts.reset_links import NewLogin
from raftchat.chat.commands import Command
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState


def about_logins(random: Random, state: ChatState, session: tuple[int, int]) -> list[Command]:
    """`state`: of some node, so a revision may be stale, as a former leader's is."""
    if state.level < 4:
        return []
    token = renewals.Token(random.randbytes(8).hex(), state.applied_time_ms)
    if state.renewals and random.random() < 0.6:
        account, renewal = random.choice(sorted(state.renewals.by_account.items()))
        until_ms, role = state.applied_time_ms + 30_000, random.choice((None, Role.ADMIN, Role.MEMBER))
        commands = (
            renewals.Rotate(account, renewal.revision, token).command(),
            renewals.Confirm(account, renewal.revision, until_ms, "Ann", "", role).command(),
            renewals.Drop(account, renewal.revision).command(),
            sign_on.unlink(account, By(LOCAL_ADMIN, "::1")),
        )
        if rules.RENEWALS_OUTLAST_LOGINS.holds(state) and random.random() < 0.05:
            return [renewals.Suspend(account, renewal.revision).command()]
        return random.choices(commands, (3, 4, 1, 1))
    if random.random() < 0.3:
        return [renewals.Use(40_000, session=session).command()]
    login = NewLogin(random.randbytes(32).hex(), "", 20_000)
    person = sign_on.Arrival("https://id.test", str(random.randrange(3)), "", "", token.sealed, login, "::1")
    arriving = sign_on.Continue(person, may_link=True, extend=True, session=session)
    return [arriving.command(), renewals.Use(40_000, token, session=session).command()]
