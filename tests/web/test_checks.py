"""ESLint and tsc report mistakes in new JavaScript, and none in the exempt files."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.repository import ROOT, listed

LAST_COMMIT_WITHOUT_CHECKS = "78a7450"
LINT = ["node_modules/.bin/eslint"]
TYPES = [sys.executable, "scripts/js_types.py"]

LISTENER = """/** @param {import("./app.js").App} app */
export const follow = (app) => app.chat.onFrame("saved", "Saved", (frame) => frame.Saved.ID);
"""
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


def check(project: Path, command: list[str], name: str, text: str) -> subprocess.CompletedProcess[str]:
    (project / name).write_text(text)
    return subprocess.run(command, cwd=project, capture_output=True, text=True, timeout=120)


@pytest.mark.parametrize("command", [LINT, TYPES], ids=["lint", "types"])
def test_a_correct_new_file_passes_although_it_imports_an_exempt_one(project: Path, command: list[str]) -> None:
    done = check(project, command, "web/new.js", GOOD + LISTENER)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("command", "name", "text", "error"),
    [
        (LINT, "web/new.js", "export const home = process.env.HOME;", "no-undef"),
        (LINT, "tests/web/new.test.mjs", "const unused = 1;", "no-unused-vars"),
        (TYPES, "web/ui/new.js", '/** @type {number} */\nexport const count = "one";', "TS2322"),
        (TYPES, "web/new.js", "export const same = (untyped) => untyped;", "TS7006"),
        (TYPES, "web/new.js", LISTENER.replace("frame.Saved.ID", "frame.Saved.Id"), "'Id' does not exist"),
        (TYPES, "web/new.js", LISTENER.replace('"saved"', '"threads"'), "TS2345"),
    ],
    ids=["unknown name", "unused name in a test", "wrong type", "no annotation", "misspelt field", "wrong flag"],
)
def test_a_mistake_in_a_new_file_fails(project: Path, command: list[str], name: str, text: str, error: str) -> None:
    done = check(project, command, name, text)
    assert done.returncode == 1
    assert name in done.stdout
    assert error in done.stdout


def test_a_broken_tsconfig_fails(project: Path) -> None:
    assert check(project, TYPES, "tsconfig.json", '{"compilerOptions": {"strikt": true}}').returncode == 1


def test_only_existing_files_from_before_the_checks_are_exempt() -> None:
    exempt = {line for line in (ROOT / "scripts/js-exempt.txt").read_text().splitlines() if not line.startswith("#")}
    assert not exempt - {str(path.relative_to(ROOT)) for path in listed("*js")}
    command = ["git", "ls-tree", "-r", "--name-only", LAST_COMMIT_WITHOUT_CHECKS]
    old = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    if old.returncode:
        pytest.skip("this checkout lacks the history")
    assert not exempt - set(old.stdout.splitlines())
