"""Confirmations, who is missing from them or from a poll, and reminding those people, on one worker."""

from dataclasses import replace
from unittest.mock import patch

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.commands import remove_room
from raftchat.chat.conversation import nudges
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.conversation.polls import OPTION_EMOJI
from raftchat.chat.events import Restored
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.server.core.actions import reacting
from raftchat.server.core.http.problems import Problem
from raftchat.server.jobs.timer import nudges as sending
from tests.support.chat.conversation import EMOJI
from tests.support.server.people import FAST, member
from tests.support.server.team import ADMIN, NAME
from tests.support.server.worker import running
from tests.support.waiting import wait_for
from tests.unit.server.social_team import People


class Readers(People):
    def announce(self, token="", room="hall", **more):
        body = {"Message": "Lock the door", "Confirm": True, **more}
        return self.ask("POST", f"/rooms/{room}", token or self.zoe, body).raise_for_status().json()["ID"]

    def poll(self):
        body = {"Question": "Lunch?", "Options": ["Pizza", "Soup"]}
        return self.ask("POST", "/rooms/hall/polls", self.zoe, body).json()["ID"]

    def confirm(self, token, id, emoji=CONFIRMED, method="PUT", room="hall"):
        """Returns the code of the refusal, or None."""
        answer = self.ask(method, f"/rooms/{room}/messages/{id}/reactions/{emoji}", token)
        return None if answer.is_success else answer.json()["code"]

    def missing(self, id, token="", room="hall"):
        """Returns the names, or the code of the refusal."""
        answer = self.ask("GET", f"/rooms/{room}/messages/{id}/missing", token or self.zoe).json()
        return answer.get("code") or answer["Missing"]

    def remind(self, id, token="", room="hall"):
        """Returns the number of people, or the code of the refusal."""
        answer = self.ask("POST", f"/rooms/{room}/messages/{id}/missing/remind", token or self.zoe).json()
        return answer.get("code") or answer["Count"]

    def send(self):
        """Run the leader's job once. Returns the Problem that ended it, if any."""
        services = self.worker.server._services
        task = self.worker.call(lambda: services.replica._loop.create_task(sending.NudgeSender(services).serve()))
        wait_for("the job has ended", task.done)
        return task.exception()

    def reminders(self, token):
        return [item["Post"] for item in self.ask("GET", "/me/inbox", token).json() if "Reminder" in item["Post"]]

    def reminded(self):
        return {name: len(self.reminders(getattr(self, name))) for name in ("zoe", "yan", "bob")}

    def tool(self, token, name, **arguments):
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
        return self.ask("POST", "/mcp", token, call).json()["result"]

    def by_hook(self, **more):
        url = self.ask("POST", "/rooms/hall/hooks", self.zoe, {"Label": "HR"}).raise_for_status().json()["URL"]
        return self.ask("POST", url[url.index("/hooks/") :], body={"text": "Read the policy", **more})

    def set_role(self, name, role):
        self.commit(account_commands.set_role(self.account(name), role, ADMIN))

    def bot(self):
        self.set_role("bob", Role.ADMIN)
        return self.ask("POST", "/team/bots", self.bob, {"Name": "robot"}).raise_for_status().json()["Token"]

    def let_pass(self, time_ms):
        self.worker.raft.time_ms += time_ms


@pytest.fixture
def team(monkeypatch, request):
    monkeypatch.setattr(sending, "_LOOK_S", 3600)  # Only `Readers.send` is to send.
    worker = request.getfixturevalue("worker")
    worker.raft.know_keys()
    return Readers(worker)


# Confirming


def test_only_a_confirmation_takes_a_person_off_the_list(team):
    id = team.announce()
    team.set("hall", ReadID=id).raise_for_status()
    team.confirm(team.yan, id, "👍")
    assert team.ask("GET", f"/rooms/hall/messages/{id}/missing", team.zoe).json() == {
        "Asked": 2,
        "Missing": ["bob", "yan"],
    }
    team.confirm(team.yan, id, f"{CONFIRMED}\ufe0f")
    assert team.missing(id) == ["bob"]
    team.confirm(team.yan, id, method="DELETE")
    assert team.missing(id) == ["bob", "yan"]


