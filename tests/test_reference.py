"""docs/reference.md matches what is generated from the code."""

from __future__ import annotations

import runpy
import subprocess
import sys

import pytest

from raftchat.server.http.problems import KINDS
from tests.support.repository import ROOT

PAGE = ROOT / "docs" / "reference.md"


@pytest.fixture(scope="module")
def generated() -> str:
    # In a process of its own: commands that other tests have called may say more of themselves.
    code = "import runpy, sys; sys.stdout.write(runpy.run_path(sys.argv[1])['page']())"
    script = ROOT / "scripts" / "reference.py"
    done = subprocess.run([sys.executable, "-X", "utf8", "-c", code, script], capture_output=True, check=True)
    return done.stdout.decode()


def test_the_page_is_up_to_date(generated: str) -> None:
    assert PAGE.read_text(encoding="utf-8") == generated, "run `make reference`"


def test_every_code_and_what_it_means_is_on_the_page(generated: str) -> None:
    """But for those that stand for finer ones."""
    for code in KINDS.keys() - {"invalid_body", "invalid_name", "outcome_unknown_keyed"}:
        assert f"| `{code}` |" in generated, code
    assert all(kind.meaning for kind in KINDS.values())


def test_every_parameter_means_something(generated: str) -> None:
    """A cell that is empty tells a reader nothing."""
    parameters = generated.partition("## Routes")[2].partition("## Bodies")[0]
    assert not [line for line in parameters.splitlines() if line.startswith("| `") and line.endswith("|  |")]


def test_a_files_content_is_described_as_bytes(generated: str) -> None:
    upload = generated.partition("POST /files`")[2].partition("\n#")[0]
    assert "bytes" in upload
    assert "date and time" not in upload


def test_every_limit_of_the_state_is_on_the_page_or_declared_internal(generated: str) -> None:
    limits = runpy.run_path(str(ROOT / "scripts" / "state_limits.py"))
    listed = {name: meaning for _, _, section in limits["SECTIONS"] for name, meaning in section.items()}
    assert limits["in_the_code"]() == listed.keys() | limits["INTERNAL"], "see scripts/state_limits.py"
    for name, meaning in listed.items():
        assert f"| {limits['value_of'](name):,} | {meaning} |" in generated
