"""Links that come by mail: invites, confirmations, forgotten passwords, and those of imported people."""

from __future__ import annotations

import logging
import re
from dataclasses import replace

import pytest

from raftchat.chat.accounts.account_commands import Role, disable, register
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.accounts.sign_on import Import
from raftchat.chat.mail.mailboxes import NoteVerified
from raftchat.chat.mail.queue import Mail, Purpose
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import set_name
from raftchat.server.jobs.mail.schedule import is_due
from tests.support.blocks import next_frame
from tests.support.rest import problem
from tests.support.server.mail import BOB, MINUTE_S, YAN, Mailed, mailed, mailing
from tests.support.server.people import FAST, PASSWORD
from tests.support.server.team import ADMIN
from tests.support.stand_ins.mail_server import MailServer
from tests.support.waiting import wait_for

__all__ = ["mailed"]

ANN, NEW = "ann@example.org", "another long password"


def forget(team: Mailed, name: str, **headers: str):
    return team.ask("POST", "/login/forgot", body={"User": name}, **headers)


def reset(team: Mailed, code: str):
    answer = team.ask("POST", "/login/reset", body={"Code": code, "Password": NEW})
    team.worker.client.cookies.clear()
    return answer


def add_without_password(team: Mailed, name: str, address: str) -> int:
    team.commit(register(name, "", Role.MEMBER, ADMIN))
    team.commit(set_profile(team.account(name), email=address))
    return team.account(name)


def test_mailed_invite_is_for_one_person_whose_address_it_confirms(mailed: Mailed):
    answer = mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [ANN, "Ann@example.org"], "Language": "de"})
    code = (mail := mailed.server.take(ANN)).code
    assert [(each["Mail"], each["Uses"]) for each in answer.json()["Invites"]] == [(ANN, 1)]
    assert code not in answer.text
    assert code.encode() not in mailed.worker.call(mailed.state.encode)
    assert 'lang="de"' in mail.html
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [ANN]}).raise_for_status()
    mailed.ask("POST", "/users", body={"User": "ann", "Password": PASSWORD, "Invite": code}).raise_for_status()
    assert mailed.state.mailboxes.of(mailed.account("ann")).address == ANN
    mailed.settle()
    mailed.ask("DELETE", "/users/ann", mailed.zoe).raise_for_status()
    assert ANN.encode() not in mailed.worker.call(mailed.state.encode)


def test_no_spelling_of_an_address_gets_more_than_three_mails_a_day(mailed: Mailed):
    spellings = [ANN, "a.nn@example.org", "ann+1@example.org", "ANN+2@\uff45xample.org", BOB]
    answer = mailed.ask("POST", "/invites", mailed.zoe, {"Mail": spellings}).json()
    assert [(each["Mail"], each["Code"]) for each in answer["Unsent"]] == [("ANN+2@example.org", "too_many_mails")]
    own = {"Email": ANN, "Password": PASSWORD}
    problem(mailed.ask("POST", "/me/mail/address", mailed.bob, own), 409, "too_many_mails", retryable=False)
    mailed.wait(86_400)
    assert mailed.ask("POST", "/me/mail/address", mailed.bob, own).status_code == 202


def test_nodes_log_does_not_say_that_the_account_asked_for_its_reset_link(mailed: Mailed, caplog):
    with caplog.at_level(logging.INFO):
        forget(mailed, "yan")
        mailed.server.take(YAN)
    (record,) = [each for each in caplog.records if getattr(each, "of", "") == "yan"]
    assert record.message == "Somebody acts: get reset link by mail yan"
    assert not hasattr(record, "by")


def test_new_address_needs_the_password_and_its_owners_login_and_the_former_one_is_told(mailed: Mailed):
    forget(mailed, "yan")
    former_link = mailed.server.take(YAN).code
    problem(
        mailed.ask("POST", "/me/mail/address", mailed.yan, {"Email": ANN}), 422, "password_missing", retryable=False
    )
    assert mailed.ask("POST", "/me/mail/address", mailed.yan, {"Email": ANN, "Password": NEW}).status_code == 401
    mailed.ask("POST", "/me/mail/address", mailed.yan, {"Email": ANN, "Password": PASSWORD}).raise_for_status()
    link = {"Code": mailed.server.take(ANN).code}
    problem(mailed.ask("PUT", "/me/mail/address", mailed.bob, link), 403, "mail_link_invalid", retryable=False)
    assert mailed.ask("PUT", "/me/mail/address", mailed.yan, link).json()["Confirmed"] == ANN
    assert "no longer gets its mails" in mailed.server.take(YAN).text
    assert ANN in wait_for("the alert", lambda: mailed.notices("yan"))[0]
    problem(reset(mailed, former_link), 403, "reset_link_invalid", retryable=False)
    (grant,) = mailed.ask("GET", "/users/yan/grants", mailed.zoe).json()
    mailed.ask("DELETE", f"/team/grants/{grant['ID']}", mailed.zoe).raise_for_status()
    assert mailed.ask("GET", "/me/mail", mailed.yan).json()["Confirmed"] == ""