@pytest.mark.parametrize("is_busy", [False, True])
def test_bots_and_assistants_cannot_confirm(team, monkeypatch, is_busy):
    monkeypatch.setattr(reacting, "_has_just_committed", lambda services: is_busy)
    robot, id = team.bot(), team.announce()
    assert (team.confirm(robot, id), team.confirm(robot, id, "👍")) == ("confirm_in_person", None)
    assert team.tool(team.yan, "react", RoomName="hall", ID=id, Emoji=":white_check_mark:")["isError"]
    listed = team.tool(team.zoe, "list_missing", RoomName="hall", ID=id)["structuredContent"]
    assert listed == {"Asked": 2, "Count": 2, "Missing": ["bob", "yan"]}
    assert team.confirm(robot, team.announce(Confirm=False)) is None


def test_message_that_asks_for_confirmation_cannot_be_edited_and_no_edit_adds_the_request(team):
    asking, plain, edit = team.announce(), team.announce(Confirm="by Friday"), {"Message": "Leave it open"}
    assert team.ask("PATCH", f"/rooms/hall/messages/{asking}", team.zoe, edit).json()["code"] == "confirm_not_editable"
    team.ask("PATCH", f"/rooms/hall/messages/{plain}", team.zoe, edit | {"Confirm": True})
    assert team.missing(plain) == "nothing_asked"


def test_other_reactions_leave_room_for_the_first_confirmation(team, monkeypatch):
    monkeypatch.setattr(reacting, "_has_just_committed", lambda services: True)
    id = team.announce()
    others = [emoji for emoji in EMOJI if emoji != CONFIRMED][:50]
    team.commit(*(react(b"hall", id, team.account("bob"), emoji) for emoji in others[:49]))
    assert (team.confirm(team.bob, id, others[49]), team.confirm(team.yan, id)) == ("too_many_reactions", None)


def test_form_and_scheduled_message_keep_the_request(team):
    form = {"Message": (None, "Read this"), "Confirm": (None, "true")}
    posted = team.worker.client.post("/rooms/hall", files=form, headers={"Authorization": f"Bearer {team.zoe}"})
    assert team.missing(posted.raise_for_status().json()["ID"]) == ["bob", "yan"]
    at = rfc3339(team.state.applied_time_ms + 3_600_000).decode()
    later = {"RoomName": "hall", "Message": "Later", "Confirm": True, "At": at}
    item = team.ask("POST", "/me/scheduled", team.zoe, later).raise_for_status().json()["ID"]
    team.ask("PATCH", f"/me/scheduled/{item}", team.zoe, {"At": None}).raise_for_status()
    wait_for("it is posted", lambda: "Later" in team.texts(room="hall"))
    assert team.ask("GET", "/rooms/hall").json()[-1]["Confirm"]


def test_incoming_hook_asks_for_confirmation_and_an_administrator_sees_who_is_missing(team):
    team.set_role("zoe", Role.ADMIN)
    for value in ("by Friday", True):
        team.by_hook(Confirm=value).raise_for_status()
    ids = [each["ID"] for each in team.ask("GET", "/rooms/hall").json()[-2:]]
    assert [team.missing(id) for id in ids] == ["nothing_asked", ["bob", "yan", "zoe"]]


def test_guest_cannot_ask_for_confirmation(team):
    answer = team.ask("POST", "/rooms/hall", body={"User": "guest", "Message": "Sign", "Confirm": True})
    assert answer.json()["code"] == "login_required"


def test_asking_and_reminding_wait_for_the_upgrade(tmp_path):
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=100), level=6) as worker:
        team = Readers(worker)
        answer = team.ask("POST", "/rooms/hall", team.zoe, {"Message": "Sign", "Confirm": True})
        assert (answer.json()["code"], team.state.room(b"hall")) == ("upgrade_pending", None)
        team.set_role("zoe", Role.ADMIN)
        team.say("hall", "hello")
        assert team.by_hook(Confirm=True).json()["code"] == "upgrade_pending"
        poll = team.poll()
        assert (team.missing(poll), team.remind(poll)) == (["bob", "yan"], "upgrade_pending")


