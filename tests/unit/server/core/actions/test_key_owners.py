"""Each account, hook and guest's name has its own idempotency keys."""

import pytest

from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from tests.support.server.hooks import Office
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.unit.server.core.all_drivers import LATER

KEY = {"Idempotency-Key": "deploy-7"}
QUOTED = {"Idempotency-Key": '"deploy-7"'}
SLOW = {"X-Forwarded-Prefix": "/chat"}
"""Keeps a post off the fast path."""


@pytest.fixture
def office(tmp_path):
    with running(tmp_path, config=FAST, level=6) as worker:
        office = Office(worker)
        worker.call(worker.raft.know_keys)
        yield office


def post(office, writer, text, **headers):
    """`writer`: a token, or a guest's name. Returns the ID, or the code of the refusal."""
    token, body = (writer, {}) if writer.startswith("rct_") else ("", {"User": writer})
    answer = office.ask("POST", "/rooms/ops", token, body | {"Message": text}, **headers).json()
    return answer.get("ID") or answer["code"]


def test_accounts_and_guests_do_not_share_keys_and_each_repeats_its_own_post(office):
    office.commit(raise_level(KNOWN))
    for writer in (office.zoe, office.yan, "guest", 'another "guest"'):
        for _ in range(2):  # The fast path in C takes only a known head in a joined room.
            post(office, writer, "first", **{"Idempotency-Key": "first"})
        ids = {post(office, writer, writer, **headers) for headers in (KEY, KEY, QUOTED, KEY | SLOW, QUOTED | SLOW)}
        assert [type(id) for id in ids] == [int]
        assert post(office, writer, "another", **QUOTED) == "key_reused"
    assert len(office.texts(room="ops")) == 8


def test_hooks_scheduled_messages_and_edits_of_two_accounts_do_not_share_keys(office):
    office.commit(raise_level(KNOWN))
    for token in (office.zoe, office.yan):
        url = office.hook(token=token)["URL"]
        assert [office.ask("POST", url, body={"text": "alert"}, **KEY).text for _ in range(2)] == ["ok"] * 2
        later = {"RoomName": "ops", "Message": "later", "At": LATER}
        assert office.ask("POST", "/me/scheduled", token, later, **KEY).status_code == 201
        path = f"/rooms/ops/messages/{post(office, token, 'typo')}"
        assert office.ask("PATCH", path, token, {"Message": "edited"}, **{"Idempotency-Key": "e"}).status_code == 200
    assert office.texts(room="ops") == ["alert", "edited"] * 2


def test_a_retry_that_crosses_the_upgrade_posts_once_and_blocks_no_other_account(office):
    first = post(office, office.zoe, "before", **KEY)
    office.commit(raise_level(KNOWN))
    assert [post(office, office.zoe, "before", **headers) for headers in (KEY, KEY, KEY | SLOW)] == [first] * 3
    assert post(office, office.yan, "before", **KEY) > first
