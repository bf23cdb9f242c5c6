"""Mails about missed messages, from one worker that leads."""

from __future__ import annotations

from urllib.parse import urlsplit

import pytest

from raftchat.chat.accounts.account_commands import Role, register
from raftchat.chat.accounts.lapses import Lapse
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.accounts.sign_on import Import
from raftchat.chat.attention.quiet import SetQuiet
from raftchat.server.core.mail.secret import unsubscribe_code
from raftchat.server.jobs.timer import tasks
from tests.support.server.mail import BOB, MINUTE_S, YAN, Mailed, mailed
from tests.support.server.team import ADMIN, NAME
from tests.support.stand_ins.mail_server import PASSWORD
from tests.support.waiting import wait_for

__all__ = ["mailed"]

DELAY_S = 15 * MINUTE_S + 1


def quoted(mail) -> list[str]:
    return [line.removeprefix("> ") for line in mail.text.splitlines() if line.startswith("> ")]


def test_unread_mentions_keywords_and_direct_messages_come_in_one_mail_after_the_delay(mailed: Mailed):
    direct = mailed.ask("POST", "/direct", mailed.zoe, {"Users": ["yan"]}).json()["Name"]
    mailed.ask("PUT", "/me/settings", mailed.yan, {"Keywords": ["outage"]}).raise_for_status()
    mailed.reply(mailed.zoe, mailed.write(mailed.yan, "who knows?"), "a plain reply")
    first = mailed.write(mailed.zoe, "**@yan** and @bob", "a b")
    mailed.write(mailed.zoe, "for nobody")
    mailed.wait(5 * MINUTE_S)
    mailed.write(mailed.zoe, "an outage", NAME)
    mailed.write(mailed.zoe, "hello", direct)
    mailed.wait(11 * MINUTE_S)
    mailed.settle()
    assert not mailed.server.mails, "the mail waits for the later messages"
    mailed.wait(4 * MINUTE_S + 1)
    mail = mailed.server.take(YAN)
    assert (mail.subject, quoted(mail)) == (
        "raft-chat: 3 unread messages · zoe",
        ["@yan and @bob", "an outage", "hello"],
    )
    assert mail.links[0] == f"https://chat.example.org/#/a%20b/{first}"
    mailed.wait(DELAY_S)
    mailed.settle()  # A mail that is sent but still in the queue would be sent again.
    with mailed.following():
        pass
    mailed.settle()
    assert not mailed.server.mails, "not even a new leader mails them again"


