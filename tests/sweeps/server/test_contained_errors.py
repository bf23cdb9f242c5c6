"""An error in a worker costs only the socket, request or item concerned, and administrators hear of it."""

import asyncio
import json
from contextlib import contextmanager
from dataclasses import replace

import pytest

from raftchat._log import CorruptLog
from raftchat.chat.attention.quiet import SetQuiet
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.schedule.commands import Add, Content
from raftchat.server import app, server
from raftchat.server.core.feeds import own_settings as settings_feed
from raftchat.server.core.feeds.feed import Feed, declared_feeds
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.feeds.pictures import PictureFeed
from raftchat.server.core.services import faults
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.reaction_frames import ReactionFrames
from raftchat.server.core.views import directory
from raftchat.server.core.views.pages import Pages
from raftchat.server.drivers.fast_path import pages as fast_pages
from raftchat.server.drivers.fast_path import posts as fast_posts
from raftchat.server.drivers.routes import own_settings
from raftchat.server.drivers.websocket import posts, socket_login
from raftchat.server.drivers.websocket.sockets import OpenSockets
from raftchat.server.jobs.health.checks import availability
from raftchat.server.jobs.health.watch import HealthWatch
from raftchat.server.jobs.timer import timer
from tests.support.server.faults import Planted, plant
from tests.support.server.metrics import samples
from tests.support.server.people import FAST
from tests.support.server.replay import administrator
from tests.support.server.sockets import closed, frames_until_closed, heard
from tests.support.server.team import NAME, Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for

FLAGS = {feed.flag for feed in declared_feeds()}
EVERYTHING = "?" + "&".join(f"{flag}=true" for flag in sorted(FLAGS))
INTERNAL_ERROR = 1011


class Planting(Office):
    """ada administers. zoe and yan share the private room, and bob is outside it."""

    def __init__(self, worker):
        self.ada = administrator(worker, "ada")
        super().__init__(worker)
        self.services = worker.server._services
        self.first = self.write(self.bob, "hello", "hall")
        self.marks = 0

    @contextmanager
    def listening(self, token, query=EVERYTHING):
        """A socket whose feeds have all been opened."""
        with self.socket(token, query) as stream:
            self.assert_served(stream)
            yield stream

    def assert_served(self, stream):
        """The socket is open, takes a post, and gets it."""
        self.marks += 1
        author = {} if "Authorization" in stream.request.headers else {"User": "guest"}
        stream.send(json.dumps({"RoomName": "hall", "Message": f"mark {self.marks}", **author}))
        heard(stream, f"mark {self.marks}")

    def check_health(self):
        """Run the leader's check. Returns all notices that ada has."""
        asyncio.run_coroutine_threadsafe(HealthWatch(self.services).check(), self.worker._loop).result(30)
        return [item["Post"]["Message"] for item in self.ask("GET", "/me/inbox", self.ada).json()]

    def problems(self):
        return [(each["Code"], each["Detail"]) for each in self.ask("GET", "/team/health", self.ada).json()["Problems"]]

    def assert_told(self, doing):
        wait_for("it is reported", lambda: f"Planted while {doing}" in self.worker.raft.faults)
        assert [code for code, _ in self.problems()] == ["internal_error"]
        assert self.worker.server.error is None


@pytest.fixture
def team(tmp_path):
    with running(tmp_path, config=replace(FAST, health_interval_ms=86_400_000)) as worker:
        yield Planting(worker)


def is_of(name):
    return lambda subscription, *_: subscription.login.session.account.name == name


