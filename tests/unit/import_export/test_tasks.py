"""Tasks in an export and an import."""

import json
from contextlib import closing

import pytest

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.tasks.commands import SetTask
from raftchat.chat.team.commands import set_closed
from tests.support.server.lived_in import ADMIN, Team
from tests.support.storage.exports import Outcome, exported


@pytest.mark.parametrize("is_in_room", [True, False])
def test_external_person_keeps_a_task_if_the_import_gives_them_its_room(tmp_path, is_in_room):
    with closing(Team(tmp_path)) as team:
        team.do(set_closed(ADMIN, closed=True))
        team.register("eve", Role.EXTERNAL)
        id, ada, eve = team.post("ada"), team.ids["ada"], team.ids["eve"]
        team.do(AddToRoom(eve, *ADMIN).command(b"a"))
        team.do(SetTask(id, ada, ada, "open", assignee=eve).command(b"a"))
        export = exported(tmp_path / "old")
    if not is_in_room:
        lines = [json.loads(line) for line in export.read_text().splitlines()]
        export.write_text(
            "".join(json.dumps(each | {"Members": []} if "Members" in each else each) + "\n" for each in lines)
        )
    (message,) = Outcome(tmp_path, ("jsonl", str(export))).messages
    assert message["Task"].get("Assignee") == ("eve" if is_in_room else None)
