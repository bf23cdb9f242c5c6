"""Which of two histories ends by itself, how their holdings are counted, and which signs of life forbid a takeover."""

from __future__ import annotations

import asyncio
import itertools
from contextlib import closing

import pytest
from msgspec.structs import replace

from raftchat import _log
from raftchat.chat.accounts import sign_on
from raftchat.chat.accounts.account_commands import Disable, bind_to_session, requester, revoke
from raftchat.chat.accounts.names import guards
from raftchat.chat.accounts.reset_links import NewLogin, use_link
from raftchat.chat.commands import KIND_NOOP, KIND_POST
from raftchat.chat.files import bucket
from raftchat.chat.messages.message import encode_post
from raftchat.datadir import identity, joined, removed
from raftchat.datadir.cluster_view import ClusterView, Standing
from raftchat.datadir.histories import Addresses, Fork, History, Holdings
from raftchat.datadir.segment_files import new_segment_id
from raftchat.net import probe_answer
from raftchat.node.takeover import fork_resolution
from raftchat.node.takeover.diverged_writes import Tally, last_shared
from raftchat.node.takeover.fork_resolution import Fate
from raftchat.node.takeover.liveness_probe import ways_to
from raftchat.node.takeover.verdict import NoView, Place, Sign, Verdict
from raftchat.peers import cluster_info
from raftchat.peers.member_fields import decode_members, encode_members
from raftchat.raft import Membership
from raftchat.server.jobs.domain.probes import OTHER_CLUSTER, SILENT, who_answers

NOW_MS, AGE_MS = 1_000_000, 60_000
URLS = [f"http://10.0.0.{node}:12379" for node in (1, 2, 3)]
BEFORE = Holdings(5, {"posts": 2}, last_time_ms=NOW_MS - AGE_MS - 1)
SINCE = replace(BEFORE, last_time_ms=NOW_MS - 1)
FORMER = History("c", 1, URLS[0], (1,), holds={9: BEFORE})
UNDATED = {1: Fork(5, 0, None)}
SURVIVOR = History("c", 3, URLS[2], (1, 9), {1: Fork(5, 1, AGE_MS)}, holds={1: Holdings(5, {"posts": 2})})


def fellow(history: History, *, has_leader: bool = False) -> ClusterView:
    return ClusterView("c", 1, 0, {}, "", False, standing=Standing(1, 7, has_leader=has_leader), history=history)


@pytest.mark.parametrize(
    ("own", "fellows", "survivor", "expected"),
    [
        (FORMER, [], SURVIVOR, Fate.ENDS),
        (replace(FORMER, served_ms=AGE_MS - 1), [fellow(FORMER, has_leader=True)], SURVIVOR, Fate.ENDS),
        (replace(FORMER, served_ms=AGE_MS + 1), [], SURVIVOR, Fate.NEVER_STOPPED),
        (FORMER, [fellow(replace(FORMER, served_ms=AGE_MS + 1))], SURVIVOR, Fate.NEVER_STOPPED),
        (FORMER, [fellow(replace(FORMER, goes_on={9: True}))], SURVIVOR, Fate.NEVER_STOPPED),
        (FORMER, [fellow(replace(FORMER, goes_on={9: False}))], SURVIVOR, Fate.GOES_ON),
        (replace(FORMER, holds={9: SINCE}), [], SURVIVOR, Fate.GOES_ON),
        (FORMER, [], replace(SURVIVOR, forks=UNDATED), Fate.GOES_ON),
        (replace(FORMER, served_ms=1, holds={9: Holdings(5)}), [], replace(SURVIVOR, forks=UNDATED), Fate.GOES_ON),
    ],
)
def test_former_history_ends_only_if_it_had_downtime_and_no_later_writes(own, fellows, survivor, expected) -> None:
    assert fork_resolution.of_former_member(own, fellows, survivor, NOW_MS) is expected


