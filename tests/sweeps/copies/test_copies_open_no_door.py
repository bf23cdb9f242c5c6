"""After export and import, or backup and restore, nobody sees or does more, and the report names each loss.

Random teams have external people, bots, private and direct rooms, deleted accounts and rooms, and a trash. A worker
tells what each account and a guest get from the original and from the copy.
"""

import json
import re
from contextlib import closing
from functools import cache

import pytest

from raftchat.backup.backup import backup
from raftchat.import_export.importing import REPORT
from tests.support.fresh import fresh_seeds
from tests.support.sample import sample
from tests.support.server.lived_in import RandomTeam, as_of_0_4_0
from tests.support.storage.data_dir import restored
from tests.support.storage.exports import exported, imported
from tests.sweeps.copies.rights import rights_in

SEEDS = [*sample(range(4), 1, "copies"), *fresh_seeds(40)]
"""A failed test has its seed in its name. Put it here to repeat it."""
REPORTED_AS = {
    "can restore": "room in the trash",
    "sees a hook of": "hook",
    "will post to": "scheduled message",
    "has a failed message for": "scheduled message",
    "is told of a failure in": "scheduled message",
}
"""All that an import may change, and the lines of its report that must name the room."""
NEW_FAILURE = ("has a failed message for", "is told of a failure in")


class Original:
    def __init__(self, folder, seed):
        with closing(RandomTeam(folder, seed)) as team:
            self.export, self.backup, self._team = exported(folder / "old"), folder / "backup", team
        backup(str(folder / "old"), str(self.backup))
        self.rights = self.rights_in(folder / "old")

    def rights_in(self, directory):
        return rights_in(directory, self._team.room_names, self._team.files)

    def changes_by_import(self, directory, edit=str):
        """The rights that are gained, and those that are lost in silence. `edit` changes the export's text."""
        (path := self.export.with_name(f"{directory.name}.jsonl")).write_text(edit(self.export.read_text()))
        imported(directory, ("jsonl", str(path)))
        rights, report = self.rights_in(directory), (directory / REPORT).read_text()

        def is_reported(right):
            line = rf"^{REPORTED_AS.get(right.verb)}[^\t]*\t{right.subject}\b"
            return right.verb in REPORTED_AS and re.search(line, report, re.MULTILINE)

        gained = {right for right in rights - self.rights if not (right.verb in NEW_FAILURE and is_reported(right))}
        return gained, {right for right in self.rights - rights if not is_reported(right)}


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    return cache(lambda seed: Original(tmp_path_factory.mktemp("team"), seed))


@pytest.mark.sampled
@pytest.mark.parametrize("seed", SEEDS)
def test_import_gives_no_right_and_reports_each_lost_one(original, seed, tmp_path):
    assert original(seed).changes_by_import(tmp_path) == (set(), set())
    assert not re.findall("^field .*", (tmp_path / REPORT).read_text(), re.MULTILINE), "jsonl_fields.py lacks these"


@pytest.mark.sampled
@pytest.mark.parametrize("seed", SEEDS)
def test_restore_changes_no_right_but_holds_scheduled_messages_back(original, seed, tmp_path):
    restored(original(seed).backup, tmp_path)
    waiting = {right for right in original(seed).rights if right.verb == "will post to"}
    held_back = {right._replace(verb=verb) for right in waiting for verb in NEW_FAILURE}
    assert original(seed).rights_in(tmp_path) == original(seed).rights - waiting | held_back


@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("right", "wrong", "verb"),
    [
        ('"ByDefault":true', '"ByDefault":false', "sees the person"),
        ('"ReservedNames"', "", "posts to"),
        ('"Told":true', '"Told":false', "is told of a failure in"),
        ('"LeftOut"', "", "can restore"),
    ],
)
def test_comparison_of_rights_detects_a_falsified_export(original, tmp_path, right, wrong, verb):
    def falsified(text):
        if wrong:
            return text.replace(right, wrong)
        head, rest = text.split("\n", 1)
        return json.dumps(json.loads(head) | {json.loads(right): None}) + "\n" + rest

    gained, lost = original(2).changes_by_import(tmp_path, falsified)
    assert verb in {each.verb for each in gained | lost}


def test_import_of_a_0_4_0_export_only_frees_deleted_names_and_enables_pushes_and_reports_both(original, tmp_path):
    gained, _ = original(2).changes_by_import(tmp_path, as_of_0_4_0)
    report = (tmp_path / REPORT).read_text()
    rooms = re.findall(r'^{"Room":"(.+?)"', original(2).export.read_text(), re.MULTILINE)
    assert rooms
    assert {right.verb for right in gained if right.subject in rooms} == set()
    assert {right.verb for right in gained} == {"posts to", "edits the note of", "finds pushes"}
    assert "names of deleted private rooms are free again" in report
    assert "pushes are on" in report