# Who is asked, and who sees it


def test_people_who_are_in_the_room_now_are_asked(team):
    id = team.announce()
    member(team.worker, "Cy")
    assert team.missing(id) == ["bob", "Cy", "yan"]
    team.set("hall", Joined=False)
    team.commit(account_commands.disable(team.account("bob"), ADMIN))
    assert team.missing(id) == ["Cy"]
    assert team.missing(team.announce(room=NAME), room=NAME) == ["yan"]


def test_any_option_of_a_poll_is_an_answer(team):
    poll = team.poll()
    team.confirm(team.yan, poll, OPTION_EMOJI[1])
    for emoji in (CONFIRMED, OPTION_EMOJI[2]):
        team.confirm(team.bob, poll, emoji)
    assert team.missing(poll) == ["bob"]


def test_list_and_reminder_are_for_the_author_owners_and_administrators(team):
    public, private = team.announce(), team.announce(team.yan, NAME)
    assert (team.missing(public, team.yan), team.remind(public, team.yan)) == ("not_asker", "not_asker")
    assert team.missing(private, team.yan, NAME) == team.missing(private, team.zoe, NAME) == ["zoe"]
    team.set_role("bob", Role.ADMIN)
    assert team.missing(public, team.bob) == ["bob", "yan"]
    assert team.missing(private, team.bob, NAME) == team.remind(private, team.bob, NAME) == "message_not_found"
    limited = team.ask("POST", "/me/tokens", team.bob, {"Rooms": ["hall"]}).json()["Token"]
    assert team.missing(public, limited) == "not_asker"


def test_log_refuses_a_reminder_by_somebody_who_no_longer_manages_the_room(team):
    team.commit(nudges.Begin(team.announce(), team.account("yan")).command(b"hall"))
    assert (team.state.refusal(team.state.applied_index), team.state.nudges.latest) == ("not_asker", {})


def test_external_author_sees_and_reminds_only_the_people_whom_they_may_see(team):
    team.announce()
    team.set_role("bob", Role.ADMIN)
    team.ask("PUT", "/team/profile", team.bob, {"Closed": True}).raise_for_status()
    team.set_role("yan", Role.EXTERNAL)
    team.ask("PUT", "/rooms/hall/people/yan", team.bob).raise_for_status()
    team.ask("PUT", "/me/rooms/hall", team.zoe, {"Starred": True}).raise_for_status()
    id = team.announce(team.yan)
    assert (team.missing(id, team.bob), team.missing(id, team.yan)) == (["bob", "zoe"], ["zoe"])
    assert (team.remind(id, team.yan), team.send()) == (1, None)
    assert team.reminded() == {"zoe": 1, "yan": 0, "bob": 0}


# Reminding


def test_reminder_reaches_only_the_missing_in_an_announcements_room_and_leads_to_the_message(team):
    team.ask("PUT", f"/rooms/{NAME}/settings", team.zoe, {"Announcements": True}).raise_for_status()
    team.let_in("bob")
    id = team.announce(room=NAME)
    assert team.remind(id, room=NAME) == 2
    assert (team.confirm(team.bob, id, room=NAME), team.send()) == (None, None)
    assert team.reminded() == {"zoe": 0, "yan": 1, "bob": 0}
    (reminder,) = team.reminders(team.yan)
    assert reminder["Message"] == "⏰ **Reminder** from zoe: please confirm a message in #vault"
    assert reminder["Reminder"] == {"RoomName": NAME, "ID": id}


@pytest.mark.parametrize("loses_room", ["reader", "asker"])
def test_waiting_reminder_is_dropped_if_its_reader_or_its_asker_has_lost_the_room(team, loses_room):
    team.let_in("bob")
    team.remind(team.announce(team.yan, NAME), team.yan, NAME)
    name = "bob" if loses_room == "reader" else "yan"
    team.ask("DELETE", f"/rooms/{NAME}/members/{name}", team.zoe).raise_for_status()
    assert team.send() is None
    assert team.reminded() == {"zoe": int(loses_room == "reader"), "yan": 0, "bob": 0}


