"""The clients' packages hold all that they need. `tests/packaging/test_client_packages.py` installs and runs them."""

from __future__ import annotations

import ast
import re
import runpy
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat import __version__
from scripts import client_packages
from tests.support.repository import ROOT

TYPES = (ROOT / "web/client.d.ts").read_text()
NOT_ON_WINDOWS = {"curses", "fcntl", "grp", "posix", "pty", "pwd", "readline", "resource", "syslog", "termios", "tty"}


@pytest.mark.slow
def test_the_wheel_imports_only_itself_its_dependencies_and_portable_standard_modules() -> None:
    sources = {path: text for path, text in client_packages.wheel_files().items() if path.endswith(".py")}
    own = {re.sub(r"^raft-chat-client/|(/__init__)?\.py$", "", path).replace("/", ".") for path in sources}
    imported = set()
    for node in (node for text in sources.values() for node in ast.walk(ast.parse(text))):
        if isinstance(node, ast.Import):
            imported |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            imported |= {f"raftchat.{each.name}" for each in node.names} if node.module == "raftchat" else {node.module}
    foreign = {name.partition(".")[0] for name in imported - own} - (sys.stdlib_module_names - NOT_ON_WINDOWS)
    assert foreign == set(client_packages.PYTHON_DEPENDENCIES)


def test_the_wheel_shares_no_file_with_the_server() -> None:
    assert not [path for path in client_packages.wheel_files() if (ROOT / "src" / path).exists()]


def test_the_wheels_readme_has_the_manuals_bot_and_no_link_to_a_page_that_it_lacks() -> None:
    readme = client_packages.wheel_metadata().decode().partition("\n\n")[2]
    assert "!ping" in readme
    assert "](" not in readme


def declared_fields(name: str) -> set[str]:
    return set(re.findall(r"^  (\w+)\??:", TYPES.partition(f"export type {name} = ")[2].partition("\n};")[0], re.M))


def test_the_types_have_every_event_option_and_field_of_a_post() -> None:
    """`tests/web/client-types.d.ts` compares the rest, but tsc cannot infer these."""
    source = "".join(path.read_text() for path in ROOT.glob("web/raftchat*.js"))
    # The client turns the stream's `me` into `account`, and sets `at` itself.
    assert set(re.findall(r'#tell\("(\w+)"', source)) - {"me"} == declared_fields("Events")
    (options,) = re.findall(r"constructor\({\n(.*?)\n  }\)", (ROOT / "web/raftchat.js").read_text(), re.S)
    assert set(re.findall(r"^ +(\w+)", options, re.M)) == declared_fields("Options")
    (fields,) = re.findall(r"async #post\({(.*)}\)", source)
    assert {field.split()[0] for field in fields.split(",")} - {"at"} == declared_fields("OutgoingMessage")
    (known,) = re.findall(r'"(room text .*?)"', (client_packages.OWN_FILES / "node-options.js").read_text())
    assert set(known.split()) - {"at", "waiting"} == declared_fields("OutgoingMessage")


@pytest.mark.slow
def test_without_npm_the_wheel_is_built_and_the_error_says_what_is_missing(tmp_path: Path) -> None:
    command = [sys.executable, "-S", client_packages.__file__, "--out", tmp_path]
    done = subprocess.run(command, env={"PATH": ""}, capture_output=True, text=True)
    assert (done.returncode, [path.suffix for path in tmp_path.iterdir()]) == (1, [".whl"])
    assert done.stderr.startswith("The npm package needs Node.js with npm.")
    subprocess.run([*command, "--only", "python"], env={"PATH": ""}, check=True)


def test_an_old_python_is_told_which_version_builds_the_packages(monkeypatch: pytest.MonkeyPatch) -> None:
    ast.parse(Path(client_packages.__file__).read_text(), feature_version=(3, 8))
    with monkeypatch.context() as old:
        old.setattr(sys, "version_info", (3, 13, 0))
        with pytest.raises(SystemExit, match=r"need Python 3\.14 or later"):
            runpy.run_path(client_packages.__file__)


def test_the_manual_installs_the_files_of_this_version() -> None:
    installed = re.findall(r"(?:pip|npm) install (\S+)", (ROOT / "docs/programs/clients.md").read_text())
    assert installed == [f"./raft_chat_client-{__version__}-py3-none-any.whl", f"./raft-chat-client-{__version__}.tgz"]
