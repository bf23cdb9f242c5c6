"""A write is refused if the log revokes its right first, even if the worker had not yet applied the revocation."""

from __future__ import annotations

import json
from contextlib import ExitStack
from functools import partial

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.factor_commands import Required, RequireFactor
from raftchat.chat.accounts.logins import label_of
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.common.units import rfc3339
from raftchat.server.core.access.identity import digest_of
from tests.support.bots import make_bot
from tests.support.rest import problem
from tests.support.server.mcp import request
from tests.support.server.people import FAST, PASSWORD, login, register
from tests.support.server.team import ADMIN, NAME, TEXT, Office
from tests.support.server.worker import running
from tests.support.waiting import later, wait_for
from tests.unit.server.core.all_drivers import POSTED, drivers

LATE = "so late"
"""The late post's text. As long as "in time": `drivers` pads bodies, and only equal padding shares a permit."""
KEY = {"Idempotency-Key": "once"}
HOUR_MS = 3_600_000


class Lagging(Office):
    """`Office` with the administrator root, and the public room `hall`."""

    def __init__(self, worker):
        assert register(worker, "root", Role="admin").status_code == 201
        self.root, self.raft = login(worker, "root"), worker.raft
        super().__init__(worker)
        worker.call(worker.raft.know_keys)
        self.write(self.yan, "first", "hall")

    def ok(self, method, path, token, body=None):
        answer = self.ask(method, path, token, body)
        assert answer.is_success, answer.text
        return answer.json() if answer.content else None

    def race(self, *requests):
        """Append one entry for each request, in order, and only then commit. Returns the last request's result."""
        self.raft.commit_at_once, results = False, []
        for each in requests:
            before = len(self.raft.proposals)
            results.append(later(each))
            wait_for("its proposal", lambda before=before: len(self.raft.proposals) > before or results[-1].done())
            assert not results[-1].done(), results[-1].result()
        self.raft.commit_at_once = True
        self.worker.call(self.raft.commit)
        return [each.result(20) for each in results][-1]

    def unheard(self, command):
        """Append a command as another node would, without telling the worker."""
        self.worker.call(lambda: self.raft.append(self.worker.server._services.pack(*command)))

    def revocation(self, name="yan"):
        return accounts.revoke(self.account(name), None)

    def make_external(self, **more):
        self.ok("PUT", "/team/profile", self.root, {"Closed": True})
        self.ok("PUT", "/users/yan/role", self.root, {"Role": "external", **more})
        self.ok("PUT", "/rooms/hall/people/yan", self.root)

    def after_next_entry(self, command):
        """Append the command right behind the next proposal, such as an audit record, and keep it from the worker."""

        def commit_then_append(index=None):
            del self.raft.commit
            self.raft.commit(index)
            self.raft.append(self.worker.server._services.pack(*command))

        self.raft.commit = commit_then_append


