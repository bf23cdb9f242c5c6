"""ESLint and tsc report mistakes in new JavaScript, and none in the exempt files."""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.repository import ROOT

LINT = ["node_modules/.bin/eslint"]
TYPES = [sys.executable, "scripts/js_types.py"]
ONE_RUN_OF_TSC = pytest.mark.sampled(1, group="tsc")

LISTENER = """/** @param {import("./app.js").App} app */
export const follow = (app) => app.chat.onFrame("saved", "Saved", (frame) => frame.Saved.ID);
"""
READER = """/** @param {import("./app.js").Chat} chat */
export const read = async (chat) => [
  (await chat.health()).Verdict,
  (await chat.saved()).results[0].Post.Message,
  (await chat.pins("hall")).messages[0].PostedAt,
];
"""
CALLS = (ROOT / "web/raftchat-calls.js").read_text()
GOOD = """import { RaftChat } from "./raftchat.js";

/** @param {unknown} value */
export function describe(value) {
  return value instanceof RaftChat ? document.title : "";
}
"""


@pytest.fixture
def project(tmp_path: Path) -> Path:
    for folder in ("web", "scripts", "tests/web"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    for name in ("package.json", "eslint.config.js", "tsconfig.json"):
        shutil.copy(ROOT / name, tmp_path)
    (tmp_path / "node_modules").symlink_to(ROOT / "node_modules")
    return tmp_path


def check(project: Path, command: list[str], files: dict[str, str]) -> subprocess.CompletedProcess[str]:
    for name, text in files.items():
        (project / name).write_text(text)
    if command is LINT:
        # `make lint` checks the others.
        for path in [*project.glob("web/**/*.js"), *project.glob("tests/**/*.mjs")]:
            if str(path.relative_to(project)) not in {*files, "web/raftchat.js"}:
                path.unlink()
    return subprocess.run(command, cwd=project, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize("command", [LINT, pytest.param(TYPES, marks=ONE_RUN_OF_TSC)], ids=["lint", "types"])
def test_a_correct_new_file_passes_although_it_imports_an_exempt_one(project: Path, command: list[str]) -> None:
    done = check(project, command, {"web/new.js": GOOD + LISTENER + READER})
    assert done.returncode == 0, done.stdout + done.stderr


# By the name of a new file: its text, and a part of the error that it gets.
LINT_MISTAKES = {
    "web/unknown-name.js": ("export const home = process.env.HOME;", "no-undef"),
    "tests/web/unused-name.test.mjs": ("const unused = 1;", "no-unused-vars"),
}
TYPE_MISTAKES = {
    "web/ui/wrong-type.js": ('/** @type {number} */\nexport const count = "one";', "TS2322"),
    "web/no-annotation.js": ("export const same = (untyped) => untyped;", "TS7006"),
    "web/misspelt-frame.js": (LISTENER.replace("frame.Saved.ID", "frame.Saved.Id"), "'Id' does not exist"),
    "web/wrong-flag.js": (LISTENER.replace('"saved"', '"threads"'), "TS2345"),
    "web/misspelt-answer.js": (READER.replace("Verdict", "Verdikt"), "'Verdikt' does not exist"),
    "web/misspelt-page.js": (READER.replace("Post.Message", "Post.Text"), "'Text' does not exist"),
    "web/misspelt-in-exempt-call.js": (READER.replace("PostedAt", "SentAt"), "'SentAt' does not exist"),
    "web/unknown-route.js": (CALLS.replace('"GET", "team/people"', '"GET", "team/peeple"'), '"team/peeple"'),
}


@pytest.mark.parametrize(
    ("command", "mistakes"),
    [(LINT, LINT_MISTAKES), pytest.param(TYPES, TYPE_MISTAKES, marks=ONE_RUN_OF_TSC)],
    ids=["lint", "types"],
)
def test_each_mistake_in_a_new_file_is_reported(project: Path, command: list[str], mistakes: dict) -> None:
    """Plant all mistakes at once, because each run takes seconds."""
    done = check(project, command, {name: text for name, (text, _) in mistakes.items()})
    assert done.returncode == 1
    # In both tools, a report begins with the file's name, and its further lines are indented.
    reports = re.findall(r"^\S.*(?:\n .*)*", done.stdout, re.M)
    for name, (_, error) in mistakes.items():
        assert any(name in report and error in report for report in reports), f"{name}:\n{done.stdout}"


@ONE_RUN_OF_TSC
@pytest.mark.parametrize(
    ("old", "new", "reported"),
    [
        ("  unreact(", "  wave() {}\n  unreact(", "wave"),
        ("setLogo(blob)", "setLogo(blob, motto)", "setLogo 1"),
        ("id, on = true }", "id, on = true, force }", "pin 0.force"),
    ],
)
def test_a_call_or_an_option_that_the_clients_types_lack_is_reported(project: Path, old, new, reported) -> None:
    done = check(project, TYPES, {"web/raftchat.js": (ROOT / "web/raftchat.js").read_text().replace(old, new)})
    assert re.findall(r"Type '\"(.*?)\"' does not satisfy", done.stdout) == [reported], done.stdout


def test_a_broken_tsconfig_fails(project: Path) -> None:
    assert check(project, TYPES, {"tsconfig.json": '{"compilerOptions": {"strikt": true}}'}).returncode == 1