@pytest.mark.sampled(10)
@pytest.mark.parametrize("kind", declared_feeds(), ids=lambda kind: kind.__name__)
def test_error_in_each_feed_closes_only_its_sockets_and_reaches_an_administrator(team, kind):
    feed, counters = kind.of(team.services), team.services.counters
    others = "?" + "&".join(f"{flag}=true" for flag in FLAGS - {kind.flag})
    causes = {"tick": lambda: team.worker.call(team.worker.server.tick)}
    if kind.applied is not Feed.applied:
        for subscription in team.services.replica._subscribers:
            subscription.only = ()
        causes["applied"] = lambda: team.commit(set_topic(b"hall", "new"))
    with team.listening(team.zoe) as with_feed:
        for method in ("opened", "logged_in"):
            with pytest.MonkeyPatch.context() as patch:
                plant(patch, feed, method, is_of("yan"))
                with team.socket(team.yan, EVERYTHING) as concerned:
                    assert closed(concerned) == INTERNAL_ERROR
            team.assert_served(with_feed)
    for method, cause in causes.items():
        with team.listening(team.bob, others) as without_flag:
            with team.listening(team.yan) as concerned, pytest.MonkeyPatch.context() as patch:
                before = counters.internal_errors
                plant(patch, feed, method)
                cause()
                assert closed(concerned) == INTERNAL_ERROR
                assert counters.internal_errors > before
            if kind.needs_flag:
                team.assert_served(without_flag)
            else:
                assert closed(without_flag) == INTERNAL_ERROR
    with team.listening(team.yan):
        pass
    team.assert_told(f"doing the periodic work of {kind.__name__}")
    assert ["Node 1 had an internal error: Planted while" in notice for notice in team.check_health()] == [True]


@pytest.mark.parametrize(
    ("frame", "request_", "body"),
    [
        ("Settings", "PUT /me/settings", {"QuietFrom": "19:00"}),
        ("Saved", "PUT /me/saved/hall/{first}", None),
        ("AllRead", "POST /me/read", {}),
        ("Schedule", "POST /me/reminders", {"Message": "a note", "At": "2030-01-01T00:00:00Z"}),
        ("MyThread", "PUT /me/threads/hall/{first}", {"Following": True}),
        ("MyRoom", "PUT /me/rooms/hall", {"Starred": True}),
        ("Topic", f"PUT /rooms/{NAME}/topic", {"Topic": "new"}),
        ("Settings", f"PUT /rooms/{NAME}/settings", {"Title": "new"}),
    ],
)
def test_frame_that_cannot_be_rendered_spares_other_people_with_the_same_feed(team, monkeypatch, frame, request_, body):
    with team.listening(team.zoe) as concerned, team.listening(team.bob) as other:
        plant(monkeypatch, Frame, "encoded", lambda each: each.name() == frame and team.marks == 2)
        assert team.ask(*request_.format(first=team.first).split(), team.zoe, body).is_success
        assert closed(concerned) == INTERNAL_ERROR
        team.assert_served(other)
    assert [code for code, _ in team.problems()] == ["internal_error"]


def test_feed_error_for_one_account_does_not_block_frames_for_the_next(team, monkeypatch):
    plant(monkeypatch, settings_feed, "settings_json", lambda _, account: account == team.account("zoe"))
    with team.listening(team.zoe) as concerned, team.listening(team.bob, "?settings=true") as other:
        team.commit(*(SetQuiet(team.account(name), "19:00").command() for name in ("zoe", "bob")))
        assert closed(concerned) == INTERNAL_ERROR
        while "Settings" not in (frame := json.loads(other.recv(10))):
            pass
    assert frame["Settings"]["QuietFrom"] == "19:00"


def test_error_in_a_clients_frame_closes_only_that_socket(team, monkeypatch):
    with team.listening(team.zoe) as concerned, team.listening(team.bob) as other:
        plant(monkeypatch, team.services.focuses, "show", lambda _, keys: keys)
        concerned.send('{"Show":{"Rooms":["hall"]}}')
        assert closed(concerned) == INTERNAL_ERROR
        team.assert_served(other)
    team.assert_told("handling a client's frame")


def test_error_in_a_sockets_post_refuses_only_that_post(team, monkeypatch):
    plant(monkeypatch, posts, "check", lambda *given: given[-1].draft.text == "poison")
    with team.listening(team.zoe, "") as stream:
        stream.send('{"RoomName":"hall","Message":"poison","Key":"k"}')
        while "Error" not in (frame := json.loads(stream.recv(10))):
            pass
        assert (frame["Error"]["code"], frame["Key"]) == ("internal_error", "k")
        team.assert_served(stream)
    team.assert_told("checking a post")