@pytest.mark.slow
def test_notice_of_an_assigned_task_is_mailed(mailed: Mailed, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(tasks, "UNDO_S", 0)
    id = mailed.write(mailed.zoe, "the printer jams")
    mailed.ask("PUT", f"/rooms/a/messages/{id}/task", mailed.zoe, {"Assignee": "yan"}).raise_for_status()
    wait_for("the notice", lambda: not mailed.state.tasks.news)
    mailed.wait(DELAY_S)
    assert quoted(mailed.server.take(YAN)) == ["📋 zoe assigned a task in #a to you."]


def test_mail_keeps_the_lines_and_links_of_messages_and_polls(mailed: Mailed):
    mailed.commit(ChangePersonSettings(mailed.account("yan"), language="de").command())
    direct = mailed.ask("POST", "/direct", mailed.zoe, {"Users": ["yan"]}).json()["Name"]
    mailed.write(mailed.zoe, "> lunch?\n\nsee [the menu](https://a.example/menu)", direct)
    poll = {"Question": "Where?", "Options": ["here", "there"]}
    mailed.ask("POST", f"/rooms/{direct}/polls", mailed.zoe, poll).raise_for_status()
    mailed.wait(DELAY_S)
    mail = mailed.server.take(YAN)
    assert quoted(mail) == [
        "> lunch?",
        "see the menu <https://a.example/menu>",
        "Umfrage: Where?",
        "1️⃣ here",
        "2️⃣ there",
    ]
    assert '<a href="https://a.example/menu"' in mail.html


def test_messages_that_keep_coming_put_the_mail_off_for_at_most_a_second_delay(mailed: Mailed):
    for number in range(4):
        mailed.write(mailed.zoe, f"@yan {number}")
        mailed.wait(8 * MINUTE_S)
    assert quoted(mailed.server.take(YAN)) == ["@yan 0", "@yan 1", "@yan 2"]
    mailed.wait(8 * MINUTE_S)
    assert quoted(mailed.server.take(YAN)) == ["@yan 3"]


@pytest.mark.parametrize("step", ["on_login", "on_recipient", "on_data"])
def test_message_that_is_read_deleted_or_taken_away_while_the_server_is_slow_is_not_mailed(mailed: Mailed, step: str):
    read, deleted = (mailed.write(mailed.zoe, f"@yan {room}", room) for room in ("read", "deleted"))
    mailed.write(mailed.zoe, "@yan lost", NAME)
    edited = mailed.write(mailed.zoe, "@yan a secret")

    def meanwhile() -> None:
        mailed.set("read", ReadID=read).raise_for_status()
        mailed.ask("DELETE", f"/rooms/deleted/messages/{deleted}", mailed.zoe).raise_for_status()
        mailed.take_out("yan").raise_for_status()
        mailed.ask("PATCH", f"/rooms/a/messages/{edited}", mailed.zoe, {"Message": "@yan kept"}).raise_for_status()

    setattr(mailed.server, step, meanwhile)
    mailed.wait(DELAY_S)
    assert quoted(mailed.server.take(YAN)) == ["@yan kept"]


def test_mail_whose_only_message_is_deleted_after_its_envelope_is_withdrawn_and_the_next_goes(mailed: Mailed):
    deleted = mailed.write(mailed.zoe, "@yan a secret")
    mailed.server.on_data = lambda: mailed.ask("DELETE", f"/rooms/a/messages/{deleted}", mailed.zoe)
    mailed.wait(DELAY_S)
    mailed.settle()
    assert (mailed.server.asked, mailed.server.mails) == ([YAN], [])
    mailed.write(mailed.zoe, "@yan " + "." * 200)
    mailed.wait(DELAY_S)
    assert "." * 200 in mailed.server.take(YAN).text


def test_mail_waits_for_the_end_of_a_pause(mailed: Mailed):
    until_ms = mailed.state.applied_time_ms + 3_600_000
    mailed.commit(SetQuiet(mailed.account("yan"), paused_until_ms=until_ms).command())
    mailed.write(mailed.zoe, "@yan at night")
    mailed.wait(DELAY_S)
    mailed.settle()
    assert not mailed.server.mails
    mailed.wait(3600)
    assert quoted(mailed.server.take(YAN)) == ["@yan at night"]


def test_mail_is_in_the_persons_language_and_can_leave_the_texts_out(mailed: Mailed):
    mailed.commit(ChangePersonSettings(mailed.account("yan"), language="de").command())
    mailed.settings(Texts=False).raise_for_status()
    mailed.write(mailed.zoe, "@yan the secret")
    mailed.wait(DELAY_S)
    mail = mailed.server.take(YAN)
    assert '<html lang="de"' in mail.html
    assert "zoe in #a" in mail.text
    assert b"secret" not in mail.raw


def test_person_whose_single_sign_on_has_ended_learns_only_the_number_of_messages(mailed: Mailed):
    mailed.commit(register("ann", "", Role.MEMBER, ADMIN))
    mailed.commit(Import(mailed.account("ann"), "https://id.example.org", "17").command())
    mailed.confirm("ann", "ann@example.org")
    mailed.write(mailed.zoe, "@ann the secret", "merger")
    mailed.wait(DELAY_S)
    mail = mailed.server.take("ann@example.org")
    assert mail.subject == "raft-chat: 1 unread message"
    assert [word for word in ("secret", "merger", "zoe") if word in mail.text + mail.html] == []


def test_person_whose_single_sign_on_has_lapsed_gets_no_text_in_spite_of_a_password(mailed: Mailed):
    yan = mailed.account("yan")
    mailed.state.lapses.vouched_ms[yan] = 1
    mailed.commit(Lapse(yan, 1).command())
    mailed.write(mailed.zoe, "@yan the secret", "merger")
    mailed.wait(DELAY_S)
    mail = mailed.server.take(YAN)
    assert [word for word in ("secret", "merger", "zoe") if word in mail.subject + mail.text + mail.html] == []


def test_link_unsubscribes_by_post_but_not_when_a_scanner_opens_it(mailed: Mailed):
    mailed.write(mailed.zoe, "@yan one")
    mailed.wait(DELAY_S)
    mail = mailed.server.take(YAN)
    assert (
        f"List-Unsubscribe: <{mail.links[-1]}>\r\nList-Unsubscribe-Post: List-Unsubscribe=One-Click"
        in mail.raw.decode()
    )
    path, client = urlsplit(mail.links[-1]).path, mailed.worker.client
    assert '<form method="post"' in client.get(path).text
    assert client.post(path[:-1] + "1").status_code == 404
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(mailed.state.mail_settings, "salt", "")  # As after an import.
        guessed = unsubscribe_code(mailed.state, mailed.account("yan"))
        assert client.post(f"/login/unsubscribe/{guessed}").status_code == 404
    assert mailed.ask("GET", "/me/mail", mailed.yan).json()["Missed"]
    assert "no more mails" in client.post(path, content=b"List-Unsubscribe=One-Click", headers={"Origin": "null"}).text
    mailed.write(mailed.zoe, "@yan two")
    mailed.wait(DELAY_S)
    mailed.settle()
    mailed.ask("PUT", "/me/mail", mailed.yan, {"Missed": True}).raise_for_status()
    mailed.write(mailed.zoe, "@yan three")
    mailed.wait(DELAY_S)
    assert quoted(mailed.server.take(YAN)) == ["@yan three"]


def test_new_leader_repeats_an_unreported_mail_with_the_same_message_id(mailed: Mailed):
    mailed.confirm("bob", BOB)
    mailed.server.answers[BOB] = "hang"
    mailed.write(mailed.zoe, "@bob first")
    mailed.wait(DELAY_S)
    wait_for("the attempt for bob", lambda: BOB in mailed.server.asked)
    mailed.write(mailed.zoe, "@yan second")

    def fail_over() -> None:
        with mailed.following():
            mailed.server.on_mail, mailed.server.answers = lambda: None, {}

    mailed.server.on_mail = fail_over
    mailed.wait(DELAY_S)
    first = mailed.server.take(YAN)
    assert mailed.server.take(YAN).id == first.id != mailed.server.take(BOB).id


def test_down_server_holds_one_mail_for_each_person_and_loses_no_message(mailed: Mailed):
    mailed.server.password = "changed"
    for number in range(3):
        mailed.write(mailed.zoe, f"@yan {number}")
        mailed.wait(2 * 86_400)
        mailed.rounds()
    assert mailed.status()["Waiting"] == 1
    mailed.server.password = PASSWORD
    mailed.wait(DELAY_S)
    assert [quoted(mailed.server.take(YAN)) for _ in range(2)] == [["@yan 0"], ["@yan 1", "@yan 2"]]
