"""docs/reference/ matches what is generated from the code."""

from __future__ import annotations

import json
import re
import runpy
import subprocess
import sys

import pytest

from raftchat.server.core.http.problems import KINDS
from raftchat.server.drivers.routing import declared_routes
from tests.support.repository import ROOT

FOLDER = ROOT / "docs" / "reference"


@pytest.fixture(scope="module")
def generated() -> dict[str, str]:
    # In a process of its own: commands that other tests have called may say more of themselves.
    code = "import json, runpy, sys; json.dump(runpy.run_path(sys.argv[1])['pages'](), sys.stdout)"
    script = ROOT / "scripts" / "reference.py"
    done = subprocess.run([sys.executable, "-X", "utf8", "-c", code, script], capture_output=True, check=True)
    return json.loads(done.stdout)


def test_the_pages_are_up_to_date(generated: dict[str, str]) -> None:
    stored = {page.name: page.read_text(encoding="utf-8") for page in FOLDER.glob("*.md")}
    assert stored == generated, "run `make reference`"


def test_every_route_is_listed(generated: dict[str, str]) -> None:
    for route, _ in declared_routes():
        assert f"`{route.method} {route.path}`" in generated["routes.md"] + generated["websocket.md"]


def test_every_code_of_a_refused_field_is_listed(generated: dict[str, str]) -> None:
    """By its name, or by its beginning as in `message_…`. These codes are not keys of `KINDS`."""
    sources = "".join(path.read_text("utf-8") for path in (ROOT / "src" / "raftchat").rglob("*.py"))
    codes = set(re.findall(r'(?:Refused|Problem)\(\s*"(\w+)"', sources))
    assert "keys_invalid" in codes
    page = generated["errors.md"]
    assert not [code for code in codes if f"`{code}`" not in page and f"`{code.partition('_')[0]}_…`" not in page]


def test_every_code_and_what_it_means_is_on_the_page(generated: dict[str, str]) -> None:
    """But for those that stand for finer ones."""
    for code in KINDS.keys() - {"invalid_body", "invalid_name", "outcome_unknown_keyed"}:
        assert f"| `{code}` |" in generated["errors.md"], code
    assert all(kind.meaning for kind in KINDS.values())


def test_an_answer_whose_type_has_no_name_shows_its_fields(generated: dict[str, str]) -> None:
    assert "of the members: object with `File` ([File](bodies.md#file))." in generated["routes.md"]


def test_every_parameter_means_something(generated: dict[str, str]) -> None:
    """A cell that is empty tells a reader nothing."""
    parameters = generated["routes.md"] + generated["websocket.md"]
    assert not [line for line in parameters.splitlines() if line.startswith("| `") and line.endswith("|  |")]


def test_a_files_content_is_described_as_bytes(generated: dict[str, str]) -> None:
    upload = generated["routes.md"].partition("POST /files`")[2].partition("\n#")[0]
    assert "bytes" in upload
    assert "date and time" not in upload


def test_every_limit_of_the_state_is_on_the_page_or_declared_internal(generated: dict[str, str]) -> None:
    limits = runpy.run_path(str(ROOT / "scripts" / "state_limits.py"))
    listed = {name: meaning for _, _, section in limits["SECTIONS"] for name, meaning in section.items()}
    assert limits["in_the_code"]() == listed.keys() | limits["INTERNAL"], "see scripts/state_limits.py"
    for name, meaning in listed.items():
        assert f"| {limits['value_of'](name):,} | {meaning} |" in generated["limits.md"]
