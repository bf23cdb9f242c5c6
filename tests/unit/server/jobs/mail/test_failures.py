"""What follows from each way in which a mail server fails, and who is told."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from unittest.mock import AsyncMock

import pytest

from raftchat.chat.accounts.account_commands import Role, register, set_role
from raftchat.chat.accounts.alerts import Alert, Pending
from raftchat.chat.accounts.sign_on import Import
from raftchat.chat.events import Restored, Restoring
from raftchat.chat.mail.commands import NoteTestPassed
from raftchat.net import dialling
from raftchat.server.jobs.health import notices
from raftchat.server.jobs.mail import mails
from tests.support.certificates import Authority
from tests.support.rest import problem
from tests.support.server.mail import MINUTE_S, YAN, ZOE, Mailed, mailed, mailing
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN
from tests.support.server.upgrades import before_upgrade
from tests.support.stand_ins.mail_server import PASSWORD, USER, MailServer
from tests.support.waiting import wait_for

__all__ = ["mailed"]

ANN, EVE = "ann@example.org", "eve@example.org"


def invite(team: Mailed, *addresses: str) -> None:
    assert team.ask("POST", "/invites", team.zoe, {"Mail": addresses}).status_code == 202


def failure_of_test(team: Mailed) -> str:
    return team.ask("POST", "/team/mail/test", team.zoe, {"To": ANN}).json().get("detail", "")


@pytest.mark.parametrize(
    ("names", "smtps", "failure"),
    [
        ("mail.example.org", False, ""),
        ("mail.example.org", True, ""),
        ("other.example.org", False, "certificate is not accepted: Hostname mismatch"),
        ("other.example.org", True, "certificate is not accepted: Hostname mismatch"),
        ("", False, "offers no STARTTLS"),
    ],
)
def test_password_goes_to_a_named_server_only_by_tls_with_its_certificate(tmp_path, monkeypatch, names, smtps, failure):
    authority = Authority(tmp_path)
    server = MailServer(authority.issue("mail", names) if names else None, smtps=smtps)
    monkeypatch.setattr(dialling, "resolve", AsyncMock(return_value=["127.0.0.1"]))
    with mailing(tmp_path, monkeypatch, server, replace(FAST, ca_file=str(authority.path))) as team:
        team.settings(**server.settings("mail.example.org")).raise_for_status()
        assert failure in (found := failure_of_test(team))
        assert (bool(found), server.logins, len(server.mails)) == ((True, 0, 0) if failure else (False, 1, 1))


def test_refused_login_is_a_health_problem_without_the_password_until_the_server_takes_a_mail(mailed: Mailed):
    mailed.server.password = "changed"
    invite(mailed, ANN, EVE)
    detail = wait_for("the problem", lambda: mailed.problems().get("mail_failing"))
    assert detail == "Mail is not sent. The login was refused. The mail server answered: 535 5.7.8 Not …."
    mailed.rounds()
    logins = mailed.server.logins
    mailed.rounds()
    assert mailed.server.logins == logins, "all mails pause"
    assert [each["MailWaits"] for each in mailed.ask("GET", "/invites", mailed.zoe).json()] == [True, True]
    mailed.settings(Password="changed").raise_for_status()
    assert mailed.ask("POST", "/team/check", body={"Invite": mailed.server.take(ANN).code}).status_code == 200
    mailed.settle()
    assert "mail_failing" not in mailed.problems()


@pytest.mark.parametrize("answer", ["450 4.2.0 Greylisted", "421 4.7.0 Go away"])
def test_deferred_mail_is_repeated_later_and_holds_up_nobody(mailed: Mailed, answer):
    mailed.server.answers[ANN] = answer
    invite(mailed, ANN, EVE)
    mailed.server.take(EVE)
    mailed.rounds()
    assert mailed.server.asked.count(ANN) == 1
    assert "mail_failing" not in mailed.problems()
    mailed.server.answers.clear()
    mailed.wait(MINUTE_S)
    mailed.server.take(ANN)


def test_lasting_deferral_is_a_health_problem_and_the_inviter_hears_when_it_is_given_up(mailed: Mailed):
    mailed.server.answers[ANN] = "451 4.3.0 Lookup failure"
    invite(mailed, ANN)
    wait_for("the deferral", lambda: mailed.status()["Error"])
    mailed.wait(31 * MINUTE_S)
    wait_for("the problem", lambda: "451 4.3.0 Lookup failure" in mailed.problems().get("mail_failing", ""))
    mailed.wait(3 * 86_400)
    assert "waited too long" in wait_for("the notice", lambda: mailed.notices("zoe"))[0]


def test_invite_to_a_bad_address_ends_and_holds_up_nobody(mailed: Mailed):
    mailed.server.answers[ANN] = "550 5.1.1 User unknown"
    invite(mailed, ANN, EVE)
    mailed.server.take(EVE)
    (notice,) = wait_for("the notice", lambda: mailed.notices("zoe"))
    assert ANN in notice
    assert "550 5.1.1 User unknown" in notice
    assert [each["Mail"] for each in mailed.ask("GET", "/invites", mailed.zoe).json()] == [EVE]
    assert "mail_failing" not in mailed.problems()


def refusals(team: Mailed) -> list[int]:
    return [each.deferrals for each in list(team.state.mail_queue.mails.values())]


@pytest.mark.parametrize("step", ["RCPT", "DATA", "."])
def test_blocked_sender_keeps_all_mails_and_is_a_health_problem_until_they_are_sent(mailed: Mailed, step):
    mailed.server.refusals[step] = "550 This account is suspended"
    invite(mailed, *(addresses := [f"person{number}@example.org" for number in range(6)]))
    wait_for("all are tried", lambda: refusals(mailed) == [1] * 6)
    detail = "Mail is not sent. The mail was refused. The mail server answered: 550 This account is suspended."
    assert mailed.problems()["mail_failing"] == detail
    mailed.server.refusals.clear()
    assert not failure_of_test(mailed)
    for address in addresses:
        assert mailed.ask("POST", "/team/check", body={"Invite": mailed.server.take(address).code}).status_code == 200
    mailed.settle()
    assert "mail_failing" not in mailed.problems()


@pytest.mark.parametrize("step", ["DATA", "."])
def test_refusal_after_the_recipient_was_accepted_does_not_blame_its_address(mailed: Mailed, step):
    mailed.server.refusals[step] = "554 5.2.2 mailbox full"  # Exchange says that of the sender's.
    invite(mailed, ANN)
    wait_for("it is kept", lambda: refusals(mailed) == [1])


def is_said_to_be_delayed(team: Mailed, user: str = "nobody") -> bool:
    return team.ask("POST", "/login/forgot", body={"User": user}).json()["IsDelayed"]


def test_people_are_told_of_a_delay_from_three_refused_addresses_until_a_mail_is_taken(mailed: Mailed):
    mailed.server.refusals["RCPT"] = "550 This account is suspended"
    invite(mailed, ANN, EVE)
    invite(mailed, EVE)
    wait_for("all are tried", lambda: refusals(mailed) == [1] * 3)
    assert not is_said_to_be_delayed(mailed, "yan"), "the fault may be that of two addresses"
    wait_for("the reset is refused", lambda: refusals(mailed) == [1] * 4)
    assert not is_said_to_be_delayed(mailed), "or else a stranger would learn that yan exists"
    invite(mailed, "cy@example.org")
    wait_for("a third address is refused", lambda: refusals(mailed) == [1] * 5)
    assert is_said_to_be_delayed(mailed)
    assert mailed.ask("GET", "/me/mail", mailed.bob).json()["IsDelayed"]
    mailed.server.refusals.clear()
    invite(mailed, "dee@example.org")
    wait_for("a mail is taken", lambda: mailed.status()["SentAt"])
    assert not is_said_to_be_delayed(mailed)


def test_blocked_sender_repeats_few_mails_and_sends_all_once_it_is_unblocked(mailed: Mailed):
    mailed.server.refusals["RCPT"] = "550 5.4.5 Daily sending quota exceeded"
    invite(mailed, ANN)
    wait_for("the first refusal", lambda: refusals(mailed) == [1])
    mailed.wait(40)
    invite(mailed, EVE)
    wait_for("a new mail is tried at once", lambda: refusals(mailed) == [1, 1])
    mailed.wait(40)
    mailed.rounds()
    assert mailed.server.asked == [ANN, EVE], "the pause follows the last refusal of any mail"
    mailed.server.refusals.clear()
    mailed.wait(MINUTE_S)
    assert [mailed.server.take(each).to for each in (ANN, EVE)] == [ANN, EVE]


def test_unexplained_refusal_holds_up_nobody_and_is_a_health_problem_until_it_is_given_up(mailed: Mailed):
    mailed.server.answers[ANN] = "554 5.7.1 Relay access denied"
    invite(mailed, ANN)
    wait_for("the refusal", lambda: refusals(mailed) == [1])
    invite(mailed, EVE)
    wait_for("the other mail is sent", lambda: mailed.status()["SentAt"])
    detail = "Some mail is not sent. The mail was refused. The mail server answered: 554 5.7.1 Relay access denied."
    assert mailed.problems()["mail_failing"] == detail
    assert "Relay access denied" in mailed.status()["Error"]
    mailed.wait(3 * 86_400)
    assert "Relay access denied" in wait_for("the notice", lambda: mailed.notices("zoe"))[0]
    assert "mail_failing" not in mailed.problems()


def test_refused_mails_end_before_level_7_as_they_did_in_the_last_release(mailed: Mailed):
    mailed.server.refusals["RCPT"] = "554 5.7.1 Relay access denied"
    with before_upgrade(mailed.worker, 6):
        invite(mailed, *(f"person{number}@example.org" for number in range(5)))
        wait_for("only the last two are kept", lambda: refusals(mailed) == [1, 1])
        mailed.commit(NoteTestPassed().command())
        mailed.rounds()
        assert (refusals(mailed), len(mailed.server.asked)) == ([1, 1], 5), "a test mail does not end their pauses"


def test_inviter_hears_of_an_invite_that_expires_while_the_server_is_down(mailed: Mailed):
    mailed.server.answers["chat@example.org"] = "451 4.3.0 Busy"
    mailed.ask("POST", "/login/forgot", body={"User": "yan"})
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [ANN], "ExpiresIn": "1h"}).raise_for_status()
    wait_for("the failure", lambda: mailed.status()["Error"])
    mailed.wait(3600)
    assert "Busy" in wait_for("the notice", lambda: mailed.notices("zoe"))[0]


def test_owner_of_a_refused_address_is_told_once(mailed: Mailed):
    mailed.server.answers[YAN] = "550 5.1.1 User unknown"
    for _ in range(2):
        mailed.write(mailed.zoe, "@yan")
        mailed.wait(16 * MINUTE_S)
        mailed.settle()
    mailed.rounds()
    assert (len(mailed.notices("yan")), mailed.server.asked) == (1, [YAN, YAN])
    assert "User unknown" in mailed.ask("GET", "/me/mail", mailed.yan).json()["Error"]


def test_sending_goes_on_after_a_pause_that_is_shorter_than_a_round(mailed: Mailed, monkeypatch):
    mailed.rounds()
    monkeypatch.setattr(mails, "_ROUND_S", 60)
    with mailed.following():
        invite(mailed, ANN)
    mailed.server.take(ANN)


def test_health_reports_due_mails_that_nobody_tries(mailed: Mailed, monkeypatch):
    monkeypatch.setattr(mails.Mails, "_begin", lambda *_: False)
    invite(mailed, ANN)
    assert "mail_failing" not in mailed.problems()
    mailed.wait(31 * MINUTE_S)
    assert "no attempt" in mailed.problems()["mail_failing"]


def test_stored_answer_of_the_server_lacks_the_recipient(mailed: Mailed):
    mailed.server.answers[ANN] = f"450 4.2.0 <{ANN.upper()}>: Greylisted"
    invite(mailed, ANN)
    assert wait_for("the failure", lambda: mailed.status()["Error"]).endswith("450 4.2.0 <…>: Greylisted")


def test_invite_that_expires_while_the_server_greets_is_reported(mailed: Mailed):
    mailed.server.on_login = lambda: mailed.wait(8 * 86_400)
    invite(mailed, ANN)
    assert "waited too long" in wait_for("the notice", lambda: mailed.notices("zoe"))[0]


def test_new_mail_server_alerts_the_administrators_and_stays_a_grant_after_its_maker_is_deleted(mailed: Mailed):
    mailed.commit(set_role(mailed.account("bob"), Role.ADMIN, ADMIN))
    mailed.ask("PUT", "/team/mail", mailed.bob, {"URL": "smtp://localhost:1"}).raise_for_status()
    assert "localhost:1" in wait_for("the alert", lambda: mailed.notices("zoe"))[0]
    mailed.settings(Address="https://chat.example.org/new").raise_for_status()
    mailed.commit(set_role(mailed.account("yan"), Role.ADMIN, ADMIN))
    mailed.ask("DELETE", "/users/bob", mailed.zoe).raise_for_status()
    (grant,) = (each for each in mailed.ask("GET", "/users/yan/grants", mailed.zoe).json() if each["Orphaned"])
    mailed.ask("DELETE", f"/team/grants/{grant['ID']}", mailed.zoe).raise_for_status()
    assert mailed.status()["URL"] == ""


def test_security_alert_is_mailed_but_without_its_text_once_single_sign_on_has_ended(mailed: Mailed):
    mailed.commit(register("ann", "", Role.MEMBER, ADMIN))
    mailed.commit(Import(mailed.account("ann"), "https://id.example.org", "17").command())
    mailed.confirm("ann", ANN)
    for id, name in enumerate(("yan", "ann"), 1):
        alert = Pending(mailed.account(name), Alert.PASSKEY_ADDED, "", "laptop")
        mailed.worker.call(partial(mailed.state.alerts.pending.__setitem__, id, alert))
    assert ["laptop" in mailed.server.take(each).text for each in (YAN, ANN)] == [True, False]


def test_rate_holds_mails_back_and_a_reset_link_overtakes_them(mailed: Mailed):
    mailed.settings(PerMinute=1).raise_for_status()
    invite(mailed, ANN, EVE, ZOE)
    mailed.server.take(ANN)
    mailed.ask("POST", "/login/forgot", body={"User": "yan"})
    mailed.rounds()
    assert not mailed.server.mails
    kind = mailed.worker.server._sender._lanes[-1]._kind
    mailed.worker.call(lambda: setattr(kind, "_allowed_s", 0))
    assert wait_for("the next mail", lambda: mailed.server.mails)[0].to == YAN


def test_notice_of_health_is_mailed_once_and_only_to_administrators(mailed: Mailed):
    mailed.confirm("zoe", ZOE)
    for _ in range(2):
        delivering = notices.deliver(
            mailed.worker.server._services, lambda _: "**Warning:** Node 2 is down.\nRun `x`.", "17"
        )
        mailed.worker.call(lambda: mailed.worker.server._loop.create_task(delivering))  # noqa: B023
        wait_for("the notice", lambda: mailed.notices("zoe"))
        mailed.settle()
    mailed.wait(16 * MINUTE_S)
    mailed.settle()
    assert [(each.to, each.subject) for each in mailed.server.mails] == [(ZOE, "raft-chat: Warning: Node 2 is down.")]


def test_restored_copy_mails_nothing_until_it_gets_the_password_again(mailed: Mailed):
    mailed.server.answers[ANN] = "450 4.2.0 Greylisted"
    invite(mailed, ANN)
    mailed.write(mailed.zoe, "@yan before")
    copy = mailed.worker.call(mailed.state.copy)
    assert PASSWORD.encode() not in copy.encode() + b"".join(map(bytes, (each.read_bytes() for each in logs(mailed))))
    copy.tell(Restoring(1))
    copy.tell(Restored(keeps_retention=True))
    assert (copy.mail_settings.is_on, copy.mail_queue.mails, copy.dismissals.features_off) == (False, {}, {"mail"})
    mailed.worker.call(lambda: vars(mailed.state).update(mail_settings=copy.mail_settings, mail_queue=copy.mail_queue))
    problem(mailed.settings(On=True), 422, "password_missing", retryable=False)
    assert mailed.status()["NeedsPassword"]
    mailed.settings(On=True, Password=PASSWORD).raise_for_status()
    mailed.write(mailed.zoe, "@yan after")
    mailed.wait(16 * MINUTE_S)
    assert "before" not in mailed.server.take(YAN).text


def logs(team: Mailed):
    return [each for each in (team.worker.directory / "log").iterdir() if each.is_file()]


def test_password_is_not_kept_for_another_server_and_is_in_no_answer(mailed: Mailed):
    assert mailed.status()["URL"] == f"smtp://chat%40example.org@127.0.0.1:{mailed.server.port}"
    problem(mailed.settings(URL=f"smtp://{USER}@127.0.0.1:1"), 422, "password_missing", retryable=False)
    assert "secret" not in mailed.settings(URL="smtp://user:secret@host:port").text
    assert PASSWORD not in mailed.ask("GET", "/audit", mailed.zoe).text
    mailed.settings(URL=mailed.status()["URL"], From="other@example.org").raise_for_status()
    assert not failure_of_test(mailed)