def test_reset_form_answers_alike_for_all_names_and_is_limited_in_rate(mailed: Mailed):
    mailed.commit(set_profile(mailed.account("bob"), email=BOB))
    answers = [forget(mailed, name) for name in ("nobody", "bob", BOB, "YAN@example.org", *["yan"] * 6)]
    assert {(each.status_code, each.text) for each in answers} == {(202, '{"IsDelayed":false}')}
    problem(forget(mailed, "nobody"), 429, "too_many_resets", retryable=True)
    mailed.settle()
    assert [each.to for each in mailed.server.mails] == [YAN], "an unconfirmed address gets none, and yan only one"


def test_reset_form_adds_as_many_entries_for_an_unknown_name_as_for_a_known_one(mailed: Mailed):
    def entries_for(name: str) -> int:
        before = mailed.state.applied_index
        forget(mailed, name)
        mailed.settle()
        return mailed.state.applied_index - before

    assert entries_for("nobody") == entries_for("yan") == entries_for("yan")
    assert len(mailed.server.mails) == 1


def test_reset_form_mails_no_disabled_account_and_no_link_past_required_sign_on(tmp_path, monkeypatch):
    with mailing(tmp_path, monkeypatch, MailServer()) as team:
        team.settings(**team.server.settings(), PerMinute=6000).raise_for_status()
        team.confirm("bob", BOB)
        team.commit(disable(team.account("bob"), ADMIN))
        object.__setattr__(team.worker.server._services, "config", replace(FAST, oidc_only=True))
        for name in ("bob", "yan"):
            forget(team, name)
        team.settle()
        assert [(each.to, each.links) for each in team.server.mails] == [(YAN, ["https://chat.example.org/"])]


@pytest.mark.slow
def test_daily_quotas_limit_an_accounts_resets_confirmations_and_invites(mailed: Mailed):
    for _ in range(6):
        forget(mailed, "yan")
        mailed.settle()
        mailed.wait(6 * MINUTE_S)
    assert len(mailed.server.to(YAN)) == 5
    mailed.commit(set_profile(mailed.account("bob"), email=BOB))
    confirmations = [mailed.ask("POST", "/me/mail/address", mailed.bob, {"Email": BOB}) for _ in range(6)]
    assert [each.is_success for each in confirmations] == [True] * 5 + [False]
    mailed.settings(PerMinute=1).raise_for_status()
    mailed.ask("PUT", "/team/member-rights", mailed.zoe, {"Invites": True}).raise_for_status()
    for number in range(25):
        (sent,) = mailed.ask("POST", "/invites", mailed.bob, {"Mail": [f"p{number}@example.org"]}).json()["Invites"]
        mailed.ask("DELETE", f"/invites/{sent['ID']}", mailed.bob)
    assert mailed.ask("POST", "/invites", mailed.bob, {"Mail": [ANN]}).json()["code"] == "too_many_mails"


def test_confirmation_needs_a_login_and_expires(mailed: Mailed):
    mailed.commit(set_profile(mailed.account("bob"), email=BOB))
    token = mailed.ask("POST", "/me/tokens", mailed.bob, {"Label": "a script"}).json()["Token"]
    assert mailed.ask("POST", "/me/mail/address", token, {"Email": BOB}).json()["code"] == "api_token"
    mailed.ask("POST", "/me/mail/address", mailed.bob, {"Email": BOB}).raise_for_status()
    link = {"Code": mailed.server.take(BOB).code}
    mailed.wait(86_400)
    assert mailed.ask("PUT", "/me/mail/address", mailed.bob, link).json()["code"] == "mail_link_expired"


def test_new_address_in_the_profile_ends_the_confirmed_one_and_its_owner_is_told(mailed: Mailed):
    for address in (YAN, YAN.upper()):
        mailed.commit(set_profile(mailed.account("yan"), email=address))
    assert [each["Kind"] for each in mailed.ask("GET", "/me/grants", mailed.yan).json()] == ["mail"]
    mailed.commit(set_profile(mailed.account("yan"), email=ANN))
    assert "no longer gets its mails" in mailed.server.take(YAN).text
    assert "gets no more mail" in wait_for("the notice", lambda: mailed.notices("yan"))[0]
    assert not mailed.state.mailboxes.of(mailed.account("yan")).address


def test_own_reset_link_ignores_the_host_header_and_spares_an_administrators_link(mailed: Mailed):
    handed = mailed.ask("POST", "/users/yan/reset-link", mailed.zoe).json()["URL"].rpartition("/")[2]
    assert "zoe made a reset link" in mailed.server.take(YAN).text
    forget(mailed, "yan", Host="evil.example")
    first = mailed.server.take(YAN)
    assert first.links == [f"https://chat.example.org/#//reset/{first.code}"]
    mailed.wait(6 * MINUTE_S)
    forget(mailed, "yan")
    second = mailed.server.take(YAN).code
    checks = [mailed.ask("POST", "/login/reset/check", body={"Code": each}) for each in (handed, first.code, second)]
    assert [each.status_code for each in checks] == [200, 403, 200]
    assert reset(mailed, second).json()["User"] == "yan"
    assert [reset(mailed, each).status_code for each in (second, handed)] == [403, 403]