def test_people_are_still_listed_when_one_profile_cannot_be_rendered(team, monkeypatch):
    plant(monkeypatch, directory, "row_of", lambda _, account: account.name == "yan")
    with team.listening(team.bob) as other:
        for token in (team.yan, team.zoe):
            assert team.ask("PUT", "/me/profile", token, {"Title": "chief"}).is_success
        team.worker.call(team.worker.server.tick)
        team.assert_served(other)
    people = {row["User"]: row.get("Title") for row in team.ask("GET", "/team/people", team.bob).json()["People"]}
    assert people == {"ada": None, "bob": None, "yan": None, "zoe": "chief"}
    team.assert_told("listing a person")


def test_people_are_still_listed_when_the_check_for_lookalike_names_fails(team, monkeypatch):
    plant(monkeypatch, directory.Namesakes, "update", lambda _, people, others: ("yan", "Yan Li") in people.values())
    with team.listening(team.bob) as other:
        assert team.ask("PUT", "/me/profile", team.yan, {"DisplayName": "Yan Li"}).is_success
        team.worker.call(team.worker.server.tick)
        team.assert_served(other)
    people = team.ask("GET", "/team/people", team.bob).json()["People"]
    assert [row["User"] for row in people if row.get("Ambiguous")] == ["yan"], "unchecked, so it may be misleading"
    team.assert_told("comparing people's names")


def set_avatars(team, pictures):
    def change():
        team.state.files.pictures.update(pictures)
        PictureFeed.of(team.worker.server._services)._outdate()
        team.worker.server.tick()

    team.worker.call(change)


def avatars(team):
    return team.ask("GET", "/team/pictures", team.bob).json()["Avatars"]


def test_other_avatars_are_still_listed_when_one_is_broken(team):
    with team.listening(team.bob) as other:
        set_avatars(team, {team.account("yan"): (), team.account("zoe"): ("a" * 64, 1)})
        team.assert_served(other)
    assert avatars(team) == {"zoe": "a" * 64}
    wait_for("it is reported", lambda: "IndexError while listing an avatar" in team.worker.raft.faults)


def test_list_of_avatars_is_not_left_outdated_by_an_error(team):
    with team.listening(team.bob) as reader, pytest.MonkeyPatch.context() as patch:
        plant(patch, PictureFeed, "_encoded")
        set_avatars(team, {team.account("zoe"): ("a" * 64, 1)})
        assert closed(reader) == INTERNAL_ERROR
    assert avatars(team) == {"zoe": "a" * 64}


def test_thread_whose_followers_cannot_be_read_spares_people_outside_its_room(team, monkeypatch):
    with team.listening(team.yan) as reader, team.listening(team.bob) as other:
        plant(monkeypatch, type(team.state.threads), "places")
        team.reply(team.zoe, team.message, room=NAME)
        assert closed(reader) == INTERNAL_ERROR
        team.assert_served(other)
    team.assert_told("sending the frames of threads=true")


def test_unrenderable_message_closes_its_readers_sockets_and_is_skipped_on_resume(team, monkeypatch):
    with team.listening(team.yan) as reader, team.listening(team.bob) as other:
        since = team.state.applied_index
        plant(monkeypatch, team.services.replica, "messages", lambda key, _: key == NAME.encode())
        team.ask("PATCH", f"/rooms/{NAME}/messages/{team.message}", team.zoe, {"Message": "edited"})
        assert closed(reader) == INTERNAL_ERROR
        team.assert_served(other)
    with team.socket(team.yan, f"?since={since}") as resumed:
        frames = [json.loads(resumed.recv(10)) for _ in range(3)]
    assert [frames[1]["Reset"]["Reason"], frames[2]["Post"]["Message"]] == ["trimmed", "mark 3"]
    team.assert_told("rendering a message")


def test_reactions_that_cannot_be_sent_close_the_socket_that_lacks_them(team, monkeypatch):
    plant(monkeypatch, ReactionFrames, "_render")
    with team.listening(team.yan, f"{EVERYTHING}&compact=true") as compact, team.listening(team.bob) as other:
        assert team.ask("PUT", f"/rooms/hall/messages/{team.first}/reactions/👍", team.zoe).is_success
        assert closed(compact) == INTERNAL_ERROR
        team.assert_served(other)
    team.assert_told("sending reactions")


# Rights


def test_socket_whose_rights_cannot_be_updated_is_closed_before_the_next_message(team, monkeypatch):
    with team.listening(team.yan, "") as removed, team.listening(team.zoe, "") as other:
        plant(monkeypatch, team.services.visibility, "private_rooms", lambda session: session.account.name == "yan")
        assert team.take_out("yan").is_success
        team.post(team.zoe, "behind his back")
        assert "behind his back" not in "".join(frames_before_close(removed))
        team.assert_served(other)
    team.assert_told("updating the rights of a socket")


