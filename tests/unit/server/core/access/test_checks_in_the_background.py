"""What changes while a sender, a sign-on or a socket waits is checked again before it goes on."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

import pytest
from websockets.exceptions import ConnectionClosed

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.attention.push import SetPolicy
from raftchat.chat.commands import delete_message
from raftchat.server.jobs.outgoing import sender
from tests.support.server import changes, hooks, sign_on, socket_mode
from tests.support.server.people import member
from tests.support.server.pushes import BACKLOGS, Away, away
from tests.support.server.team import ADMIN, NAME, Team
from tests.support.server.waits import Wait, during
from tests.support.server.worker import Worker
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for

__all__ = ["away"]


@pytest.fixture
def hooked(worker: Worker, monkeypatch: pytest.MonkeyPatch) -> Iterator[hooks.Office]:
    """yan has an outgoing hook in the private room, and one in `ops`."""
    monkeypatch.setattr(sender, "PAUSE_MAX_S", 0.02)
    root = member(worker, "root", Role="admin")
    with Receiver() as receiver:
        office = hooks.Office(worker)
        office.root, office.receiver = root, receiver
        assert office.outgoing(room=NAME)["ID"]
        assert office.outgoing()["ID"]
        yield office


@pytest.fixture
def botted(worker: Worker) -> socket_mode.Office:
    office = socket_mode.Office(worker)
    assert office.let_in("robot").is_success
    return office


@pytest.fixture
def signing(tmp_path: Path) -> Iterator[sign_on.Office]:
    with sign_on.opened(tmp_path) as office:
        yield office


@pytest.mark.parametrize("change", ["removal", "deletion"])
def test_a_hook_sends_nothing_that_was_taken_away_while_it_asked_the_leader(
    hooked: hooks.Office, change: str, caplog: pytest.LogCaptureFixture
) -> None:
    yan, message = hooked.account("yan"), hooked.worker.raft.log.last_index + 1
    command = changes.removal(yan) if change == "removal" else delete_message(NAME.encode(), message, yan)
    with during(hooked.worker, Wait.READ_ROUND, command):
        assert hooked.say(NAME, "taken away") == message
        wait_for("the change", lambda: hooked.state.applied_index > message)
    hooked.say("ops", "last")
    hooked.arrives("last")
    assert hooked.receiver.texts == ["last"]
    assert "An outgoing hook failed" not in caplog.text


def test_a_leader_that_is_cut_off_sends_nothing(hooked: hooks.Office) -> None:
    raft = hooked.worker.raft
    raft.leaderless_reads, raft.reads = True, 0
    hooked.say("ops", "later")
    wait_for("a second question, or the request", lambda: raft.reads > 1 or hooked.receiver.got)
    assert not hooked.receiver.got
    raft.leaderless_reads = False
    hooked.arrives("later")


def test_nothing_is_pushed_that_was_turned_off_while_it_asked_the_leader(away: Away) -> None:
    assert away.set(NAME, Notify="all").is_success
    with during(away.worker, Wait.READ_ROUND, SetPolicy(LOCAL_ADMIN, on=False).command()):
        message = away.say(NAME, "too late")
        wait_for("pushes are off", lambda: not away.state.push.is_on and not BACKLOGS)
    away.commit(delete_message(NAME.encode(), message, away.account("zoe")), SetPolicy(LOCAL_ADMIN, on=True).command())
    assert away.texts_until_last() == []


@pytest.mark.parametrize("change", ["reading", "removal"])
def test_a_queued_push_is_judged_again(away: Away, change: str) -> None:
    assert away.ask("PUT", "/me/activity", away.yan, {"Active": True}).is_success
    message = away.write(away.zoe, "@yan queued", NAME)
    wait_for("it is queued", lambda: away.worker.call(lambda: any(each.queues for each in BACKLOGS)))
    assert (away.set(NAME, ReadID=message) if change == "reading" else away.take_out("yan")).is_success
    assert away.ask("PUT", "/me/activity", away.yan, {"Active": False}).is_success
    assert away.texts_until_last() == []


@pytest.mark.slow
def test_a_bot_gets_no_waiting_event_of_a_public_room_that_it_has_left(botted: socket_mode.Office) -> None:
    botted.begin()
    botted.change("PUT", f"{botted.write('hello')}/reactions/🎉")
    assert botted.slack("conversations.leave", channel=botted.hall)["ok"]
    botted.write("end", NAME)
    with botted.connect() as bot:
        assert socket_mode.gists(bot.until("end")) == []


def test_a_command_does_not_reach_a_bot_that_was_just_removed(botted: socket_mode.Office) -> None:
    with botted.connect() as bot:
        with during(botted.worker, Wait.ANSWER, changes.removal(botted.bot.id)):
            botted.ask("POST", f"/rooms/{NAME}/commands", botted.zoe, {"Command": "/deploy", "Text": "private"})
        assert botted.ask("POST", "/rooms/hall/commands", botted.zoe, {"Command": "/deploy", "Text": "open"}).is_success
        while (envelope := bot.next())["type"] != "slash_commands":
            pass
    assert envelope["payload"]["text"] == "open"


def test_a_bot_that_is_disabled_behind_its_handshake_is_not_greeted(botted: socket_mode.Office) -> None:
    url = botted.url()
    with (
        during(botted.worker, Wait.ANSWER, changes.disabling(botted.bot.id)),
        pytest.raises(ConnectionClosed, match="1008"),
    ):
        socket_mode.Socket(url)


def test_a_link_whose_login_ends_ahead_of_its_entry_links_nothing(signing: sign_on.Office) -> None:
    browser = signing.person("1")
    me = browser.get("/me").json()
    query = signing.provider.authorize(signing.begin(browser, Purpose="link"), "2")
    with during(signing.worker, Wait.COMMIT, account_commands.revoke(me["ID"], [me["Session"]["ID"]])):
        answer = browser.get("/login/oidc/callback", params=query)
    assert sign_on.code_of(answer) == "token_invalid"
    assert [identity.subject for identity in signing.state.sign_on.identities.values()] == ["1"]


def test_a_sign_on_sees_that_its_login_has_ended_at_another_node(signing: sign_on.Office) -> None:
    browser = signing.person("1")
    me = browser.get("/me").json()
    query = signing.provider.authorize(signing.begin(browser, Purpose="link"), "2")
    with during(signing.worker, Wait.READ_ROUND, account_commands.revoke(me["ID"], [me["Session"]["ID"]])) as change:
        answer = browser.get("/login/oidc/callback", params=query)
    assert (sign_on.code_of(answer), change.entries_after) == ("sign_on_expired", 0)


def test_an_account_that_is_deleted_behind_its_sign_on_is_no_error(signing: sign_on.Office) -> None:
    member(signing.worker, "root", Role="admin")
    account, browser = sign_on.who(signing.person("1"), "ID"), signing.browser()
    query = signing.provider.authorize(signing.begin(browser), "1")
    with during(signing.worker, Wait.ANSWER, account_commands.delete(account, ADMIN)):
        assert browser.get("/login/oidc/callback", params=query).status_code == 303
    assert sign_on.who(browser) is None


def test_an_id_that_was_committed_before_the_token_came_is_not_ahead(worker: Worker) -> None:
    team = Team(worker)
    since = worker.raft.log.last_index + 1
    with team.socket(query=f"?login=true&since={since}") as stream:
        team.say("hall", "seen", "missed")
        stream.send(json.dumps({"Token": team.yan}))
        assert [next(iter(json.loads(stream.recv(10)))) for _ in range(3)] == ["Login", "Hello", "RoomName"]