@pytest.fixture
def team(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        yield Lagging(worker)
        worker.check_snapshot()


ENDS = {
    "logout": (NAME, "token_invalid", "POST", "/logout", "yan", None),
    "revoked": (NAME, "token_invalid", "DELETE", "/users/yan/sessions", "root", None),
    "password reset": ("hall", "token_invalid", "PUT", "/users/yan/password", "root", {"Password": PASSWORD + "!"}),
    "disabled": ("hall", "token_invalid", "POST", "/users/yan/disable", "root", None),
    "deleted": ("hall", "token_invalid", "DELETE", "/users/yan", "root", None),
    "left": (NAME, "room_private", "DELETE", f"/rooms/{NAME}/members/yan", "yan", None),
    "removed": (NAME, "room_private", "DELETE", f"/rooms/{NAME}/members/yan", "zoe", None),
    "made external": ("hall", "room_private", "PUT", "/users/yan/role", "root", {"Role": "external"}),
}


@pytest.mark.parametrize("end", ENDS)
def test_a_post_logged_after_its_right_was_revoked_is_refused_and_reaches_nobody(team, end):
    room, code, method, path, who, body = ENDS[end]
    team.ok("PUT", "/team/profile", team.root, {"Closed": True})
    with ExitStack() as stack:
        post = drivers(team, team.yan, stack)["fast path in C"]
        listener = stack.enter_context(team.socket(team.zoe, f"?room={room}"))
        team.wait_subscribed(2)
        assert [post(room, {"Message": "in time"}) for _ in range(3)] == [POSTED] * 3
        ending = lambda: team.ok(method, path, getattr(team, who), body)  # noqa: E731
        assert team.race(ending, lambda: post(room, {"Message": LATE})) == code
        team.write(team.zoe, "last", room)
        assert [json.loads(listener.recv(5))["Post"]["Message"] for _ in range(4)] == [*["in time"] * 3, "last"]
    assert LATE not in team.texts(team.zoe, room)
    assert team.ok("GET", "/search?q=late", team.zoe) == []


@pytest.mark.parametrize("driver", ["ASGI", "fast path", "fast path in C", "WebSocket", "form"])
def test_a_post_after_removal_from_the_room_is_refused_through_every_driver(team, driver):
    with ExitStack() as stack:
        post = drivers(team, team.yan, stack)[driver]
        assert [post(NAME, {"Message": "in time"}) for _ in range(3)] == [POSTED] * 3
        team.unheard(access.remove_member(NAME.encode(), team.account("yan"), ADMIN))
        assert post(NAME, {"Message": LATE}) == "room_private"
    assert team.state.changes.is_void(team.state.applied_index)


def test_a_removed_members_post_is_refused_even_in_one_batch_with_their_post_to_a_public_room(team):
    team.unheard(access.remove_member(NAME.encode(), team.account("yan"), ADMIN))
    answer = team.race(lambda: team.write(team.yan, "rightful", "hall"), lambda: team.post(team.yan, LATE))
    problem(answer, 403, "room_private", retryable=False)


def test_a_post_logged_before_its_right_was_revoked_is_kept(team):
    team.race(lambda: team.write(team.yan, "in time", NAME), lambda: team.ok("POST", "/logout", team.yan))
    assert team.texts(team.zoe) == [TEXT, "in time"]


def test_revoking_an_unrelated_right_does_not_refuse_a_post(team):
    other = login(team.worker, "yan")
    team.race(lambda: team.ok("POST", "/logout", other), lambda: team.write(team.yan, "rightful", NAME))
    assert team.texts(team.zoe) == [TEXT, "rightful"]


def test_a_page_token_ends_with_its_login(team):
    (parent,) = team.state.accounts.named("yan").sessions.values()
    begin = partial(accounts.begin_session, label=label_of(parent), lifetime_ms=HOUR_MS)
    team.commit(begin(parent.account.id, digest_of(b"page"), accounts.SessionKind.LOGIN))
    team.write("page", "in time", NAME)
    team.unheard(accounts.revoke(parent.account.id, [parent.id]))
    problem(team.post("page", LATE), 401, "token_invalid", retryable=False)


def test_a_login_posts_no_more_once_it_needs_a_second_factor(team):
    team.unheard(RequireFactor(Required("everybody"), *ADMIN).command())
    problem(team.post(team.yan, LATE), 403, "factor_required", retryable=False)


def test_a_login_reacts_no_more_once_it_needs_a_second_factor(team):
    team.unheard(RequireFactor(Required("everybody"), *ADMIN).command())
    answer = team.ask("PUT", f"/rooms/{NAME}/messages/{team.message}/reactions/👍", team.yan)
    problem(answer, 403, "factor_required", retryable=False)


def test_a_scheduled_message_of_an_account_that_was_just_disabled_is_not_posted(team):
    at_ms = team.raft.time_ms + HOUR_MS
    team.ok("POST", "/me/scheduled", team.yan, {"RoomName": "hall", "Message": LATE, "At": rfc3339(at_ms).decode()})
    team.raft.time_ms = at_ms + 1
    disable = team.worker.server._services.pack(*accounts.disable(team.account("yan"), ADMIN))
    append = team.raft.append

    def disable_before_the_post(records, time_ms):
        if LATE.encode() in records and not team.state.accounts.named("yan").disabled:
            append(disable, time_ms)
        return append(records, time_ms)

    team.raft.append = disable_before_the_post
    team.write(team.zoe, "tick", "hall")
    wait_for("the refusal", lambda: "account_disabled" in team.state.refused_writes.values())
    assert team.texts(team.zoe, "hall") == ["first", "tick"]


def test_a_post_to_a_room_just_moved_to_the_trash_is_refused(team):
    team.unheard(TrashRoom(team.account("root")).command(b"hall"))
    problem(team.post(team.yan, LATE, "hall"), 403, "room_in_trash", retryable=False)


@pytest.mark.parametrize("who", ["", "bob"])
def test_an_outsiders_post_to_a_room_just_made_private_is_refused(team, who):
    team.unheard(access.make_private(b"new", accounts.By(team.account("zoe"), "")))
    problem(team.post(who and team.bob, LATE, "new"), 403, "room_private", retryable=False)
    assert team.texts(team.zoe, "new") == []


def test_a_guests_post_to_a_team_just_closed_is_refused(team):
    answer = team.race(
        lambda: team.ok("PUT", "/team/profile", team.root, {"Closed": True}), lambda: team.post("", LATE, "hall")
    )
    problem(answer, 401, "login_required", retryable=False)


@pytest.mark.parametrize(("registered", "status"), [("guest", 401), ("another", 201)])
def test_a_guests_post_is_refused_only_if_its_name_was_just_registered(team, registered, status):
    team.unheard(accounts.register(registered, "hash", accounts.Role.MEMBER, ADMIN))
    assert team.post("", LATE, "hall").status_code == status


def test_an_external_person_who_was_removed_posts_no_more(team):
    team.make_external()
    team.write(team.yan, "in time", "hall")
    removal = lambda: team.ok("DELETE", "/rooms/hall/people/yan", team.root)  # noqa: E731
    problem(team.race(removal, lambda: team.post(team.yan, LATE, "hall")), 403, "room_private", retryable=False)


def test_an_external_person_who_left_posts_no_more(team):
    team.make_external()
    team.write(team.yan, "in time", "hall")
    answer = team.race(lambda: team.set("hall", Joined=False), lambda: team.post(team.yan, LATE, "hall"))
    problem(answer, 403, "room_private", retryable=False)


def test_a_late_reply_of_an_external_person_who_left_makes_them_no_follower(team):
    """Below feature level 6 such a reply has no principal, so it is posted."""
    team.make_external()
    first, second = (team.write(team.zoe, "who knows?", "hall") for _ in range(2))
    team.reply(team.yan, first, room="hall")
    team.set("hall", Joined=False)
    team.commit(Command(KIND_POST, b"hall", encode_post("yan", LATE, {"ReplyTo": second, "Thread": second})))
    assert team.texts(team.zoe, "hall")[-1] == LATE
    assert not team.state.threads.place(team.account("yan"), b"hall", second).following


def test_a_post_stamped_after_an_external_persons_last_day_is_refused(team):
    team.make_external(Until=rfc3339(team.raft.time_ms + HOUR_MS).decode())
    team.write(team.yan, "in time", "hall")
    team.raft.time_ms += HOUR_MS
    problem(team.post(team.yan, LATE, "hall"), 401, "token_invalid", retryable=False)
    assert team.texts(team.zoe, "hall") == ["first", "in time"]


def test_a_fast_path_permit_expires_with_an_external_persons_access(tmp_path):
    now_s = [0.0]
    with running(tmp_path, config=FAST, clock_s=lambda: now_s[0]) as worker, ExitStack() as stack:
        team = Lagging(worker)
        team.make_external(Until=rfc3339(team.raft.time_ms + HOUR_MS).decode())
        worker.call(lambda: team.raft.lead(2))  # A leader would end the access by an entry, and so drop the permit.
        post = drivers(team, team.yan, stack)["fast path in C"]
        assert [post("hall", {"Message": "in time"}) for _ in range(3)] == [POSTED] * 3
        entries = team.raft.log.last_index
        now_s[0] += HOUR_MS / 1000 + 1
        assert post("hall", {"Message": LATE}) == "token_invalid"
        assert team.raft.log.last_index == entries


def test_a_refused_post_creates_no_room_and_its_retry_posts_once(team):
    with team.socket(team.zoe) as listener:
        team.wait_subscribed(1)
        team.unheard(team.revocation())
        problem(team.post(team.yan, LATE, "new", **KEY), 401, "token_invalid", retryable=False)
        assert not team.state.is_listed(b"new")
        again = login(team.worker, "yan")
        (id,) = {team.post(again, LATE, "new", **KEY).json()["ID"] for _ in range(2)}
        assert json.loads(listener.recv(5))["Post"]["ID"] == id
    assert team.texts(team.zoe, "new") == [LATE]


def test_a_retry_with_a_valid_token_does_not_inherit_the_refusal_of_the_first_attempt(team):
    other = login(team.worker, "yan")
    answer = team.race(
        lambda: team.ok("POST", "/logout", team.yan),
        lambda: team.post(team.yan, "once", **KEY),
        lambda: team.post(other, "once", **KEY),
    )
    assert answer.status_code == 201
    assert team.post(other, "once", **KEY).json() == answer.json()
    assert team.texts(team.zoe) == [TEXT, "once"]


def test_a_node_that_is_behind_does_not_confirm_a_retry_of_a_refused_post(team):
    team.unheard(team.revocation())
    team.raft.commit_at_once = False
    first = later(lambda: team.post(team.yan, LATE, **KEY))
    wait_for("the post", lambda: team.raft.log.last_index == team.state.applied_index + 2)
    team.raft.committed = team.raft.log.last_index
    team.worker.call(lambda: team.raft.lead(2, behind=True))
    problem(team.post(team.yan, LATE, **KEY), 503, "outcome_unknown", retryable=True)
    team.worker.call(team.raft.commit)
    assert first.result(20).status_code == 401


@pytest.mark.parametrize(
    ("method", "path", "code"),
    [("DELETE", "/rooms/hall/hooks/{ID}", "hook_not_found"), ("POST", "/users/yan/disable", "account_disabled")],
)
def test_a_hooks_post_is_refused_once_the_hook_is_deleted_or_its_creator_disabled(team, method, path, code):
    hook = team.ok("POST", "/rooms/hall/hooks", team.yan, {})
    who = team.yan if method == "DELETE" else team.root
    send = lambda: team.ask("POST", hook["URL"], body={"text": LATE})  # noqa: E731
    assert team.race(lambda: team.ok(method, path.format(**hook), who), send).json()["code"] == code
    assert team.texts(team.zoe, "hall") == ["first"]


def test_a_disabled_bot_posts_no_more_through_slacks_api(team):
    bot = make_bot(team.worker.client, token=team.root)
    send = lambda text: team.ask("POST", "/slack/api/chat.postMessage", bot.token, {"channel": "#hall", "text": text})  # noqa: E731
    assert send("in time").json()["ok"]
    team.unheard(accounts.disable(bot.id, ADMIN))
    assert send(LATE).json()["error"] == "invalid_auth"
    assert team.texts(team.zoe, "hall") == ["first", "in time"]


def test_a_revoked_token_posts_no_more_through_mcp(team):
    team.unheard(team.revocation())
    call = request("tools/call", name="post", arguments={"RoomName": "hall", "Message": LATE})
    team.ask("POST", "/mcp", team.yan, call)
    assert team.state.refused_writes == {team.state.applied_index: "token_invalid"}
    assert team.texts(team.zoe, "hall") == ["first"]


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("PATCH", "messages/{}", {"Message": LATE}),
        ("DELETE", "messages/{}", None),
        ("PUT", "messages/{}/reactions/👍", None),
        ("PUT", "pins/{}", None),
    ],
)
@pytest.mark.parametrize("is_revoked", [True, False])
def test_a_message_change_logged_after_its_right_was_revoked_has_no_effect(team, method, path, body, is_revoked):
    id = team.write(team.yan, "mine", NAME)
    before = team.ok("GET", f"/rooms/{NAME}", team.zoe)
    team.unheard(team.revocation() if is_revoked else access.remove_member(NAME.encode(), team.account("yan"), ADMIN))
    answer = team.ask(method, f"/rooms/{NAME}/{path.format(id)}", team.yan, body)
    # Deleting a message that one cannot see is no error.
    assert answer.status_code == (401 if is_revoked else 204 if method == "DELETE" else 404)
    assert team.ok("GET", f"/rooms/{NAME}", team.zoe) == before


