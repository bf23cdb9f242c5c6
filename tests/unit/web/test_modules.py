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
FILES = sorted(FOLDER.rglob("*.test.mjs"))
GLOBALS = re.compile(r"globalThis|Each\(|^await|(?<!\.)mock\.|process\.env|(page|dialog)\.mjs|[sS]torage|stored", re.M)
"""Matches a test file that changes global state. All other files share one process, which halves their time."""
ALONE = [path for path in FILES if GLOBALS.search(path.read_text())]


def run(*paths: Path, **variables: str) -> None:
    assert paths
    command = [NODEJS, "--test", "--test-isolation=none", "--test-reporter=tap", *paths]
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    assert re.search(r"^# pass [1-9]", done.stdout, re.M), done.stdout


def test_files_that_change_no_globals() -> None:
    run(*(path for path in FILES if path not in ALONE))


@pytest.mark.parametrize("path", ALONE, ids=lambda path: path.name)
def test_file_that_changes_globals(path: Path) -> None:
    run(path)


@pytest.mark.deep
@pytest.mark.parametrize("path", [path for path in FILES if "DEEP" in path.read_text()], ids=lambda path: path.name)
def test_file_with_all_its_generated_inputs(path: Path) -> None:
    run(path, DEEP="1")


def test_the_server_takes_every_emoji_of_the_picker() -> None:
    script = """import { findEmoji, toned } from "../../web/room/emoji.js";
    await (await import("../../web/room/emoji-labels.js")).emojiLabels.load();
    for (const { emoji } of findEmoji("")) console.log(emoji, toned(emoji, "🏾"));"""
    listed = subprocess.check_output([NODEJS, "--input-type=module", "-e", script], cwd=FOLDER, encoding="utf-8")
    assert len(set(listed.split())) > 1600
    assert [emoji for emoji in listed.split() if not is_emoji(emoji)] == []
