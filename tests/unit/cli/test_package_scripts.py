"""The package's scripts that choose a Python. A temporary folder stands for /usr."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.common import package_manager
from tests.support.repository import ROOT

FITTING = "pass"
OLD_OPENSSL = "import _ssl; _ssl.OPENSSL_VERSION_INFO = (1, 1, 1)"
INCOMPLETE = "import sys; sys.modules['_sqlite3'] = None"
CANDIDATE = "import sys, types; sys.version_info = types.SimpleNamespace(releaselevel='candidate')"


def write_script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def installed(name: str, place: Path, usr: Path) -> Path:
    text = (ROOT / "deploy/package" / name).read_text().replace("/usr/", f"{usr}/")
    return write_script(place, text.replace("@PYTHON_VERSION@", "3.14"))


def called(script: Path, *arguments: str) -> tuple[int, str]:
    done = subprocess.run([script, *arguments], capture_output=True, text=True)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def add_version(usr: Path, link: str, pythons: dict[str, str | None]) -> None:
    """`pythons`: for each link, the code that makes it differ from this Python, or None if it leads nowhere."""
    folder = installed("choose-python", usr / "lib/raft-chat/versions" / link / "bin/python", usr).parent
    for name, difference in pythons.items():
        (folder / name).symlink_to(program := usr / "bin" / link / name)
        if difference:
            checked = f'[ "$1" != -ISc ] || exec {sys.executable} -ISc "{difference}; $2"'
            write_script(program, f'#!/bin/sh\n{checked}\necho "$0" "$@"\n')
    (usr / "lib/raft-chat" / link).symlink_to(folder.parent)


@pytest.mark.parametrize(
    ("of_system", "bundled", "chosen"),
    [
        (FITTING, FITTING, "python3.14"),
        (None, FITTING, "python-bundled"),
        (INCOMPLETE, FITTING, "python-bundled"),
        (CANDIDATE, FITTING, "python-bundled"),
        (None, OLD_OPENSSL, "python-openssl"),
    ],
    ids=["system's", "none", "incomplete", "candidate", "old OpenSSL"],
)
def test_python_and_openssl_of_the_system_are_preferred_if_they_fit(tmp_path, of_system, bundled, chosen) -> None:
    add_version(tmp_path, "current", {"python3.14": of_system, "python-bundled": bundled, "python-openssl": FITTING})
    said = called(installed("python", tmp_path / "python", tmp_path), "-V")
    assert said == (0, f"{tmp_path}/lib/raft-chat/versions/current/bin/{chosen} -V")


def test_next_version_stands_in_if_the_python_of_the_one_in_use_is_gone(tmp_path: Path) -> None:
    add_version(tmp_path, "current", {"python3.11": None})
    add_version(tmp_path, "next", {"python-openssl": FITTING})
    said = called(installed("python", tmp_path / "python", tmp_path), "-V")
    assert said == (0, f"{tmp_path}/lib/raft-chat/versions/next/bin/python-openssl -V")


def test_command_advises_to_repeat_an_interrupted_installation(tmp_path: Path) -> None:
    # dpkg-reconfigure refuses a package that is not fully installed.
    code, said = called(installed("python", tmp_path / "python", tmp_path))
    assert (code, "interrupted, repeat it" in said) == (3, True)


def test_messages_name_the_commands_of_rpm_only_where_that_package_is_installed(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(package_manager, "_RPM_RESUME", str(script := tmp_path / "configure"))
    assert package_manager.package_commands().resume == "dpkg-reconfigure raft-chat"
    script.touch()
    assert package_manager.package_commands().resume == str(script)
