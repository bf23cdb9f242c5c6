"""A restore keeps the texts of shown files, drops all others, and has a damaged one read again."""

from __future__ import annotations

from hashlib import sha256
from pathlib import Path

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.text_rows import WAITING
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.messages.message import encode_post
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.datadir.file_store import FileStore
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import restored
from tests.unit.backup.edited_directory import Node

DATA = b"%PDF"
DIGEST = sha256(DATA).hexdigest()


@pytest.mark.parametrize("in_snapshot", [False, True])
@pytest.mark.parametrize("is_damaged", [False, True])
def test_restore_keeps_only_the_intact_texts_of_shown_files(
    tmp_path: Path, is_damaged: bool, in_snapshot: bool
) -> None:
    posts, texts = {}, {}

    def end(node: Node) -> None:
        node.say(raise_level(FEATURE_LEVEL))
        for text in ("still wanted", "taken back"):
            value = encode_post("u", "m", {"Files": [attachment(DIGEST, "plan.pdf", len(DATA))]})
            posts[text] = node.say(Command(KIND_POST, b"a", value))
            texts[text] = node.say(NoteFileText(posts[text], DIGEST, text=text).command(b"a"))
        node.say(delete_message(b"a", posts["taken back"], 0))
        if in_snapshot:
            node.seal()
        node.post("c")

    node = Node(tmp_path / "node", end)
    (path := Path(FileStore(node.path).path(DIGEST))).parent.mkdir()
    path.write_bytes(DATA)
    if is_damaged:
        node.spoil(texts["still wanted"])
    restored(node.path, new := tmp_path / "new", up_to_fault=is_damaged)
    opened = open_directory(Config(), str(new))
    opened.log.close()
    entry = opened.start.state.files.texts.get(posts["still wanted"], DIGEST).entry
    assert entry == (WAITING if is_damaged else texts["still wanted"])
    on_disk = b"".join(path.read_bytes() for path in new.rglob("*") if path.is_file())
    assert (b"still wanted" in on_disk, b"taken back" in on_disk) == (not is_damaged, False)
