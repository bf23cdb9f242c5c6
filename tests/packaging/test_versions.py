"""The worker tests pass on the oldest and the newest dependency versions that pyproject.toml allows."""

from __future__ import annotations

import os
import re
import sys
import tomllib
from importlib import metadata
from pathlib import Path

import pytest

from tests.packaging.installing import Packages, run
from tests.support.repository import ROOT

# The tests in which those libraries matter most. The others run with `make full FULL=versions`.
NEAR_THE_LIBRARIES = [
    "tests/unit/server/test_uvicorn.py",
    "tests/unit/server/core/access/test_cookie.py",
    "tests/sweeps/server/test_paths.py",
    *(f"tests/unit/server/drivers/fast_path/test_{name}.py" for name in ("http_protocol", "upgrade_header")),
    *(f"tests/unit/server/drivers/routes/test_{name}.py" for name in ("posts", "monitoring_routes")),
    "tests/unit/server/drivers/web_bundle/test_web_client.py",
    "tests/unit/server/drivers/websocket/test_socket.py",
    *(f"tests/unit/client/test_{name}.py" for name in ("requests", "stream", "https")),
    "tests/unit/cli/test_service.py",
]
TESTS = ["tests/unit/server", "tests/unit/client"] if os.environ.get("VERSIONS_ALL_TESTS") else NEAR_THE_LIBRARIES


def oldest() -> dict[str, str]:
    """Name → the oldest version allowed, of all that the server and the client need."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    needed = project["dependencies"]
    found = {}
    for requirement in needed:
        match = re.fullmatch(r"([\w-]+)>=([\d.]+)(?:,<[\d.]+)?", requirement)
        assert match, f"{requirement}: without a lower bound"
        found[match[1]] = match[2]
    return found


def versions_in(path: list[str]) -> set[tuple[str, str]]:
    return {(found.name, found.version) for found in metadata.distributions(path=path)}


def test_files_that_are_run_on_other_versions_exist() -> None:
    """`make package-test` is run too seldom to notice that one has moved."""
    assert [name for name in NEAR_THE_LIBRARIES if not (ROOT / name).is_file()] == []


@pytest.mark.deep
@pytest.mark.timeout(900)
@pytest.mark.parametrize("versions", [oldest(), {}], ids=["oldest", "newest"])
def test_a_workers_tests_pass(packages: Packages, tmp_path: Path, versions: dict[str, str]) -> None:
    constraints, installed = tmp_path / "constraints.txt", tmp_path / "installed"
    constraints.write_text("".join(f"{name}=={version}\n" for name, version in versions.items()))
    what = f"raft-chat @ {packages.wheel.as_uri()}"
    run(
        sys.executable, "-m", "pip", "install", "--no-compile", "--target", installed, "--constraint", constraints, what
    )
    # Before all that is installed beside this interpreter, which has the tests' own tools.
    environment = {"PYTHONPATH": str(installed)}
    where = run(
        sys.executable, "-c", "import raftchat, uvicorn; print(raftchat.__file__, uvicorn.__file__)", **environment
    )
    assert where.count(str(installed)) == 2, where
    if versions_in([str(installed)]) <= versions_in(sys.path):
        return  # All other tests run on just these.
    options = ["-q", "-p", "no:cacheprovider"]
    run(sys.executable, "-m", "pytest", *options, *TESTS, cwd=ROOT, **environment)
