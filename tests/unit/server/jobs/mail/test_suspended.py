"""A reset that suspends the mail server or an address is a pause: nothing is sent, nothing is lost, and it says so."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, set_password, set_role
from raftchat.chat.accounts.alerts import Alert, Pending
from tests.support.server.mail import BOB, MINUTE_S, YAN, ZOE, Mailed, mailed
from tests.support.server.operator import Operator
from tests.support.server.people import login
from tests.support.server.team import ADMIN
from tests.support.waiting import wait_for

__all__ = ["mailed"]

DELAY_S = 15 * MINUTE_S + 1
SERVER = "mail-server-1"
ANN = "ann@example.org"


def reset(team: Mailed, name: str) -> None:
    account = team.state.accounts.by_id[team.account(name)]
    team.commit(set_password(account.id, account.password_hash, if_password=None, by=By(LOCAL_ADMIN, "")))
    setattr(team, name, login(team.worker, name))


def confirm(team: Mailed, grant: str) -> None:
    team.ask("POST", f"/team/grants/{grant}/confirm", team.zoe).raise_for_status()


@pytest.mark.parametrize("is_confirmed", [True, False])
def test_messages_from_before_and_during_the_suspension_are_mailed_after_it(mailed: Mailed, is_confirmed: bool):
    mailed.write(mailed.bob, "@yan before")
    reset(mailed, "zoe")
    mailed.write(mailed.bob, "@yan during")
    mailed.wait(DELAY_S)
    assert not mailed.server.mails
    if is_confirmed:
        confirm(mailed, SERVER)
    else:
        mailed.settings(On=True).raise_for_status()
    assert "2 unread messages" in mailed.server.take(YAN).subject


def test_mails_that_wait_outlast_the_suspension(mailed: Mailed):
    mailed.commit(set_role(mailed.account("bob"), Role.ADMIN, ADMIN))
    mailed.server.refusals["RCPT"] = "451 4.3.0 Later"
    mailed.write(mailed.bob, "@yan hello")
    mailed.wait(DELAY_S)
    mailed.ask("POST", "/invites", mailed.bob, {"Mail": [ANN]}).raise_for_status()
    mailed.ask("POST", "/login/forgot", body={"User": "yan"}).raise_for_status()
    wait_for(
        "all are deferred", lambda: [each.deferrals for each in [*mailed.state.mail_queue.mails.values()]] == [1] * 3
    )
    reset(mailed, "zoe")
    mailed.server.refusals.clear()
    mailed.wait(DELAY_S)
    assert (mailed.status()["Waiting"], mailed.server.mails) == (3, [])
    confirm(mailed, SERVER)
    mailed.settle()
    assert sorted(each.to for each in mailed.server.mails) == [ANN, YAN, YAN]


def test_security_alerts_wait_for_the_end_of_the_suspension(mailed: Mailed):
    reset(mailed, "zoe")
    mailed.ask("DELETE", "/me/mail/address", mailed.yan).raise_for_status()
    mailed.confirm("bob", BOB)
    alert = Pending(mailed.account("bob"), Alert.PASSKEY_ADDED, "", "laptop")
    mailed.worker.call(lambda: mailed.state.alerts.pending.update({1: alert}))
    wait_for("the alert", lambda: mailed.notices("bob"))
    assert not mailed.server.mails
    confirm(mailed, SERVER)
    mailed.settle()
    assert sorted(each.to for each in mailed.server.mails) == [BOB, YAN]


def test_messages_that_fell_due_while_an_address_was_suspended_are_mailed_once_it_is_confirmed(mailed: Mailed):
    mailed.confirm("zoe", ZOE)
    mailed.write(mailed.bob, "@zoe hello")
    reset(mailed, "zoe")
    mailed.wait(DELAY_S)
    confirm(mailed, SERVER)
    mailed.rounds()
    assert not mailed.server.mails
    confirm(mailed, f"mail-{mailed.account('zoe')}")
    assert "@zoe hello" in mailed.server.take(ZOE).text


def test_status_health_and_commands_say_why_mail_is_off(mailed: Mailed, tmp_path: Path):
    assert not mailed.status()["Suspended"]
    reset(mailed, "zoe")
    assert mailed.status()["Suspended"]
    assert "because zoe set it up" in mailed.problems()["mail_suspended"]
    (zoe := Operator(mailed.worker, tmp_path)).login("zoe")
    shown = zoe.done("mail", "status")
    assert "Mail        suspended" in shown
    for text in (shown, zoe.run("mail", "test", BOB).stderr):
        assert f"`raft-chat user confirm {SERVER}`" in text
    assert "could not be mailed" in zoe.run("user", "profile", "bob", "--email", BOB).stderr
    zoe.done("user", "confirm", SERVER)
    assert "mail_suspended" not in mailed.problems()
    assert "suspended" not in zoe.done("mail", "set", "--off")
