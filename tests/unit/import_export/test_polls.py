"""Polls and their votes in an export and an import."""

from contextlib import closing

import pytest

from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.polls import OPTION_EMOJI, new_poll
from tests.support.server.lived_in import Team

ONE, TWO = OPTION_EMOJI[:2]
LUNCH = new_poll("Lunch?", ["Pizza", "Soup"], multiple=False).to_member()


def moved(folder, poll):
    """Export and import a poll in which bob has voted for both options, as two overlapping exports can have it."""
    with closing(Team(folder)) as team:
        id = team.post("ada", Poll=poll)
        for name, emoji in (("ada", ONE), ("bob", ONE), ("bob", TWO)):
            team.do(react(b"a", id, team.ids[name], emoji))
        return team.moved()[0]


@pytest.mark.parametrize(("multiple", "pizza"), [(True, ["ada", "bob"]), (False, ["ada"])])
def test_import_keeps_a_poll_with_as_many_votes_as_it_allows(tmp_path, multiple, pizza):
    (message,) = moved(tmp_path, poll := LUNCH | {"Multiple": multiple}).messages
    assert (message["Poll"], [each["Users"] for each in message["Reactions"]]) == (poll, [pizza, ["bob"]])


def test_import_keeps_a_closed_poll_with_its_votes(tmp_path):
    (message,) = moved(tmp_path, poll := LUNCH | {"Closed": True}).messages
    assert (message["Poll"], len(message["Reactions"])) == (poll, 2)


@pytest.mark.parametrize("options", [[], [1, 2], LUNCH["Options"][::-1]])
def test_malformed_poll_is_reported_and_imported_as_text(tmp_path, options):
    outcome = moved(tmp_path, LUNCH | {"Options": options})
    assert "Poll" not in outcome.messages[0]
    assert "malformed poll" in outcome.report