def test_a_refused_edit_can_be_retried_with_its_key(team):
    path = f"/rooms/{NAME}/messages/{team.write(team.yan, 'mine', NAME)}"
    team.unheard(team.revocation())
    assert team.ask("PATCH", path, team.yan, {"Message": "new"}, **KEY).status_code == 401
    again = login(team.worker, "yan")
    assert team.ask("PATCH", path, again, {"Message": "new"}, **KEY).is_success
    index = team.state.applied_index
    assert team.ask("PATCH", path, again, {"Message": "new"}, **KEY).is_success
    assert (team.texts(team.zoe), team.state.applied_index) == ([TEXT, "new"], index)


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("DELETE", "/rooms/hall", None),
        ("POST", "/rooms/hall/trash", None),
        ("PUT", "/rooms/hall/settings", {"Archived": True}),
        ("PUT", "/rooms/hall/retention", {"MaxMessages": 1}),
        ("DELETE", "/rooms/hall/messages/{}", None),
    ],
)
def test_an_administrator_who_is_demoted_after_the_audit_record_changes_nothing(team, method, path, body):
    team.ok("PUT", "/users/bob/role", team.root, {"Role": "admin"})
    path = path.format(team.write(team.yan, "second", "hall"))
    team.after_next_entry(accounts.set_role(team.account("bob"), accounts.Role.MEMBER, ADMIN))
    problem(team.ask(method, path, team.bob, body), 403, "admin_only", retryable=False)
    team.write(team.yan, "third", "hall")
    assert team.texts(team.zoe, "hall") == ["first", "second", "third"]