def frames_before_close(stream):
    frames, end = frames_until_closed(stream)
    assert end == "1011 internal_error"
    return frames


def test_socket_whose_login_cannot_be_checked_is_closed(team, monkeypatch):
    with team.listening(team.yan) as unchecked, team.listening(team.zoe) as other:
        plant(monkeypatch, socket_login, "is_usable", lambda _, session: session.account.name == "yan")
        team.worker.call(team.worker.server.tick)
        assert closed(unchecked) == INTERNAL_ERROR
        team.assert_served(other)
    team.assert_told("checking the login of a socket")


def test_log_subscriber_error_ends_no_worker_but_closes_all_sockets_if_rights_are_at_stake(team, monkeypatch):
    subscribers, closing = team.services.replica._subscribers, set()

    def broken(applied: Slice):
        raise Planted

    for place, subscription in enumerate(subscribers):
        real, subscription.only = subscription.subscriber, ()
        with team.listening(team.yan, "") as member_, team.listening("", "") as guest:
            subscription.subscriber = broken
            team.commit(set_topic(b"hall", str(place)))
            subscription.subscriber = real
            if team.worker.call(lambda: any(not each.revoked for each in all_logins(team))):
                team.assert_served(member_)
                team.assert_served(guest)
            else:
                assert closed(member_) == closed(guest) == INTERNAL_ERROR
                closing.add(real.__qualname__.partition(".")[0])
    assert closing >= {"Visibility", "SocketLogins", "Audience"}
    assert closing.isdisjoint({"PageCache", "Tails", "Directory", "log_actions"})
    team.assert_told("following new entries")


def all_logins(team):
    logins = OpenSockets.of(team.services).logins
    return *logins._open, *logins._guests


def test_page_cache_is_cleared_when_its_update_raises(team, monkeypatch):
    assert team.texts(team.bob, "hall") == ["hello"]
    plant(monkeypatch, Pages.of(team.services)._cache, "changed")
    assert team.ask("PATCH", f"/rooms/hall/messages/{team.first}", team.bob, {"Message": "edited"}).is_success
    assert team.texts(team.bob, "hall") == ["edited"]
    team.assert_told("following new entries")


def test_corrupt_table_in_a_log_subscriber_still_ends_the_worker(team):
    def damaged(applied):
        raise CorruptLog("1.table", 4096, "the checksum of a page does not match")

    team.worker.call(lambda: (team.services.replica.subscribe(damaged), team.entries(set_topic(b"hall", "new"))))
    wait_for("the worker ends", lambda: isinstance(team.worker.error, CorruptLog))
    assert team.worker.raft.faults == []


# Requests


@pytest.mark.parametrize(
    ("owner", "name", "request_", "code"),
    [
        (own_settings, "settings_json", "GET /me/settings", "internal_error"),
        (app, "session_or_guest", "GET /me/settings", "internal_error"),
        (Replica, "messages", "GET /rooms/hall/pins", "unreadable"),
        (Pages, "render", "GET /rooms/hall", "unreadable"),
    ],
)
def test_error_in_a_request_is_counted_each_time_and_logged_once(team, caplog, owner, name, request_, code):
    with pytest.MonkeyPatch.context() as patch:
        plant(patch, owner, name)
        assert [team.ask(*request_.split(), team.bob).json()["code"] for _ in range(3)] == [code] * 3
    assert samples(team.worker)["raftchat_internal_errors_total"] == 3
    assert [bool(each.exc_info) for each in caplog.records if "Internal error" in each.message] == [True]
    team.assert_told("answering a request")


# Background work


