"""The leader's work on the bucket, step by step, with a Raft process that answers from a set of objects."""

import asyncio
import os
from collections import Counter
from copy import copy, deepcopy
from dataclasses import replace
from hashlib import sha256
from types import SimpleNamespace

import msgspec
import pytest

from raftchat.chat.commands import Command
from raftchat.chat.files.bucket import PERIODS_PER_KEEP, MoveOut, NoteLost
from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Inquiry, Marker
from raftchat.chat.files.objects import BucketObject
from raftchat.config import Config
from raftchat.datadir import trusted_copy
from raftchat.ipc.file_requests import Holding
from raftchat.ipc.outcome import Failure
from raftchat.server.core.files.bucket import claim_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.jobs.bucket import copying, job, sweeping
from raftchat.server.jobs.bucket.copying import Copying
from raftchat.server.jobs.bucket.job import BucketWork
from raftchat.server.jobs.bucket.ownership import Ownership
from raftchat.server.jobs.bucket.sweeping import Sweeping
from tests.support.chat.bucket_story import KEEP_MS, PERIOD_MS, SIZE_BYTES, BucketStory

DIGESTS = sorted(sha256(b"%d" % number).hexdigest() for number in range(60))
A, B, C = DIGESTS[:3]
PAGE = 3


def report(node, **bucket):
    return {"ID": node, "Bucket": {"URL": "", "KeepMs": KEEP_MS} | bucket}


class Leader(BucketStory):
    """It stands for the worker's `Services` and their link."""

    leads = is_ready = True
    random_bytes = staticmethod(os.urandom)

    def __init__(self):
        super().__init__()
        self.config, self.link = Config(files_keep_ms=KEEP_MS), self
        self.replica = SimpleNamespace(state=self.state, replayed=True, epoch=0)
        self.members = [report(1)]
        self.marker, self.listed, self.inquiry = ABSENT, {}, None
        self.lacking, self.damaged, self.refused = set(), set(), set()
        """The files that this node cannot send, whose objects are damaged, and about which the store fails."""
        self.tag_of_read = None
        self.asked = Counter()
        self.ownership = Ownership(self)
        self.copying, self.sweeping = Copying(self, self.ownership), Sweeping(self, self.ownership)

    def time_ms(self):
        return self.now_ms

    def clock_s(self):
        return self.now_ms / 1000

    async def wait_current(self, *_):
        pass

    require_level = wait_current

    def pack(self, kind, key, value, principal):
        return Command(kind, key, value)

    def propose_alone(self, command, resolve):
        resolve(self.commit(command))

    async def status(self, timeout_ms, view=False):
        # Only the cluster's view has what the other members report.
        return {"Members": self.members if view else [{}], "Clock": {"NowMs": self.now_ms}}

    async def files(self, request):
        self.asked[request["Act"]] += 1
        if (request.get("Hash") or request.get("Object", [""])[0]) in self.refused:
            return Holding.FAILED, b"the store refuses access"
        return Holding.STORED, msgspec.json.encode(self._answer(request))

    def _answer(self, request):
        match request:
            case {"Act": "marker"}:
                return self.marker
            case {"Act": "inquiry"}:
                return self.inquiry
            case {"Act": "mark", "Marker": marker}:
                self.asked["owner.json"] += request["IsClaim"]
                self.marker = msgspec.convert(marker, Marker)
            case {"Act": "put", "Hash": digest, "Generation": generation} if digest not in self.lacking:
                self.damaged.discard(digest)
                return self._read(self.add(digest, generation))
            case {"Act": "verify", "Object": (digest, generation, *_)} if digest not in self.damaged:
                return self._read(self.listed.get(f"{digest}.{generation}"))
            case {"Act": "list", "After": after}:
                names = sorted(name for name in self.listed if name > after)
                return [self.listed[name] for name in names[:PAGE]], names[PAGE - 1] if len(names) > PAGE else ""
            case {"Act": "delete", "Object": (digest, generation, *_)}:
                self.listed.pop(f"{digest}.{generation}", None)
        return None

    def _read(self, stored):
        return stored and stored._replace(tag=self.tag_of_read or stored.tag)

    def add(self, digest, generation, tag=0):
        self.listed[f"{digest}.{generation}"] = stored = BucketObject(digest, generation, SIZE_BYTES, tag)
        return stored

    async def copy(self, seconds=1):
        for _ in range(seconds):
            self.now_ms += 1000
            while await self.copying.step():
                pass

    async def sweep(self, periods=1):
        for _ in range(periods):
            self.now_ms += PERIOD_MS
            await self.sweeping.step()

    async def wait(self, heartbeats):
        for _ in range(heartbeats):
            self.now_ms += self.config.bucket_heartbeat_ms
            await self.ownership.confirm()
            await self.sweeping.step()

    def recorded(self):
        return [each.digest for each in self.state.files.objects.each()]

    def in_bucket(self):
        return sorted(each.digest for each in self.listed.values())


