"""The web client's modules that need no document, in Node: `tests/web/*.test.mjs`."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest

from raftchat.chat.conversation.commands import is_emoji
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

FOLDER = ROOT / "tests/web"
FILES = sorted(FOLDER.glob("*.test.mjs"))


def run(path: Path, **variables: str) -> None:
    """Without `--test`, which would start one more process."""
    command = [NODEJS, "--test-reporter=tap", path]
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    assert re.search(r"^# pass [1-9]", done.stdout, re.M), done.stdout


def test_the_files_of_tests_are_found() -> None:
    assert len(FILES) >= 2


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.name)
def test_module_of_the_page(path: Path) -> None:
    run(path)


@pytest.mark.deep
@pytest.mark.parametrize("path", [path for path in FILES if "DEEP" in path.read_text()], ids=lambda path: path.name)
def test_module_of_the_page_with_all_generated_inputs(path: Path) -> None:
    run(path, DEEP="1")


def test_the_server_takes_every_emoji_of_the_picker() -> None:
    script = """import { findEmoji, toned } from "../../web/room/emoji.js";
    await (await import("../../web/room/emoji-labels.js")).emojiLabels.load();
    for (const { emoji } of findEmoji("")) console.log(emoji, toned(emoji, "🏾"));"""
    listed = subprocess.check_output([NODEJS, "--input-type=module", "-e", script], cwd=FOLDER, encoding="utf-8")
    assert len(set(listed.split())) > 1600
    assert [emoji for emoji in listed.split() if not is_emoji(emoji)] == []
