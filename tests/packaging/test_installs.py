"""Whichever way raft-chat is installed, a node starts, takes a message and serves its page."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tarfile
import zipfile
from email.parser import HeaderParser
from pathlib import Path

import pytest

from raftchat import __version__
from tests.packaging.installing import Packages, install, link_requirements, run, unpack
from tests.support.nodes.cluster import Cluster
from tests.support.repository import ROOT, listed

pytestmark = pytest.mark.timeout(900)


def check_node(command: Path) -> None:
    """Start a node by it, far from the checkout."""
    with Cluster(1, command=[str(command)]) as cluster:
        node = cluster.start()[1]
        node.must_post("general", "hello")
        assert node.texts("general") == ["hello"]
        (script,) = re.findall(r'"modulepreload" href="(.+?)"', node.get("/").text)
        assert "class RaftChat" in node.get(f"/{script}").text
        for file in ("web/index.html", "web/main.js", "web/ui/render.js"):
            assert node.get(f"/{file}").content == (ROOT / file).read_bytes()


def test_from_the_wheel(packages: Packages, tmp_path: Path) -> None:
    command = install(tmp_path / "environment", "--no-deps", packages.wheel)
    link_requirements(tmp_path / "environment")
    check_node(command)


@pytest.mark.deep
def test_from_a_zip(packages: Packages, tmp_path: Path) -> None:
    unpack(tmp_path / "raft-chat-main")
    archive = shutil.make_archive(str(tmp_path / "download"), "zip", tmp_path, "raft-chat-main")
    check_node(install(tmp_path / "environment", archive, **packages.reuse))


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    """With one commit, of what is here now."""
    sources = tmp_path / "raft-chat"
    unpack(sources)
    run("git", "init", "-q", cwd=sources)
    run("git", "add", "--all", cwd=sources)
    run("git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-q", "-m", "all", cwd=sources)
    return sources


@pytest.mark.deep
def test_from_a_git_repository(packages: Packages, repository: Path, tmp_path: Path) -> None:
    check_node(install(tmp_path / "environment", f"git+{repository.as_uri()}", **packages.reuse))


@pytest.mark.deep
@pytest.mark.parametrize("tool", ["pipx", "uv"])
def test_by_a_tool_installer_from_a_git_url(tool: str, repository: Path, tmp_path: Path) -> None:
    (line,) = re.findall(rf"^{tool} (.*)URL$", (ROOT / "docs/admin/deploy.md").read_text(), re.M)
    program = install(tmp_path / "installer", tool).with_name(tool)
    places = {"PIPX_HOME": "tools", "UV_TOOL_DIR": "tools", "PIPX_BIN_DIR": "bin", "UV_TOOL_BIN_DIR": "bin"}
    places |= {"PIPX_MAN_DIR": "man", "UV_CACHE_DIR": "cache"}
    settings = {name: str(tmp_path / place) for name, place in places.items()} | {"UV_PYTHON": sys.executable}
    if index := os.environ.get("PIP_INDEX_URL"):
        settings["UV_DEFAULT_INDEX"] = index
    run(program, *f"{line}{repository.as_uri()}".split(), **settings)
    check_node(tmp_path / "bin/raft-chat")


@pytest.mark.deep
def test_a_clone_by_git_for_windows_can_be_used_in_wsl(repository: Path, tmp_path: Path) -> None:
    run("git", "-c", "core.autocrlf=true", "clone", "-q", repository, tmp_path / "clone")
    for name in ("Makefile", "scripts/prerequisites", "docs/web-client.png"):
        assert (tmp_path / "clone" / name).read_bytes() == (ROOT / name).read_bytes()


@pytest.mark.deep
def test_by_make_in_an_unpacked_zip_whose_path_has_a_space(packages: Packages, tmp_path: Path) -> None:
    sources = tmp_path / "raft chat"
    unpack(sources)
    run("make", "install", cwd=sources, **packages.reuse)
    check_node(sources / ".venv/bin/raft-chat")


def test_the_sdist_holds_all_of_the_repository(packages: Packages) -> None:
    with tarfile.open(packages.sdist) as archive:
        names = {name.partition("/")[2] for name in archive.getnames()}
    missing = {str(path.relative_to(ROOT)) for path in listed("*")} - names
    # What starts with a dot is for git and for continuous integration.
    assert not [name for name in missing if name[0] != "."]


def test_the_wheel_holds_the_program_and_its_web_client(packages: Packages) -> None:
    """The compiled log, the stubs, `web/`, the command."""
    with zipfile.ZipFile(packages.wheel) as archive:
        names = set(archive.namelist())
        entry = next(name for name in names if name.endswith("entry_points.txt"))
        assert "raft-chat = raftchat.cli:main" in archive.read(entry).decode()
    served = {f"raftchat/{path.relative_to(ROOT)}" for path in listed("web")}
    served |= {f"raftchat/web/guide/{path.name}" for path in listed("docs/users")}
    assert {"raftchat/web/index.html", "raftchat/web/guide/guide.md"} <= served
    assert served <= names, served - names
    sources = {
        str(path.relative_to(ROOT / "src")) for path in listed("src/*.py", "src/*.po", "src/*.service", "src/*.timer")
    }
    assert sources <= names, sources - names
    assert [name for name in names if re.match(r"raftchat/_log\..*\.so$", name)]
    assert {"raftchat/_log.pyi", "raftchat/py.typed"} <= names


def test_the_wheel_says_what_it_is(packages: Packages) -> None:
    with zipfile.ZipFile(packages.wheel) as archive:
        name = next(name for name in archive.namelist() if name.endswith("/METADATA"))
        told = HeaderParser().parsestr(archive.read(name).decode())
    assert (told["Name"], told["Version"]) == ("raft-chat", __version__)
    assert (told["License-Expression"], told["License-File"]) == ("MIT", "LICENSE")
    assert told["Requires-Python"] == ">=3.14"
    assert told["Summary"]


@pytest.mark.deep
def test_without_a_compiler_the_error_ends_with_the_remedy(packages: Packages, tmp_path: Path) -> None:
    unpack(tmp_path)
    done = subprocess.run(
        [sys.executable, "setup.py", "build_ext"],
        cwd=tmp_path,
        env=os.environ | packages.reuse | {"CC": "no-such-compiler"},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 1
    assert "apt-get install gcc libc6-dev python3-dev" in "\n".join(done.stderr.splitlines()[-8:])


@pytest.mark.deep
def test_without_the_page_nothing_is_built(tmp_path: Path) -> None:
    """No node would start of it."""
    unpack(tmp_path)
    shutil.rmtree(tmp_path / "web")
    with pytest.raises(AssertionError, match="web/ is missing"):
        run(sys.executable, "setup.py", "build_py", cwd=tmp_path)