def test_each_background_task_starts_again_after_an_error(tmp_path, monkeypatch):
    monkeypatch.setattr(faults, "RESTART_S", 0)
    starts = {}
    classes = [getattr(job, "__self__", job) for job in server._OF_ONE_WORKER]  # A feature is listed by its `of`.
    jobs = [(job, "run") for job in (*classes, server.Sender, server.HttpsPort)]
    for owner, name in (*jobs, (server.WorkerServer, "_sweep"), (server.WorkerServer, "_send_heartbeats")):
        starts[owner, name] = calls = []
        plant(monkeypatch, owner, name, lambda _, calls=calls: calls.append(None) or len(calls) == 1)
    with running(tmp_path) as worker:
        wait_for("all have started again", lambda: all(len(calls) == 2 for calls in starts.values()))
        wait_for("each is reported", lambda: len(set(worker.raft.faults)) == len(starts))
        assert worker.post("hall", "hello").status_code == 201


def test_error_in_a_callback_of_the_loop_is_reported(team):
    def callback():
        raise Planted

    team.worker._loop.call_soon_threadsafe(callback)
    team.assert_told("running a callback")


def test_reminders_that_raise_do_not_hold_up_later_ones_and_are_tried_again(team, monkeypatch):
    monkeypatch.setattr(timer, "_BATCH", 2)
    monkeypatch.setattr(faults, "POSTPONED_S", 1.5)
    bob, now_ms = team.account("bob"), team.state.applied_time_ms
    with pytest.MonkeyPatch.context() as patch:
        plant(patch, timer, "notice_of", lambda _, item: item.at_ms <= now_ms)
        team.commit(*(Add(bob, now_ms + late, Content("a note")).command() for late in (0, 0, 0, 1)))
        team.worker.raft.time_ms += 1
        wait_for("the last one is posted", lambda: team.count(team.bob) == 1)
        team.assert_told("posting a scheduled message or reminder")
    wait_for("the others follow", lambda: team.count(team.bob) == 4)


def test_purge_that_raises_does_not_hold_up_the_next(team, monkeypatch):
    plant(monkeypatch, server.Purging, "_finish", lambda _, purge: purge.user == "zoe")
    for name in ("zoe", "bob"):
        assert team.ask("DELETE", f"/users/{name}/messages", team.ada).is_success
    wait_for("bob's message is deleted", lambda: team.texts(team.ada, "hall") == [])
    team.assert_told("deleting an account's messages")


def test_check_of_health_that_raises_hides_no_other_problem(team, monkeypatch):
    def broken(facts):
        yield from ()
        raise Planted

    monkeypatch.setattr(availability, "OF_CLUSTER", (broken, *availability.OF_CLUSTER))
    team.worker.raft.member["DiskFull"] = True
    assert team.problems()[0][0] == "disk_full"
    assert [code for code, _ in team.problems()] == ["disk_full", "internal_error"]


def test_internal_error_leaves_the_health_report_after_an_hour(team):
    team.worker.raft.member |= {"Version": "1", "InternalError": {"Summary": "KeyError while testing", "AgoMs": 0}}
    assert team.problems() == [("internal_error", "Node 1 had an internal error: KeyError while testing.")]
    team.worker.raft.member["InternalError"]["AgoMs"] = 3_600_000
    assert team.problems() == []


# Answers that are given while the worker handles a frame of the Raft process


def test_error_after_the_leader_has_confirmed_a_page_fails_only_that_request(team):
    with pytest.MonkeyPatch.context() as patch:
        plant(patch, fast_pages, "is_current")
        assert team.ask("GET", "/rooms/hall?limit=7", team.bob).json()["code"] == "internal_error"
    assert team.texts(team.bob, "hall") == ["hello"]
    team.assert_told("answering a request")


def test_error_in_answering_a_committed_post_fails_only_that_request(team, monkeypatch):
    with team.listening(team.yan) as other:
        plant(monkeypatch, fast_posts, "is_final")
        body, key = {"Message": "hi", "ReplyTo": team.first}, {"Idempotency-Key": "k"}
        assert team.ask("POST", "/rooms/hall", team.bob, body, **key).json()["code"] == "internal_error"
        team.assert_served(other)
    team.assert_told("answering a request")


def test_error_in_answering_a_sockets_committed_post_refuses_only_that_post(team, monkeypatch):
    with team.listening(team.yan, "") as stream:
        plant(monkeypatch, posts, "is_final")
        stream.send('{"RoomName":"hall","Message":"hi","Key":"k"}')
        while "Error" not in (frame := json.loads(stream.recv(10))):
            pass
        assert (frame["Error"]["code"], frame["Key"]) == ("internal_error", "k")
        team.assert_served(stream)