@pytest.fixture
def leader(monkeypatch):
    """It has claimed the bucket, long ago. Its batches and its queue are small."""
    for module, limits in ((copying, {"_BATCH": 2, "_QUEUE_MAX": 8, "_SLICE": 10}), (sweeping, {"_SLICE": 2})):
        for name, limit in limits.items():
            monkeypatch.setattr(module, name, limit)
    leader = Leader()
    assert asyncio.run(leader.ownership.confirm())
    leader.add("f" * 64, 1)  # It keeps the periods going.
    asyncio.run(leader.sweep(PERIODS_PER_KEEP + 1))
    assert not leader.listed
    leader.asked.clear()
    return leader


def test_idle_team_writes_nothing_and_still_looks_for_losses(leader):
    posted(leader, A)
    asyncio.run(leader.wait(62))
    last_index = leader.log.last_index
    leader.asked.clear()
    asyncio.run(leader.wait(180))
    assert (leader.asked, leader.log.last_index) == ({"marker": 180, "inquiry": 180, "list": 3}, last_index)
    leader.listed.clear()
    asyncio.run(leader.wait(60))
    assert leader.recorded() == []


def test_team_that_has_moved_out_writes_nothing_until_a_file_is_deleted(leader):
    (message,) = posted(leader, A)
    asyncio.run(leader.sweep(2))
    leader.commit(MoveOut())
    leader.asked.clear()
    asyncio.run(leader.sweep(3))
    assert leader.asked["mark"] == 0
    leader.delete(message)
    asyncio.run(leader.sweep(PERIODS_PER_KEEP + 2))
    assert leader.in_bucket() == []


def test_file_that_no_node_has_causes_no_renewal(leader):
    asyncio.run(leader.wait(1))
    leader.lacking = {A}
    leader.asked.clear()
    posted(leader, A)
    asyncio.run(leader.copy(200))
    assert (leader.asked["put"] > 5, leader.asked["mark"]) == (True, 0)


@pytest.mark.parametrize("reason", ["inquiry", "new URL", "new leader", "clock set back"])
def test_idle_owner_renews_its_marker_once_for_a_reason_and_records_that(leader, reason):
    asyncio.run(leader.wait(1))
    leader.asked.clear()
    if reason == "inquiry":
        leader.inquiry = Inquiry(leader.marker.renewal, leader.now_ms)
    elif reason == "new URL":
        leader.members = [report(1, URL="https://new.example.org/chat")]
    elif reason == "clock set back":
        leader.time_ms = lambda: leader.now_ms - KEEP_MS
    else:
        leader.ownership = Ownership(leader)
    asyncio.run(leader.wait(5))
    assert (leader.asked["mark"], leader.asked["owner.json"]) == (1, 0)
    assert leader.state.bucket.use.renewed_ms == leader.marker.time_ms


