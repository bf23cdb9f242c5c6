"""How the notices of a takeover and of a time correction are stored, below and at the level of paragraphs."""

from raftchat._log import Entry
from raftchat.chat.apply import apply_command
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.cluster.time_corrections import SetTimeBack
from raftchat.chat.migrations import rules
from raftchat.chat.state import ChatState
from raftchat.server.jobs.health import notices, templates

TAKE_OVER, SET_BACK = TakeOver(2, 7, 9, 1, 0).command(), SetTimeBack(True).command()
AS_RELEASED = """\
**Recovered:** The chat goes on with node 2 alone, because `raft-chat recover` was run there. It has everything up to \
1970-01-01 00:00:00 UTC.
What the other nodes accepted after that may be lost. If you have since deleted a message, changed a password, or \
ended somebody's access, do that again.
Add two servers with `raft-chat member invite`, and take the lost ones out of your DNS records or your proxy.

**Time corrected:** A wrong clock had dated the chat ahead, up to 1970-01-02 00:00 UTC. New messages have the right \
date again, and earlier ones keep theirs.
Logins, API tokens, invites and external people's access that had expired by that date stay ended. Create them again \
where they are needed."""


def notice_after(*commands):
    state = ChatState()
    for index, command in enumerate(commands, 1):
        time_ms = 1000 if command == SET_BACK else 86_400_000
        apply_command(state, Entry(index, 1, time_ms, command.kind, command.key, b"", command.value))
    return state.health.notice.text


def test_notices_of_level_6_keep_the_wording_that_is_in_the_states_hash():
    assert notice_after(raise_level(6), TAKE_OVER, SET_BACK) == AS_RELEASED


def test_notices_are_stored_as_codes_and_values():
    text = notice_after(raise_level(rules.NOTICES_AS_PARAGRAPHS.since_level), TAKE_OVER, SET_BACK)
    assert text == [
        ("recovered", {"node": "2", "time": "1970-01-01 00:00:00 UTC"}),
        ("time_corrected", {"time": "1970-01-02 00:00 UTC"}),
    ]
    assert templates.written(text, notices.IN_ENGLISH) == AS_RELEASED


def test_time_correction_keeps_an_undelivered_notice_from_before_the_upgrade():
    text = notice_after(raise_level(6), TAKE_OVER, raise_level(rules.NOTICES_AS_PARAGRAPHS.since_level), SET_BACK)
    assert templates.written(text, notices.IN_ENGLISH) == AS_RELEASED
