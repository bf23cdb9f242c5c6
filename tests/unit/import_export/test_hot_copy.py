"""An export of a copy of a running node has the messages that a restore of it has."""

import json
import shutil

import pytest

from raftchat._log import CorruptLog
from tests.support.storage.data_dir import DataDir, as_copy, flip
from tests.support.storage.exports import exported


@pytest.mark.parametrize("later", ["snapshots/*", "*/*"])
@pytest.mark.parametrize("posts", [3, 60])
def test_files_that_were_copied_after_the_active_segment(tmp_path, later, posts):
    node = DataDir(tmp_path / "node")
    node.post("a", 30)
    node.seal()
    node.post("a", 3)
    copy = as_copy(node, tmp_path)
    node.post("a", posts)
    node.seal()
    for path in node.path.glob(later):
        if not (target := copy / path.relative_to(node.path)).exists():
            shutil.copy(path, target)
    assert [json.loads(line)["ID"] for line in exported(copy).read_text().splitlines()[2:]] == list(range(1, 34))


def test_damage_does_not_pass_for_an_early_end(tmp_path):
    node = DataDir(tmp_path / "node")
    for _ in range(2):
        node.post("a", 5)
        node.seal()
    flip(node.log.segments()[1].path, 300)
    with pytest.raises(CorruptLog):
        exported(as_copy(node, tmp_path))
    assert not list(tmp_path.glob("copy-out*/*"))