def test_claim_is_written_to_owner_json_also_in_the_same_epoch(leader):
    leader.commit(claim_of(leader, leader.marker))
    assert asyncio.run(leader.ownership.confirm())
    assert leader.asked["owner.json"] == 1


def test_deletion_ends_an_idle_teams_long_period_at_once(leader):
    (message,) = posted(leader, A)
    asyncio.run(leader.sweep(3))
    period = leader.state.bucket.period
    leader.delete(message)
    asyncio.run(leader.wait(1))
    assert leader.state.bucket.period == period + 1


def test_idle_team_records_a_members_longer_keep(leader):
    asyncio.run(leader.sweep(3))
    leader.members = [report(1, KeepMs=2 * KEEP_MS)]
    asyncio.run(leader.sweep(3))
    assert leader.state.bucket.use.keep_ms == 2 * KEEP_MS


def test_leader_that_is_displaced_during_an_upload_does_not_record_it(leader, monkeypatch):
    def add(*arguments):
        leader.marker, leader.now_ms = Marker(leader.marker.team, "other", 99, 0, epoch=1), leader.now_ms + 60_000
        return Leader.add(leader, *arguments)

    monkeypatch.setattr(leader, "add", add)
    posted(leader, A)
    assert (leader.in_bucket(), leader.recorded()) == ([A], [])


def test_copy_of_the_bucket_from_before_any_file_has_an_earlier_marker(leader):
    asyncio.run(leader.wait(2))
    before = leader.marker
    posted(leader, A)
    between = leader.marker
    posted(leader, B)
    asyncio.run(leader.wait(1))
    assert before.time_ms < between.time_ms < leader.state.bucket.use.renewed_ms


def test_leader_beside_older_nodes_renews_owner_json_at_each_heartbeat(leader, monkeypatch):
    monkeypatch.setattr("raftchat.server.jobs.bucket.ownership.RENEWALS_LEVEL", leader.state.level + 1)
    leader.state.bucket.use.renewed_ms, last_index = 0, leader.log.last_index
    asyncio.run(leader.wait(5))
    assert (leader.asked["owner.json"], leader.log.last_index) == (5, last_index)


def test_of_two_idle_clones_the_first_that_stores_a_file_displaces_the_other(leader):
    asyncio.run(leader.sweep(3))
    shared = leader.marker
    clone = copy(leader.state.bucket)
    clone.use = deepcopy(clone.use)
    posted(leader, A)
    asyncio.run(leader.wait(1))
    assert (clone.owns(0, shared), clone.owns(0, leader.marker)) == (True, False)


def test_after_a_claim_the_records_are_in_doubt_until_a_sweep_has_checked_them_all(leader):
    posted(leader, A, B)
    leader.listed, leader.marker, leader.refused = {}, ABSENT, {B}
    leader.commit(claim_of(leader, ABSENT).command())
    with pytest.raises(Problem):
        asyncio.run(leader.sweeping.step())
    assert (leader.recorded(), leader.state.bucket.use.is_in_doubt) == ([B], True)
    leader.refused = set()
    asyncio.run(leader.sweeping.step())
    assert (leader.recorded(), leader.state.bucket.use.is_in_doubt) == ([], False)


def test_a_new_url_of_the_bucket_is_recorded_at_once(leader):
    leader.config = replace(leader.config, files_bucket="https://new.example.org/chat/team")
    asyncio.run(leader.sweeping.step())
    assert leader.state.bucket.use.url == leader.config.files_bucket


@pytest.mark.parametrize("other", [{}, {"Bucket": {"URL": "https://b.example.org/chat/taem"}}])
def test_files_first_move_in_once_all_members_that_answer_name_the_same_prefix(other):
    leader = Leader()
    leader.config = replace(leader.config, files_bucket="https://a.example.org/chat/team")
    leader.members = [{"ID": 1, "Version": "1", **other}, {}]
    assert not asyncio.run(leader.ownership.confirm())
    assert (bool(leader.state.bucket), leader.marker) == (False, ABSENT)
    leader.members[0]["Bucket"] = {"URL": "https://b.example.org/chat/team"}
    leader.now_ms += 60_000
    assert asyncio.run(leader.ownership.confirm())


