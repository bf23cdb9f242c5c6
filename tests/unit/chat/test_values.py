"""The encoder and the parser that follow from a command's declaration."""

import orjson
import pytest

from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.commands import Command
from raftchat.chat.files.commands import SetPicture
from raftchat.chat.rooms.my_rooms import Mark, parse_marks, set_marks
from raftchat.chat.rooms.topics import KIND_TOPIC, SetTopic
from raftchat.chat.team.commands import AcceptInvite, TeamAct, accept


def test_a_bound_command_is_parsed_with_its_session():
    command = bind_to_session(SetTopic("Lunch").command(b"hall"), 1, 2)
    assert command == (KIND_TOPIC, b"hall", b'{"Topic":"Lunch","Session":[1,2]}')
    assert SetTopic.parse(command) == SetTopic("Lunch", session=(1, 2))


@pytest.mark.parametrize(
    ("shape", "key", "value"),
    [
        (SetTopic, b"", b'{"Topic":""}'),
        (SetTopic, b"\xff", b'{"Topic":""}'),
        (SetTopic, b"hall", b'{"Topic":"","Session":null}'),
        (SetTopic, b"hall", b'{"Topic":"","Other":1}'),
        (SetPicture, b"hall", b'{"Of":1}'),
        (SetPicture, b"", b'{"Of":1,"Size":1}'),
        (SetPicture, b"", b'{"Of":%d}' % (1 << 64)),
    ],
)
def test_a_malformed_key_or_value_is_refused(shape, key, value):
    with pytest.raises(ValueError):  # noqa: PT011
        shape.parse(Command(shape.kind, key, value))


def test_a_number_that_older_nodes_cannot_read_is_never_written():
    with pytest.raises(TypeError, match="64-bit"):
        set_marks([Mark(1, 2, "hall", read_id=1 << 64)])


def test_a_mark_stores_only_what_it_changes():
    mark = Mark(1, 2, "hall", joined=False, read_id=0)
    value = set_marks([mark]).value
    assert value == b'[{"Account":1,"Session":2,"Room":"hall","Joined":false,"ReadID":0}]'
    assert parse_marks(b"", value) == [mark]


def test_a_registration_inside_a_team_command_needs_its_act():
    command = accept("code", "ann", "hash", "::1")
    assert isinstance(TeamAct.parse(command), AcceptInvite)
    value = orjson.loads(command.value)
    del value["Register"]["Act"]
    with pytest.raises(ValueError, match="field Act"):
        TeamAct.parse(command._replace(value=orjson.dumps(value)))
