"""The list of JavaScript files that ESLint and tsc leave alone."""

import subprocess

import pytest

from tests.support.repository import ROOT, listed

LAST_COMMIT_WITHOUT_CHECKS = "78a7450"


def test_only_existing_files_from_before_the_checks_are_exempt() -> None:
    exempt = {line for line in (ROOT / "scripts/js-exempt.txt").read_text().splitlines() if not line.startswith("#")}
    assert not exempt - {str(path.relative_to(ROOT)) for path in listed("*js")}
    command = ["git", "ls-tree", "-r", "--name-only", LAST_COMMIT_WITHOUT_CHECKS]
    old = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    if old.returncode:
        pytest.skip("this checkout lacks the history")
    assert not exempt - set(old.stdout.splitlines())
