"""Messages that ask for confirmation in an export and an import."""

import json
from contextlib import closing

from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.schedule.commands import Add, Content
from tests.support.server.lived_in import Team
from tests.support.storage.exports import Outcome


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


def test_same_emoji_in_an_overlapping_export_that_asked_for_nothing_is_no_confirmation(tmp_path):
    people = [{"Export": 1}, *({"Account": name, "Role": "member"} for name in ("ada", "bob", "cyd"))]
    post = {"RoomName": "a", "PostedAt": "2020-01-01T00:00:00Z", "User": "ada", "Message": "Lock the door"}
    sources = []
    for reader, confirm in (("bob", True), ("cyd", False)):
        message = post | {"Confirm": confirm, "Reactions": [{"Emoji": CONFIRMED, "Users": [reader]}]}
        path = tmp_path / f"{reader}.jsonl"
        path.write_text("".join(f"{json.dumps(each)}\n" for each in (*people, message)))
        sources.append(("jsonl", str(path)))
    for number, order in enumerate((sources, sources[::-1])):
        (message,) = Outcome(tmp_path / str(number), *order).messages
        assert (message.get("Confirm"), message["Reactions"][0]["Users"]) == (True, ["bob"])
