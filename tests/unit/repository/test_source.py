"""Rules for all source files: docstrings, dead modules, stubs, forbidden words and the version."""

from __future__ import annotations

import ast
import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from raftchat import __version__
from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.routing import declared_routes
from tests.support.released import RELEASES
from tests.support.repository import ROOT
from tests.unit.repository.sources import PACKAGE, imported, modules, tracked

ENTRY_POINTS = {"raftchat", "raftchat.__main__", "raftchat.cli", "raftchat.cli.liveness", "raftchat.client"}


def test_every_module_opens_with_what_it_is() -> None:
    silent = []
    for module, path in modules().items():
        if re.match(r'"""[^\s"]', path.read_text()):
            continue
        if path.suffix == ".py":
            tree = ast.parse(path.read_text())
            if tree.body and not ast.get_docstring(tree):
                silent.append(module)
        elif not re.match(r'(#.*\n)*\s*"""', path.read_text()):
            silent.append(module)
    assert not silent, silent


def test_no_module_is_dead() -> None:
    """Each is imported by another, is an entry point, is started as `python -m`, or has a route or a feed."""
    known = modules()
    alive = ENTRY_POINTS | {handler.__module__ for _, handler in declared_routes()}
    alive |= {feed.__module__ for feed in declared_feeds()}
    started = re.compile(r'"(raftchat(?:\.\w+)+)"')
    for module, path in known.items():
        names = imported(path, module) | set(started.findall(path.read_text()))
        alive |= names - {module}
    alive |= {f"{module}.__init__" for module in alive}
    # A package lives if anything below it does; a `__main__` lives if its package is started.
    alive |= {module.rpartition(".")[0] for module in alive}
    dead = [m for m in known if m not in alive and not (m.endswith(".__main__") and m[: -len(".__main__")] in alive)]
    assert not dead, dead


def test_text_speaks_of_the_project_alone() -> None:
    """No path of one machine, and no word about how the text came to be."""
    forbidden = re.compile(
        r"(?<![\w.])(?:/work/|/root/|/tmp/|/home/(?!USER))|/usr/local/lib/python"
        r"|\bissue #?\d|\bTODO\b|\bFIXME\b|\bXXX\b"
    )
    signs = "/work/", "/root/", "/tmp/", "/home/", "/usr/local/lib/python", "issue ", "TODO", "FIXME", "XXX"
    wrong = []
    for path in tracked("*"):
        if path == Path(__file__).resolve() or path.suffix in {".png", ".ico", ".woff2", ".zip"}:
            continue
        text = path.read_text(errors="replace")
        if not any(sign in text for sign in signs):  # The pattern alone would take seconds.
            continue
        for number, line in enumerate(text.splitlines(), 1):
            if match := forbidden.search(line):
                wrong.append(f"{path.relative_to(ROOT)}:{number}: {match[0]}")
    assert not wrong, wrong


def test_the_version_is_above_every_release_and_leads_the_changelog() -> None:
    """`pip install --upgrade` keeps the old code if the number has not risen."""
    versions = [*(release.version for release in RELEASES), __version__]
    numbers = [tuple(map(int, version.split("."))) for version in versions]
    assert numbers == sorted(set(numbers))
    assert re.findall(r"^## \[(.*)\]", (ROOT / "CHANGELOG.md").read_text(), re.M) == versions[::-1]


def test_versions_agree() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())
    assert project["tool"]["setuptools"]["dynamic"]["version"] == {"attr": "raftchat.__version__"}
    oldest = project["project"]["requires-python"].removeprefix(">=")
    assert (ROOT / ".python-version").read_text() == f"{oldest}\n"


def public(tree: ast.Module) -> set[str]:
    names: set[str] = set()
    for node in tree.body:
        if isinstance(node, ast.ClassDef | ast.FunctionDef):
            names.add(node.name)
        elif isinstance(node, ast.AnnAssign) and isinstance(node.target, ast.Name):
            names.add(node.target.id)
    return {name for name in names if not name.startswith("_")}


@pytest.mark.parametrize("stub", sorted(PACKAGE.rglob("*.pyi")), ids=lambda path: path.name)
def test_what_cython_makes_public_is_in_the_stub_and_the_other_way_round(stub: Path) -> None:
    source = stub.with_suffix(".pyx").read_text()
    defined = set(re.findall(r"^(?:cdef\s+class|class|def|cpdef\s+[\w ]+?)\s+(\w+)", source, re.M))
    promised = public(ast.parse(stub.read_text()))
    assert {name for name in defined if not name.startswith("_")} <= promised
    module = __import__(".".join(stub.relative_to(PACKAGE.parent).with_suffix("").parts), fromlist=["*"])
    missing = {name for name in promised if not hasattr(module, name)} - {"Buffer"}
    assert not missing, missing
    for node in ast.parse(stub.read_text()).body:
        if isinstance(node, ast.ClassDef):
            methods = {item.name for item in node.body if isinstance(item, ast.FunctionDef)}
            assert not [name for name in methods if not hasattr(getattr(module, node.name), name)], node.name


@pytest.mark.parametrize("flag", ["--help", "--version"])
def test_the_installed_command_runs(flag: str) -> None:
    command = Path(sys.executable).with_name("raft-chat")
    done = subprocess.run([command, flag], capture_output=True, text=True, timeout=30)
    assert done.returncode == 0, done.stderr
    assert (__version__ if flag == "--version" else "--cluster") in done.stdout
