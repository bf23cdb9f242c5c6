"""Posts with an idempotency key: once only, however often they are sent."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import pytest

from raftchat._log import pack
from raftchat.chat import principals
from raftchat.chat.commands import KIND_POST
from raftchat.chat.messages.keys import meta_of
from raftchat.chat.messages.message import encode_post
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Refusal
from raftchat.ipc.outcome import Outcome, Posted
from tests.support.rest import problem
from tests.support.server.fake_raft import TIME_MS, record
from tests.support.server.worker import Worker, running
from tests.support.waiting import later, wait_for
from tests.unit.server.posting import keyed


@pytest.mark.parametrize("key", ["", "k" * 256, "two words", "tab\tbed"])
def test_an_idempotency_key_that_is_none_is_refused(shared: Worker, key: str) -> None:
    problem(keyed(shared, key), 400, "invalid_key", retryable=False)
    assert shared.texts("keyed") == []


def test_a_key_travels_with_its_post_and_a_post_without_one_has_none(tmp_path: Path) -> None:
    with running(tmp_path) as worker:
        assert keyed(worker, "one").status_code == 201
        assert worker.post("keyed", "m").status_code == 201
        first, second = worker.call(lambda: worker.raft.log.entries(2, 3))
        assert first.meta == meta_of(b"guest u\none", b"keyed", first.value) + b"\t"
        assert second.meta == b"\t", "only the principal of a guest"


def test_what_was_posted_before_under_a_key_is_answered_as_it_was(tmp_path: Path) -> None:
    with running(tmp_path) as worker:
        first = keyed(worker, "one")
        worker.raft.known = Accepted(0, first.json()["ID"], 0, TIME_MS)
        again = keyed(worker, "one")
        assert (again.status_code, again.content) == (201, first.content)
        assert [answer.headers.get("idempotent-replayed") for answer in (first, again)] == [None, "true"]
        assert worker.texts("keyed") == ["m"]
        worker.raft.known = None
        worker.raft.refuse = Refusal.KEY_REUSED
        problem(keyed(worker, "one", "other"), 409, "key_reused", retryable=False)


def posted_elsewhere(worker: Worker) -> int:
    """A keyed post that is committed, which this worker is not told of yet: its ID."""
    number, _ = worker.call(lambda: worker.raft.append(record("keyed", "m")))
    worker.raft.known = Accepted(0, number, 0, TIME_MS)
    return number


def test_what_was_posted_before_can_be_read_where_it_was_answered_again(worker: Worker) -> None:
    number = posted_elsewhere(worker)
    answer = later(lambda: keyed(worker, "one"))
    wait_for("it is proposed", lambda: worker.raft.proposals)
    worker.call(worker.raft.commit)
    response = answer.result(30)
    assert (response.status_code, response.json()["ID"]) == (201, number)
    assert int(response.headers["x-raft-index"]) >= number


@pytest.mark.parametrize("is_refused", [False, True])
def test_lagging_node_answers_a_retry_with_201_only_if_another_node_confirms_the_post(
    tmp_path_factory: pytest.TempPathFactory, is_refused: bool
) -> None:
    with running(tmp_path_factory.mktemp("behind")) as behind, running(tmp_path_factory.mktemp("current")) as current:
        ended_session = principals.encode(principals.Kind.SESSION, 999)
        post = pack(KIND_POST, b"keyed", encode_post("ada", "m"), ended_session if is_refused else b"")
        number, _ = behind.call(lambda: behind.raft.append(post))
        current.call(lambda: (current.raft.append(post), current.raft.commit()))
        wait_for("the post is applied", lambda: current.server._replica.applied_index == number)
        behind.raft.known = Accepted(0, number, 0, TIME_MS)
        behind.call(lambda: behind.raft.lead(2, behind=True))
        for sender, receiver in ((behind, current), (current, behind)):
            deliver = partial(receiver._loop.call_soon_threadsafe, receiver.server._signals.received)
            sender.server._link.send_signal = lambda payload, ordered, deliver=deliver: deliver(payload)
        response = keyed(behind, "one")
    if is_refused:
        problem(response, 503, "outcome_unknown", retryable=True)
    else:
        assert (response.status_code, response.json()["ID"]) == (201, number)


def test_a_batch_that_is_to_come_record_by_record_does(tmp_path: Path) -> None:
    with running(tmp_path) as worker:
        worker.raft.one_by_one = True
        outcomes: list[Outcome] = []

        def propose() -> None:
            for number in range(5):
                worker.server._link.propose(record("keyed", f"m{number}"), outcomes.append, b"%016d" % number)

        worker.call(propose)
        wait_for("all posted", lambda: len(outcomes) == 5)
        assert worker.raft.proposals == [5, 1, 1, 1, 1, 1]
        assert [outcome.id for outcome in outcomes if isinstance(outcome, Posted)] == [2, 3, 4, 5, 6]
        assert worker.call(lambda: worker.server._link.pending.size_bytes) == 0


def test_with_a_key_an_unknown_outcome_may_be_tried_again(tmp_path: Path) -> None:
    with running(tmp_path, config=Config(request_timeout_ms=200)) as worker:
        worker.raft.answer_proposals = False
        response = keyed(worker, "one")
        problem(response, 503, "outcome_unknown", retryable=True)
        assert response.headers["retry-after"] == "1"