def posted(leader, *digests):
    """Returns the messages, whose files the leader has copied."""
    messages = [leader.post(digest) for digest in digests]
    asyncio.run(leader.copy())
    return messages


@pytest.mark.parametrize("marker", [ABSENT_BESIDE_FILES, Marker("other", "claim", 1, 0)])
def test_a_prefix_that_is_in_use_is_not_claimed_and_is_told_of_once(marker, caplog):
    leader = Leader()
    leader.marker = marker
    for _ in range(3):
        leader.now_ms += leader.config.bucket_heartbeat_ms
        assert not asyncio.run(leader.ownership.confirm())
    assert (bool(leader.state.bucket), leader.marker) == (False, marker)
    assert caplog.text.count("belongs to another cluster") == 1


@pytest.mark.parametrize("who", ["follower", "copy", "displaced"])
def test_only_the_owners_leader_changes_the_bucket(leader, who):
    leader.add(A, 1)
    leader.post(B)
    leader.leads, leader.replica.epoch = who != "follower", int(who == "copy")
    if who == "displaced":
        leader.marker = Marker(leader.marker.team, "copy", 99, 0)
    last_index = leader.log.last_index
    asyncio.run(leader.sweep(2))
    asyncio.run(leader.copy())
    assert leader.asked.keys() <= {"marker"}
    assert leader.log.last_index == last_index


def test_a_sweep_stops_deleting_when_a_copy_claims_the_bucket_in_the_middle_of_a_page(leader, monkeypatch):
    def answer(request, usual=leader._answer):
        if request["Act"] == "delete":
            leader.marker = Marker(leader.marker.team, "copy", 99, 0)
            leader.now_ms += leader.config.bucket_heartbeat_ms
        return usual(request)

    for digest in (A, B, C):
        leader.add(digest, 1)
    monkeypatch.setattr(leader, "_answer", answer)
    asyncio.run(leader.sweep())
    assert leader.in_bucket() == [B, C]


def test_a_displaced_leader_does_not_read_the_marker_at_every_step_and_goes_on_once_it_has_a_claim(leader):
    leader.post(A)
    leader.marker = Marker(leader.marker.team, "copy", 99, 0)
    leader.now_ms += PERIOD_MS
    for _ in range(60):
        asyncio.run(leader.copy())
        asyncio.run(leader.sweeping.step())
    assert leader.asked["marker"] <= 11
    leader.claim(team=leader.marker.team, claim="back", found="copy", found_period=99)
    asyncio.run(leader.copy())
    assert (leader.marker.claim, leader.recorded()) == ("back", [A])


def test_a_move_in_copies_each_of_more_files_than_the_queue_holds_once(leader):
    posted(leader, *DIGESTS)
    assert leader.recorded() == leader.in_bucket() == DIGESTS
    asyncio.run(leader.copy(10))
    assert leader.asked["put"] == len(DIGESTS)


@pytest.mark.parametrize("good", range(0, 20, 3))
def test_files_that_cannot_be_sent_hold_up_no_other(leader, good):
    leader.lacking = {*DIGESTS[:20]} - {DIGESTS[good]}
    posted(leader, *DIGESTS[:20])
    asyncio.run(leader.copy(30))
    assert leader.recorded() == [DIGESTS[good]]
    leader.lacking.clear()
    asyncio.run(leader.copy(10))
    assert leader.recorded() == DIGESTS[:20]


