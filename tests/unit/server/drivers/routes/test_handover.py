"""Handing over what a leaver alone looks after, on one worker."""

import asyncio

import pytest
from click.testing import CliRunner

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.handover.handovers import HandOverRoom
from raftchat.chat.schedule.commands import Fail
from raftchat.chat.state import ChatState
from raftchat.cli import main
from raftchat.server.drivers.routes import handover
from raftchat.server.jobs.timer import handovers
from tests.support.server.closed_team import LATER
from tests.support.server.club import OK, Club, outcome
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for


class Leaving(Club):
    """bob is about to leave, and cat succeeds him. dan is with bob in the private room `vault`."""

    def __init__(self, worker):
        super().__init__(worker)
        worker.call(worker.raft.know_keys)
        self.dan = self.join("dan")
        self.put(self.bob)
        self.let_in("dan", token=self.bob)

    def equip(self, room):
        """Give bob a hook, a reminder and a task in the room. Returns the hook's path."""
        message = self.post(self.bob, "to do", room).json()["ID"]
        self.ask("PUT", f"/rooms/{room}/messages/{message}/task", self.bob, {"Assignee": "bob"}).raise_for_status()
        self.remind(f"/rooms/{room}")
        url = self.ask("POST", f"/rooms/{room}/hooks", self.bob, {"Label": "ci"}).json()["URL"]
        return url[url.index("/hooks/") :]

    def remind(self, place="/me", **more):
        answer = self.ask("POST", f"{place}/reminders", self.bob, {"Message": "stand-up"} | (more or {"At": LATER}))
        assert answer.is_success, answer.text
        return answer.json()["ID"]

    def hand_over(self, to="cat"):
        return self.administer("POST", "/users/bob/handover", {"To": to}).json()

    def held(self, query=""):
        return self.administer("GET", f"/users/bob/holdings{query}").json()

    def rooms_in(self, path, token):
        return [each.get("RoomName") for each in self.ask("GET", path, token).json()]

    def notices(self, token):
        job = handovers.HandoverNotices(self.worker.server._services)
        for _ in range(2):
            asyncio.run_coroutine_threadsafe(job.serve(), self.worker._loop).result(30)
        posts = [item["Post"] for item in self.ask("GET", "/me/inbox", token).json()]
        return [post["Message"] for post in posts if post["Message"].startswith("📦")]


