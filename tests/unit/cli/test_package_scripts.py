"""The package's scripts that choose a Python, and that refuse an old system. A temporary folder stands for /usr."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.common import package_manager
from tests.support.repository import ROOT

NAMES = ["python3.14", "python3.13", "python3.12", "python3.11"]
VALUES = {"PYTHONS": " ".join(NAMES), "OLDEST_PYTHON": "3.11", "NEWEST_PYTHON": "3.14", "VERSION": "1.0.0"}


def write_script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def installed(name: str, place: Path, usr: Path) -> Path:
    text = (ROOT / "deploy/package" / name).read_text().replace("/usr/", f"{usr}/")
    for key, value in VALUES.items():
        text = text.replace(f"@{key}@", value)
    return write_script(place, text)


def called(script: Path, *arguments: str) -> tuple[int, str]:
    done = subprocess.run([script, *arguments], capture_output=True, text=True)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def add_version(usr: Path, link: str, names: list[str]) -> None:
    folder = installed("choose-python", usr / "lib/raft-chat/versions" / link / "bin/python", usr).parent
    for name in names:
        (folder / name).symlink_to(usr / "bin" / name)
    (usr / "lib/raft-chat" / link).symlink_to(folder.parent)


def add_pythons(usr: Path, default: str, *others: str) -> None:
    for version in (default, *others):
        write_script(usr / f"bin/python{version}", '#!/bin/sh\necho "$0" "$@"\n')
    (usr / "bin/python3").symlink_to(f"python{default}")


@pytest.mark.parametrize(
    ("pythons", "chosen"),
    [
        (["3.13", "3.11"], "current/bin/python3.13"),
        (["3.11", "3.14"], "current/bin/python3.11"),
        (["3.9", "3.11", "3.12"], "current/bin/python3.12"),
        (["3.16", "3.14"], "current/bin/python3.14"),
        (["3.16"], "next/bin/python3.16"),
    ],
)
def test_default_python_is_preferred_then_the_newest_then_the_next_version(tmp_path, pythons, chosen) -> None:
    add_pythons(tmp_path, *pythons)
    add_version(tmp_path, "current", NAMES)
    add_version(tmp_path, "next", ["python3.16"])
    said = called(installed("python", tmp_path / "python", tmp_path), "-V")
    assert said == (0, f"{tmp_path}/lib/raft-chat/versions/{chosen} -V")


def test_command_advises_to_repeat_an_interrupted_installation(tmp_path: Path) -> None:
    # dpkg-reconfigure refuses a package that is not fully installed.
    code, said = called(installed("python", tmp_path / "python", tmp_path))
    assert (code, "interrupted, repeat it" in said) == (3, True)


def test_command_names_the_pythons_that_it_needs_if_none_is_left(tmp_path: Path) -> None:
    add_pythons(tmp_path, "3.16")
    add_version(tmp_path, "current", NAMES)
    code, said = called(installed("python", tmp_path / "python", tmp_path))
    assert (code, said.partition(",")[0]) == (127, "raft-chat 1.0.0 needs Python 3.11 to 3.14")


@pytest.mark.parametrize(
    ("versions", "is_refused"),
    [
        ([], False),
        ([(3, 11, "final")], False),
        ([(3, 9, "final"), (3, 12, "final")], False),
        ([(3, 10, "final")], True),
        ([(3, 10, "final"), (3, 11, "candidate")], True),
    ],
)
def test_installation_is_refused_only_where_all_pythons_are_too_old(tmp_path, versions, is_refused) -> None:
    for number, (major, minor, level) in enumerate(versions):
        pretending = (
            f"import sys; sys.version = '{major}.{minor}.0'; "
            f"sys.version_info = type('Version', (tuple,), {{'releaselevel': '{level}'}})(({major}, {minor}))"
        )
        script = f'#!/bin/sh\nexec {sys.executable} -ISc "{pretending}; $3" $4\n'
        path = write_script(tmp_path / f"bin/python{major}.{minor}", script)
        if number == 0:
            (tmp_path / "bin/python3").symlink_to(path)
    code, said = called(installed("preinst", tmp_path / "preinst", tmp_path), "install")
    assert (code, "this system has 3.10.0" in said) == (int(is_refused), is_refused)


def test_messages_name_the_commands_of_rpm_only_where_that_package_is_installed(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(package_manager, "_RPM_RESUME", str(script := tmp_path / "configure"))
    assert package_manager.package_commands().resume == "dpkg-reconfigure raft-chat"
    script.touch()
    assert package_manager.package_commands().resume == str(script)
