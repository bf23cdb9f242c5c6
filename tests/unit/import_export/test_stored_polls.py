"""The polls that releases have stored and exported keep their bytes, and still import when `Poll` gets a field."""

from contextlib import closing

import orjson
import pytest

from raftchat.chat.conversation import polls
from raftchat.chat.messages.message import encode_post
from tests.support.server.lived_in import Team

RELEASED = (
    '{"Question":"Lunch?","Options":[{"Emoji":"1️⃣","Text":"Pizza"},{"Emoji":"2️⃣","Text":"Soup"}],"Multiple":false}'
).encode()
"""As 0.5.0 writes it. It is not made by `new_poll`, so that it does not change with that."""


class LaterPoll(polls.Poll):
    anonymous: bool = False


def imported(folder, poll):
    with closing(Team(folder)) as team:
        team.post("ada", Poll=poll)
        outcome = team.moved()[0]
    assert "malformed" not in outcome.report
    return outcome.messages[0]["Poll"]


def test_a_new_poll_is_stored_with_the_releases_bytes():
    poll = polls.new_poll("Lunch?", ["Pizza", "Soup"], multiple=False)
    assert encode_post("ada", "", {"Poll": poll.to_member()}) == b'"Poll":%b,"User":"ada","Message":""' % RELEASED


@pytest.mark.parametrize("shape", [polls.Poll, LaterPoll])
def test_a_releases_poll_imports_unchanged_also_if_it_lacks_a_later_field(tmp_path, monkeypatch, shape):
    monkeypatch.setattr(polls, "Poll", shape)
    assert orjson.dumps(imported(tmp_path, orjson.loads(RELEASED))) == RELEASED


def test_import_keeps_a_later_field_of_a_poll(tmp_path, monkeypatch):
    monkeypatch.setattr(polls, "Poll", LaterPoll)
    poll = orjson.loads(RELEASED) | {"Anonymous": True}
    assert imported(tmp_path, poll) == poll