@pytest.fixture
def club(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield (club := Leaving(worker))
        assert ChatState.decode(encoded := worker.call(club.state.encode)).encode() == encoded


def test_successor_gets_rooms_groups_hooks_reminders_and_tasks_and_is_told_once(club):
    hook = club.equip("chess")
    club.administer("PUT", "/team/groups/players", {"Users": [], "Owners": ["bob"]})
    club.change(club.bob, Announcements=True)
    preview = club.held("?to=cat")
    assert preview["Rooms"][0] == {
        **{"RoomName": "chess", "Private": False, "InTrash": False, "Owner": True},
        **{"Hooks": 1, "Reminders": 1, "Tasks": 1, "To": "cat"},
    }
    assert club.hand_over() == preview
    club.administer("POST", "/users/bob/disable")
    assert club.held() == club.hand_over() == {"Rooms": [], "Groups": []}
    assert club.owners() == club.administer("GET", "/team/groups").json()[0]["Owners"] == ["cat"]
    assert club.ask("POST", hook, body={"text": "built"}).is_success
    assert club.rooms_in("/me/tasks", club.cat) == club.rooms_in("/me/scheduled", club.cat) == ["chess"]
    (notice,) = club.notices(club.cat)
    assert notice.splitlines()[:7] == [
        *("📦 You have taken these over from @bob:", "", "- Rooms: #chess", "- Groups: players"),
        *("- Webhooks in #chess", "- Reminders for #chess", "- 1 open task"),
    ]
    assert club.notices(club.ada) == []
    assert not club.state.handovers


@pytest.mark.parametrize("successor", ["ada", "cat"])
def test_private_room_is_handed_to_a_member_instead_of_a_successor_outside_it(club, successor):
    hook, token = club.equip("vault"), getattr(club, successor)
    club.commit(HandOverRoom(club.account("bob"), club.account(successor), LOCAL_ADMIN, "").command(b"vault"))
    assert [room["To"] for room in club.hand_over(successor)["Rooms"]] == [successor, "dan"]
    club.administer("POST", "/users/bob/disable")
    members = {each["User"]: each["Role"] for each in club.administer("GET", "/rooms/vault/members").json()}
    assert members == {"bob": "member", "dan": "owner"}
    assert club.ask("POST", hook, body={"text": "built"}).is_success
    assert club.rooms_in("/me/tasks", club.dan) == club.rooms_in("/me/scheduled", club.dan) == ["vault"]
    assert club.texts(token) == club.rooms_in("/me/scheduled", token) == []
    assert "vault" in club.notices(club.dan)[0]
    assert "vault" not in club.notices(token)[0]


def test_private_reminders_and_scheduled_messages_are_not_handed_over(club):
    ids = [
        club.remind(),
        club.ask("POST", "/me/scheduled", club.bob, {"Message": "m", "RoomName": "chess", "At": LATER}),
    ]
    ids[1] = ids[1].json()["ID"]
    club.hand_over()
    club.commit(
        HandOverRoom(club.account("bob"), club.account("cat"), LOCAL_ADMIN, "", reminders=ids).command(b"chess")
    )
    assert club.rooms_in("/me/scheduled", club.cat) == []
    assert len(club.rooms_in("/me/scheduled", club.bob)) == 2


def test_hooks_of_an_announcement_room_go_to_its_other_owner(club):
    hook = club.equip("chess")
    club.change(club.bob, Announcements=True)
    club.let_in("dan", "owner", club.bob, "chess")
    chess = club.hand_over()["Rooms"][0]
    assert (chess["Owner"], chess["To"]) == (False, "dan")
    assert club.ask("POST", hook, body={"text": "built"}).is_success


def test_hook_that_a_reset_has_suspended_stays_suspended(club):
    hook = club.equip("chess")
    club.administer("PUT", "/users/bob/password", {"Password": "another long password"})
    assert club.hand_over()["Rooms"][0]["Hooks"] == 0
    assert outcome(club.ask("POST", hook, body={"text": "built"})) == "hook_suspended"


def test_administrators_are_told_what_a_disabled_account_leaves_and_can_hand_it_over_later(club):
    hook = club.equip("chess")
    weekly = club.remind("/rooms/chess", Repeat={"Every": "day", "Time": "09:00", "TimeZone": "UTC"})
    for user in ("bob", "dan"):
        club.administer("POST", f"/users/{user}/disable")
    club.commit(Fail(weekly, 0, "account_disabled").command())
    (notice,) = club.notices(club.ada)
    assert "- Rooms: #chess, #vault\n- Webhooks in #chess" in notice
    assert [room.get("To") for room in club.hand_over()["Rooms"]] == ["cat", None]
    assert club.ask("POST", hook, body={"text": "built"}).is_success
    assert [each.get("Error") for each in club.ask("GET", "/me/scheduled", club.cat).json()] == [None, None]


def test_outgoing_hook_sends_nothing_to_the_leavers_address_until_its_heir_starts_it(club):
    with Receiver() as receiver:
        club.administer("PUT", "/hooks/outgoing", {"Enabled": True, "Allowed": [receiver.url]})
        id = club.ask("POST", "/rooms/vault/hooks", club.bob, {"Target": receiver.url}).json()["ID"]
        club.hand_over()
        club.post(club.dan, "afterwards")
        assert [each["Status"] for each in club.ask("GET", "/rooms/vault/hooks", club.dan).json()] == ["stopped"]
        assert ("are stopped" in club.notices(club.dan)[0], receiver.texts) == (True, [])
        club.ask("POST", f"/rooms/vault/hooks/{id}/retry", club.dan).raise_for_status()
        assert wait_for("the message that waited", lambda: receiver.texts) == ["afterwards"]


def test_room_in_the_trash_comes_back_with_its_heir_and_working_hooks(club):
    hooks = {room: club.equip(room) for room in ("chess", "vault")}
    for room in hooks:
        club.administer("POST", f"/rooms/{room}/trash")
    assert [(room["Private"], room["InTrash"], room["To"]) for room in club.hand_over()["Rooms"]] == [
        (False, True, "cat"),
        (True, True, "dan"),
    ]
    club.administer("DELETE", "/users/bob")
    for room, hook in hooks.items():
        club.administer("POST", f"/rooms/{room}/restore")
        assert club.ask("POST", hook, body={"text": "built"}).is_success
    assert (club.owners(), club.owners("vault")) == (["cat"], ["dan"])
    assert club.rooms_in("/me/tasks", club.dan) == club.rooms_in("/me/scheduled", club.dan) == ["vault"]


def test_administrators_are_told_that_a_leavers_bot_is_suspended(club):
    club.administer("PUT", "/users/cat/role", {"Role": "admin"})
    token = club.ask("POST", "/team/bots", club.cat, {"Name": "robot"}).json()["Token"]
    club.administer("POST", "/users/cat/disable")
    assert not club.ask("GET", "/me", token).is_success
    assert "are suspended" in club.notices(club.ada)[0]
    club.administer("POST", f"/team/grants/bot-{club.account('robot')}/confirm")
    assert club.ask("GET", "/me", token).is_success


@pytest.mark.parametrize("was_disabled", [False, True])
def test_administrators_are_told_where_to_confirm_the_bot_of_a_deleted_account(club, was_disabled):
    club.administer("PUT", "/users/cat/role", {"Role": "admin"})
    club.ask("POST", "/team/bots", club.cat, {"Name": "robot"})
    if was_disabled:
        club.administer("POST", "/users/cat/disable")
    for user in ("cat", "dan"):
        club.administer("DELETE", f"/users/{user}")
    (notice,) = club.notices(club.ada)
    assert "Settings › Account › Tokens and invites you created" in notice
    suspended = [each["ID"] for each in club.administer("GET", "/me/grants").json() if each.get("Suspended")]
    assert suspended == [f"bot-{club.account('robot')}"]
    assert not club.state.handovers


def test_status_of_a_suspended_bot_names_its_maker_until_it_is_confirmed(club):
    def maker():
        return club.administer("GET", "/team/bots/robot/status").json().get("SuspendedFor")

    club.administer("PUT", "/users/cat/role", {"Role": "admin"})
    club.ask("POST", "/team/bots", club.cat, {"Name": "robot"})
    assert maker() is None
    club.administer("POST", "/users/cat/disable")
    assert maker() == "cat"
    club.administer("DELETE", "/users/cat")
    assert maker() == ""
    club.administer("POST", f"/team/grants/bot-{club.account('robot')}/confirm")
    assert maker() is None


def test_handover_of_many_tasks_takes_several_entries(club, monkeypatch):
    monkeypatch.setattr(handover, "ITEMS_MAX", 2)
    for _ in range(3):
        club.equip("chess")
    club.hand_over()
    assert club.rooms_in("/me/tasks", club.cat) == ["chess"] * 3
    assert "3 open tasks" in club.notices(club.cat)[0]


def test_only_an_administrator_hands_over_and_only_to_a_person_of_the_team(club):
    club.administer("POST", "/team/bots", {"Name": "robot"})
    club.administer("PUT", "/users/cat/role", {"Role": "external"})
    token = club.ask("POST", "/me/tokens", club.ada, {"Label": "a"}).json()["Token"]

    def attempt(token, to):
        return outcome(club.ask("POST", "/users/bob/handover", token, {"To": to}))

    assert [attempt(club.ada, to) for to in ("bob", "cat", "robot")] == ["successor_unfit"] * 3
    assert [attempt(each, "dan") for each in (club.dan, token, club.ada)] == ["admin_only", "api_token", OK]


@pytest.mark.slow
def test_disable_command_lists_what_is_left_behind_and_hands_it_over(club):
    club.equip("chess")
    disable = ["user", "disable", "bob", "--url", f"http://127.0.0.1:{club.worker.port}"]
    first, second = (
        CliRunner().invoke(main, disable + more, env={"RAFTCHAT_TOKEN": club.ada}).output
        for more in ([], ["--successor", "cat"])
    )
    assert "Nobody looks after the room chess with 1 hook, 1 reminder, 1 open task." in first
    assert "dan takes over the room vault." in second
    assert club.owners() == ["cat"]