def test_a_failed_put_is_repeated_after_a_pause_and_its_batch_is_recorded(leader):
    leader.refused = {A}
    posted(leader, A, B)
    assert (leader.recorded(), leader.asked["put"]) == ([B], 2)
    with pytest.raises(Problem, match="refuses access"):
        asyncio.run(leader.copy(10))
    leader.refused.clear()
    asyncio.run(leader.copy(10))
    assert (leader.recorded(), leader.asked["put"]) == ([A, B], 4)


def test_nothing_is_copied_after_a_move_out_and_deleted_files_still_go(leader):
    message, _ = posted(leader, A, B)
    leader.commit(MoveOut())
    leader.delete(message)
    posted(leader, C)
    asyncio.run(leader.sweep(PERIODS_PER_KEEP + 1))
    assert leader.in_bucket() == [B]


@pytest.mark.parametrize("into_period_ms", [0, PERIOD_MS // 2, PERIOD_MS - 5000])
def test_a_deleted_file_goes_after_keep_and_before_an_eighth_more(leader, into_period_ms):
    (message,) = posted(leader, A)
    leader.now_ms += into_period_ms
    leader.delete(message)
    deleted_ms = leader.now_ms
    while leader.listed and leader.now_ms <= deleted_ms + 2 * KEEP_MS:
        leader.now_ms += PERIOD_MS // 7
        asyncio.run(leader.sweeping.step())
    assert KEEP_MS <= leader.now_ms - deleted_ms <= KEEP_MS * 9 // 8 + PERIOD_MS // 7


def test_the_longest_keep_counts_also_while_its_member_is_down(leader):
    leader.delete(*posted(leader, A))
    leader.members.append(report(2, KeepMs=2 * KEEP_MS))
    asyncio.run(leader.sweep(2))
    leader.members[1] = {}
    asyncio.run(leader.sweep(2 * PERIODS_PER_KEEP - 1))
    assert leader.in_bucket() == [A]
    asyncio.run(leader.sweep(1))
    assert leader.in_bucket() == []


def test_a_sweep_across_pages_finds_what_is_surplus_lost_and_overwritten(leader):
    posted(leader, *DIGESTS[:12])
    period = leader.state.bucket.period
    for digest in DIGESTS[:14]:
        leader.add(digest, 1)  # So the objects of some files are on two pages.
    missing, overwritten, moved = (DIGESTS[0], DIGESTS[11]), DIGESTS[4], DIGESTS[7]
    for digest in missing:
        del leader.listed[f"{digest}.{period}"]
    leader.damaged.add(leader.add(overwritten, period, tag=1).digest)
    leader.add(moved, period, tag=1)
    asyncio.run(leader.sweep())
    lost = {*missing, overwritten}
    assert leader.recorded() == [digest for digest in DIGESTS[:12] if digest not in lost]
    assert {each.digest for each in leader.listed.values() if each.generation == 1} == lost
    asyncio.run(leader.copy())
    asyncio.run(leader.sweep(PERIODS_PER_KEEP + 1))
    assert leader.recorded() == leader.in_bucket() == DIGESTS[:12]
    assert leader.asked["verify"] == 4


@pytest.mark.parametrize("sign", ["a node reports one loss", "the marker is older", "the store was down"])
def test_any_sign_of_a_rollback_starts_one_sweep_that_finds_all_losses(leader, sign):
    marker, leader.now_ms = leader.marker, leader.now_ms + 60_000
    posted(leader, A, B, C)
    leader.listed, leader.now_ms = {}, leader.now_ms + 60_000
    if sign == "a node reports one loss":
        leader.commit(NoteLost([(A, leader.state.bucket.period)]))
    elif sign == "the marker is older":
        leader.marker = marker
    else:
        leader.refused = {""}  # Requests for the marker name no file.
        with pytest.raises(Problem):
            asyncio.run(leader.ownership.confirm())
        leader.refused = set()
    for _ in range(3):
        asyncio.run(leader.ownership.confirm())
        asyncio.run(leader.sweeping.step())
        leader.now_ms += 60_000
    assert (leader.recorded(), leader.asked["list"], leader.state.bucket.use.is_in_doubt) == ([], 1, False)


def test_a_leader_on_an_old_copy_of_the_bucket_changes_nothing(leader):
    old, leader.now_ms = leader.marker, leader.now_ms + 60_000
    posted(leader, A)
    leader.members.append(report(2, **msgspec.to_builtins(leader.marker)))
    leader.marker, leader.listed = old, {}
    leader.post(B)
    leader.asked.clear()
    asyncio.run(leader.sweep(2))
    asyncio.run(leader.copy(10))
    assert (leader.asked.keys(), leader.recorded()) == ({"marker"}, [A])


def test_the_bucket_is_not_swept_again_within_a_period(leader):
    for _ in range(5):
        asyncio.run(leader.sweeping.step())
    assert not leader.asked


def test_a_store_whose_list_and_answers_differ_in_their_etags_is_not_read_whole_in_each_period(leader):
    leader.tag_of_read = 7
    posted(leader, A, B)
    asyncio.run(leader.sweep(3))
    assert (leader.recorded(), leader.asked["verify"]) == ([A, B], 2)


@pytest.mark.parametrize("failing", ["delete", "verify"])
def test_an_object_about_which_the_store_fails_keeps_no_later_one_beyond_its_deadline(leader, failing):
    if failing == "verify":
        posted(leader, A)
        leader.add(A, leader.state.bucket.period, tag=1)
    for digest in DIGESTS[failing == "verify" : 8]:
        leader.add(digest, 1)
    leader.refused, leader.ownership.active_period = {A}, leader.state.bucket.period
    with pytest.raises(Problem):
        asyncio.run(leader.sweep())
    assert leader.in_bucket() == [A]
    leader.asked.clear()
    with pytest.raises(Problem):
        asyncio.run(leader.sweeping.step())
    assert leader.asked == {failing: 1}
    leader.refused.clear()
    asyncio.run(leader.sweeping.step())
    assert list(leader.listed.values()) == [*leader.state.files.objects.each()]


def test_a_sweep_that_meets_many_failures_ends_and_begins_again(leader, monkeypatch):
    monkeypatch.setattr(sweeping, "_POSTPONED_MAX", 2)
    leader.refused = {leader.add(digest, 1).digest for digest in DIGESTS[:9]}
    with pytest.raises(Problem):
        asyncio.run(leader.sweep())
    assert leader.asked["delete"] == 4
    leader.refused.clear()
    asyncio.run(leader.sweeping.step())
    assert leader.in_bucket() == []


def test_an_error_of_a_step_reaches_the_worker_without_an_exception_group(leader, monkeypatch):
    monkeypatch.setattr(BucketWork, "_give_up_if_copied", Leader.wait_current)

    async def step(_):
        raise LookupError

    leader.is_ready = False
    monkeypatch.setattr(Copying, "step", step)
    with pytest.raises(LookupError):
        asyncio.run(BucketWork(leader).run())


def test_a_trusted_copy_keeps_its_note_until_it_has_given_up_the_bucket(leader, monkeypatch, tmp_path):
    def propose_after_an_election(command, resolve):
        noted.append(trusted_copy.exists(str(tmp_path)))
        resolve(leader.commit(command) if len(noted) > 1 else Failure.NO_LEADER)

    noted, leader.propose_alone, leader.replica.wait_replayed = [], propose_after_an_election, leader.wait_current
    monkeypatch.setattr(job, "_POLL_S", 0)
    monkeypatch.setattr(job.WorkerFiles, "of", lambda _: SimpleNamespace(data_dir=str(tmp_path)))
    assert leader.state.bucket.is_claimed_in(0)
    trusted_copy.store(str(tmp_path))
    asyncio.run(BucketWork(leader)._give_up_if_copied())
    assert (noted, trusted_copy.exists(str(tmp_path))) == ([True, True], False)
    assert not leader.state.bucket.is_claimed_in(0)
