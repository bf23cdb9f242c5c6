"""A restore keeps reactions, pins and threads, except those of messages that it cannot read. It stops hooks."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import register
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.hooks.commands import create_hook
from raftchat.chat.messages.message import encode_post
from raftchat.config import Config
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import restored
from tests.unit.backup.edited_directory import Node


@pytest.mark.parametrize("in_snapshot", [False, True])
@pytest.mark.parametrize("damaged", ["", "reply", "reaction"])
def test_only_what_is_damaged_is_lost(tmp_path: Path, damaged: str, in_snapshot: bool) -> None:
    ids = {}

    def end(node: Node) -> None:
        ann = node.say(register("ann", "x"))
        ids["reply"] = node.say(Command(KIND_POST, b"a", encode_post("u", "m", {"ReplyTo": 40, "Thread": 40})))
        ids["reaction"] = node.say(react(b"a", 40, ann, "👍"))
        node.say(pin(b"a", ids["reply"], ann))
        if in_snapshot:
            node.seal()
        node.post("c")

    node = Node(tmp_path / "node", end)
    if damaged:
        node.spoil(ids[damaged])
    restored(node.path, tmp_path / "new", up_to_fault=bool(damaged))
    opened = open_directory(Config(), str(tmp_path / "new"))
    opened.log.close()
    found = opened.start.state.conversation
    assert list(found.pins(b"a")) == list(found.replies(b"a", 40)) == ([] if damaged == "reply" else [ids["reply"]])
    assert found.rows.reactions(found.rooms[b"a"], 40)[0] == (damaged != "reaction" or in_snapshot)


def test_incoming_hooks_are_stopped(tmp_path: Path) -> None:
    def end(node: Node) -> None:
        node.say(create_hook(b"a", node.say(register("ann", "x")), "CI", "digest"))

    restored(Node(tmp_path / "node", end).path, tmp_path / "new")
    opened = open_directory(Config(), str(tmp_path / "new"))
    opened.log.close()
    assert [hook.stopped for hook in opened.start.state.hooks.of_room(b"a")] == [True]