def test_survivors_history_ends_only_if_the_majority_never_stopped_and_continues() -> None:
    cases = itertools.product(({}, {9: False}, {9: True}), (0, 1), (1, 2), (False, True), ("running", "stopped"))
    ending = []
    for case in cases:
        goes_on, served_ms, posts, is_alone, presence = case
        holds = {9: Holdings(5, {"posts": posts})}
        former = replace(FORMER, goes_on=goes_on, served_ms=served_ms, holds=holds, presence=presence)
        ending += [case] * (fork_resolution.of_survivor(SURVIVOR, former, is_alone=is_alone) is Fate.ENDS)
    assert ending == [({9: True}, 1, 2, True, "running")]


def test_holdings_count_what_people_wrote_after_the_last_shared_entry(tmp_path) -> None:
    def post(user: str, term: int, count: int = 1) -> None:
        for _ in range(count):
            log.append(_log.pack(KIND_POST, b"ops", encode_post(user, '"User":"raft-chat"')), term, NOW_MS)

    def words(commit_index: int) -> str:
        return asyncio.run(tally.holdings(commit_index, "raft-chat")).in_words({2: "bob", 900: "namesake"}.get)

    with closing(_log.Log(str(tmp_path), new_segment_id=new_segment_id, segment_size_bytes=1 << 20)) as log:
        post("ada", 1, 3)
        log.append(_log.pack(KIND_NOOP, b"", b""), 2, NOW_MS)
        post("ada", 2, 389)
        post("raft-chat", 2)
        for account in (2, 900):
            log.append(_log.pack(*Disable(account, **requester(None)).command()), 2, NOW_MS)
        # The survivor had led term 1, and has kept two entries that no other node got.
        assert [last_shared(log, [fork]) for fork in (Fork(5, 1, 0), Fork(5, 2, 0), Fork(999, 2, 0))] == [3, 5, 396]
        tally = Tally(log, 3)
        assert words(100) == "389 posts and 2 disabled accounts (bob)"
        log.truncate_suffix(395)
        post("ada", 3)
        assert words(396) == words(396) == "390 posts and 1 disabled account (bob)"


def test_holdings_count_a_reset_by_link_and_a_sign_up_but_no_login_and_no_expiry(tmp_path) -> None:
    login = NewLogin("a" * 64, "", 1000)
    arrival = sign_on.Arrival("https://login.example.org", "1", "", "", "nonce", login, "::1")
    commands = [
        use_link("code", "hash", login, "::1"),
        sign_on.LogIn(arrival, sign_on.NewAccount("ann", guards("ann"))).command(),
        sign_on.LogIn(arrival).command(),
        revoke(2, [3]),
        bind_to_session(revoke(2, [4]), 2, 4),
    ]
    with closing(_log.Log(str(tmp_path), new_segment_id=new_segment_id, segment_size_bytes=1 << 20)) as log:
        for command in commands:
            log.append(_log.pack(*command), 1, NOW_MS)
        assert asyncio.run(Tally(log, 0).holdings(5, "")).counts == {"password": 1, "register": 1, "revoke": 1}


def test_holdings_count_what_an_administrator_did_with_the_bucket_but_not_the_leaders_work(tmp_path) -> None:
    claims = [bucket.Claim("", "team", 0, "claim", "", 0, 1000, is_first) for is_first in (True, False)]
    acts = [*claims, bucket.NoteMarked("claim"), bucket.BeginPeriod(3, "next", 0, "", 1000), bucket.MoveOut()]
    with closing(_log.Log(str(tmp_path), new_segment_id=new_segment_id, segment_size_bytes=1 << 20)) as log:
        for act in acts:
            log.append(_log.pack(*act.command()), 1, NOW_MS)
        assert asyncio.run(Tally(log, 0).holdings(5, "")).counts == {"other": 2}