def test_own_reset_link_needs_the_second_factor(mailed: Mailed, monkeypatch):
    forget(mailed, "yan")
    code = mailed.server.take(YAN).code
    monkeypatch.setattr(mailed.state.factors, "is_on", lambda account: True)
    problem(reset(mailed, code), 401, "code_required", retryable=False)


def test_account_of_single_sign_on_gets_no_link_and_as_an_old_one_no_missed_messages(mailed: Mailed):
    ann, bob = add_without_password(mailed, "ann", ANN), mailed.account("bob")
    mailed.commit(Import(ann, "https://id.example.org", "17").command(), set_profile(bob, email=BOB))
    mailed.commit(NoteVerified(ann, ANN).command(), NoteVerified(bob, BOB).command())
    assert [mailed.state.mailboxes.of(each)[:2] for each in (ann, bob)] == [(ANN, True), (BOB, False)]
    forget(mailed, "ann")
    assert mailed.server.take(ANN).links == ["https://chat.example.org/"]
    assert not mailed.state.reset_links
    mailed.ask("DELETE", "/me/mail/address", mailed.bob).raise_for_status()
    mailed.commit(NoteVerified(bob, BOB).command())
    assert mailed.state.mailboxes.of(bob).address == "", "the provider does not bring a removed address back"


def test_people_without_a_login_are_mailed_their_link_once_and_a_corrected_address_ends_it(mailed: Mailed):
    for name, address in (("ann", ANN), ("eve", "wrong@example.org"), ("ida", "")):
        add_without_password(mailed, name, address)

    def mail_links(**wish):
        return mailed.ask("POST", "/team/mail/links", mailed.zoe, wish).json()

    assert mail_links(DryRun=True) == mail_links() == {"Users": ["ann", "eve"], "WithoutAddress": ["ida"]}
    assert mail_links()["Users"] == []
    misdirected = mailed.server.take("wrong@example.org").code
    mailed.ask("PUT", "/users/eve/profile", mailed.zoe, {"Email": "eve@example.org"}).raise_for_status()
    problem(reset(mailed, misdirected), 403, "reset_link_invalid", retryable=False)
    assert mail_links()["Users"] == [], "the corrected address has got a link already"
    reset(mailed, mailed.server.take(ANN).code).raise_for_status()
    assert mailed.state.mailboxes.of(mailed.account("ann")).address == ANN


def test_names_stay_text_in_headers_and_bodies(mailed: Mailed):
    team = '=?utf-8?q?=0ABcc:_x@evil.example?= "<b>ü</b>"\r\nBcc: x@evil.example'
    mailed.commit(set_name(team, ADMIN), set_profile(mailed.account("zoe"), display_name="<a href=//evil.example>"))
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [ANN]}).raise_for_status()
    mail = mailed.server.take(ANN)
    shown = "You are invited to " + team.replace("\r\n", " ")
    assert mail.subject.replace("\u2060", "") == shown
    assert [each.addr_spec for each in mail.message["From"].addresses] == ["chat@example.org"]
    assert (mail.message["Bcc"], mail.message.defects) == (None, [])
    assert (len(re.findall("<a ", mail.html)), "<b>" in mail.html) == (1, False)
    assert "evil.example" not in mail.text + mail.html + mail.subject
    for address in (f"{ANN}\r\nRCPT TO:<{BOB}>", f"Ann <{ANN}>", f"{ANN},{BOB}", "ann%evil.example@example.org"):
        problem(mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [address]}), 422, "email_invalid", retryable=False)


@pytest.mark.slow
def test_sockets_learn_when_mail_is_turned_on_or_off(mailed):
    with mailed.socket(mailed.bob, "?team=true") as socket:
        assert next_frame(socket, "Team")["Mail"] is True
        mailed.settings(PerMinute=7)
        mailed.settings(On=False)
        assert "Mail" not in next_frame(socket, "Team")
        mailed.settings(On=True)
        assert next_frame(socket, "Team")["Mail"] is True


def test_public_metrics_do_not_tell_that_a_reset_was_mailed(mailed: Mailed):
    forget(mailed, "yan")
    mailed.server.take(YAN)
    mailed.settle()
    counters = mailed.worker.server._services.counters
    assert (counters.mails_sent, counters.mails_failed) == (0, 0)


def test_resets_are_due_at_random_moments_so_that_the_log_index_does_not_time_the_mail_server():
    resets = [Mail(Purpose.RESET, f"key {number}", "", 0, 0) for number in range(100)]
    due = [sum(is_due(ChatState(), FAST, each, now_ms) for each in resets) for now_ms in (500, 1500, 2000)]
    assert 10 < due[0] < due[1] < 90
    assert due[2] == 100
