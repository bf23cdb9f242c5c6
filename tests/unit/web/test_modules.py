"""The web client's modules that need no document, in Node: `tests/web/*.test.mjs`."""

from __future__ import annotations

import subprocess

from raftchat.chat.conversation.commands import is_emoji
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

FOLDER = ROOT / "tests/web"


def test_what_needs_no_document() -> None:
    files = sorted(str(path) for path in FOLDER.glob("*.test.mjs"))
    assert len(files) >= 2
    done = subprocess.run([NODEJS, "--test", *files], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_server_takes_every_emoji_of_the_picker() -> None:
    script = """import { findEmoji, toned } from "../../web/room/emoji.js";
    await (await import("../../web/room/emoji-labels.js")).emojiLabels.load();
    for (const { emoji } of findEmoji("")) console.log(emoji, toned(emoji, "🏾"));"""
    listed = subprocess.check_output([NODEJS, "--input-type=module", "-e", script], cwd=FOLDER, encoding="utf-8")
    assert len(set(listed.split())) > 1600
    assert [emoji for emoji in listed.split() if not is_emoji(emoji)] == []