def test_reminder_is_in_its_readers_language(team):
    team.ask("PUT", "/me/settings", team.yan, {"Language": "de"}).raise_for_status()
    team.remind(team.poll())
    with patch.object(Catalog, "t", lambda words, text, **values: f"{words.language} {text}"):
        team.send()
    texts = [team.reminders(token)[0]["Message"].split() for token in (team.yan, team.bob)]
    assert [(words[1], "vote" in words) for words in texts] == [("de", True), ("en", True)]


def test_second_reminder_waits_an_hour_whoever_asks(team):
    id = team.announce()
    team.set_role("bob", Role.ADMIN)
    assert [team.remind(id), team.remind(id)] == [2, "reminded_recently"]
    team.send()
    team.let_pass(nudges.PAUSE_MIN_MS - 60_000)
    assert team.remind(id, team.bob) == "reminded_recently"
    assert "RemindedAt" in team.ask("GET", f"/rooms/hall/messages/{id}/missing", team.zoe).json()
    team.let_pass(60_000)
    assert (team.remind(id, team.bob), team.send()) == (1, None)
    assert team.reminded() == {"zoe": 0, "yan": 2, "bob": 1}


def test_deleting_messages_gives_back_none_of_an_accounts_reminders_for_the_day(team, monkeypatch):
    monkeypatch.setattr(nudges, "PER_DAY_MAX", 2)
    for _ in range(2):
        id = team.announce()
        assert team.remind(id) == 2
        team.ask("DELETE", f"/rooms/hall/messages/{id}", team.zoe).raise_for_status()
    assert not team.state.nudges.latest
    id = team.announce()
    assert team.remind(id) == "reminded_too_often"
    team.let_pass(24 * 3_600_000)
    assert team.remind(id) == 2


def test_reminder_that_would_reach_nobody_uses_up_nothing(team):
    id = team.announce(room=NAME)
    team.confirm(team.yan, id, room=NAME)
    assert (team.remind(id, room=NAME), bool(team.state.nudges)) == (0, False)


def test_job_that_failed_before_noting_its_progress_reminds_nobody_twice(team, monkeypatch):
    monkeypatch.setattr(sending, "BATCH", 1)
    team.remind(id := team.announce())
    with patch.object(sending, "commit_change", side_effect=Problem("no_leader")):
        assert isinstance(team.send(), Problem)
    assert team.reminded() == {"zoe": 0, "yan": 1, "bob": 0}
    assert team.send() is None
    assert (team.reminded(), team.state.nudges.latest[id].is_finished) == ({"zoe": 0, "yan": 1, "bob": 1}, True)


def test_closed_poll_reminds_nobody(team):
    team.remind(poll := team.poll())
    team.ask("PUT", f"/rooms/hall/polls/{poll}", team.zoe, {"Closed": True}).raise_for_status()
    assert (team.send(), team.remind(poll), team.missing(poll)) == (None, "poll_closed", ["bob", "yan"])
    assert team.reminded() == {"zoe": 0, "yan": 0, "bob": 0}


def test_archived_room_reminds_nobody_since_nobody_can_confirm_there(team):
    team.remind(id := team.announce(room=NAME), room=NAME)
    team.ask("PUT", f"/rooms/{NAME}/settings", team.zoe, {"Archived": True}).raise_for_status()
    assert (team.send(), team.remind(id, room=NAME), team.reminders(team.yan)) == (None, "room_archived", [])


def test_reminder_goes_with_its_room_and_with_the_account_that_asked(team):
    team.remind(team.announce(room=NAME), room=NAME)
    team.remind(kept := team.announce(team.yan), team.yan)
    team.commit(remove_room(NAME.encode()))
    assert list(team.state.nudges.latest) == [kept]
    team.commit(*(account_commands.delete(team.account(name), ADMIN) for name in ("yan", "zoe")))
    assert not team.state.nudges


def test_restored_copy_sends_no_reminder_that_was_under_way(team):
    team.remind(sent := team.announce())
    team.send()
    team.remind(team.announce())
    copy = team.worker.call(team.state.copy)
    copy.tell(Restored(keeps_retention=True))
    assert list(copy.nudges.latest) == [sent]