def test_history_whose_count_is_incomplete_does_not_end_by_itself() -> None:
    partial = Holdings(5, is_partial=True)
    assert fork_resolution.of_former_member(replace(FORMER, holds={9: partial}), [], SURVIVOR, NOW_MS) is Fate.GOES_ON
    former = replace(FORMER, goes_on={9: True}, served_ms=1, holds={9: Holdings(5, {"posts": 3})})
    assert fork_resolution.of_survivor(replace(SURVIVOR, holds={1: partial}), former, is_alone=True) is Fate.GOES_ON


def test_ended_survivor_that_joined_by_token_is_advised_to_get_a_new_invite(tmp_path) -> None:
    ended = removed.Ended("http://a", was_survivor=True)
    assert "and start the node" in str(removed.left_behind(str(tmp_path), ended))
    (tmp_path / joined.FILE_NAME).touch()
    assert "member invite --replace" in str(removed.left_behind(str(tmp_path), ended))


def test_history_and_other_histories_round_trip_through_their_wire_format() -> None:
    view = fellow(replace(SURVIVOR, goes_on={1: True}))
    assert cluster_info.decode(cluster_info.encode(view)) == view
    fields = {"1": {"OtherHistories": [{"Node": 3}]}}
    assert decode_members(memoryview(encode_members(fields))) == fields
    assert b'"OtherHistories[]":"' in encode_members(fields)  # An older node closes the connection at a list.


@pytest.mark.parametrize(
    ("sign", "lost", "early", "late"),
    [
        (Sign(2, "https://a", True), (), "Node 2 serves at https://a", "not lost"),
        (Sign(0, "https://a", True), (2,), "with --lost 3.", "not lost"),
        (Sign(2, "http://a", False), (), "", "Node 2 runs at http://a"),
        (Sign(2, "https://a", True), (2,), "", ""),
        (Sign(0, "https://a", True), (2, 3), "", ""),
    ],
)
def test_answer_at_public_address_prevents_a_takeover(sign: Sign, lost: tuple[int, ...], early: str, late: str) -> None:
    own = identity.bootstrap(1, URLS)
    verdict = Verdict(own, Membership(own.members), Standing(1, 5), lost)
    verdict.note({Place(node, URLS[node - 1]): NoView.DARK for node in (2, 3)})
    verdict.note_signs([sign])
    for expected, found in ((early, verdict.early_refusal()), (late, verdict.refusal())):
        assert expected in found if expected else not found


def test_recover_probes_exactly_the_clusters_own_addresses() -> None:
    places = [Place(2, URLS[1]), Place(3, URLS[2]), Place(4, "http://127.0.0.1:42379")]
    known = Addresses("", ["https://proxy.test"], {URLS[1]: "http://127.0.0.1:8000"})
    plain = {("proxy.test", 443), ("10.0.0.2", 8000), ("10.0.0.3", 12380)}
    assert {(way.host, way.port) for way in ways_to(places, known, 12380)} == plain
    hosts = ("chat.test", "n2.chat.test", "n3.chat.test", "n4.chat.test", "10.0.0.2", "10.0.0.3")
    ways = ways_to(places, replace(known, domain="chat.test"), 12380)
    assert {(way.host, way.port) for way in ways} == plain | set(itertools.product(hosts, (80, 443)))


@pytest.mark.parametrize(
    ("text", "who"),
    [
        (b"raft-chat c 2\nepoch 9\n", 2),
        (b"raft-chat c 2\nepoch 0\n", 2),
        (b"raft-chat c 2\nepoch 7\n", OTHER_CLUSTER),
        (b"raft-chat c 2\n", OTHER_CLUSTER),
        (b"raft-chat d 2\nepoch 9\n", OTHER_CLUSTER),
        (b"raft-chat  0\nepoch 0\n", SILENT),
    ],
)
def test_probe_reports_another_history_as_another_cluster(text: bytes, who: int) -> None:
    assert who_answers(probe_answer.parse(text), "c", 9) == who
