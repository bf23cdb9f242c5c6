"""Messages that ask for confirmation in an export and an import."""

from contextlib import closing

from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.schedule.commands import Add, Content
from tests.support.server.lived_in import Team


def test_import_keeps_the_request_and_adds_no_confirmation(tmp_path):
    with closing(Team(tmp_path)) as team:
        asking = team.post("ada", Confirm=True)
        team.do(react(b"a", asking, team.ids["bob"], CONFIRMED))
        team.do(react(b"a", team.post("ada"), team.ids["bob"], CONFIRMED))
        team.do(Add(team.ids["ada"], 1 << 42, Content("Later", confirm=True)).command(b"a"))
        outcome, state = team.moved()
    assert [each.get("Confirm") for each in outcome.messages] == [True, None]
    assert outcome.messages[0]["Reactions"] == [{"Emoji": CONFIRMED, "Count": 1, "Users": ["bob"]}]
    (item,) = state.schedule.rows.of_account(state.accounts.named("ada").id)
    assert state.schedule.rows.content(item.id).confirm
