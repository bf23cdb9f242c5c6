"""Tests the package's shell scripts, and which Python apt keeps for it. A temporary folder replaces /usr and /run."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.common import package_manager
from raftchat.supervisor.service_manager import WAITING
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT

# Each of these runs before the probe of choose-python, and makes the test's interpreter look like another one.
SUITABLE = "pass"
OLD_OPENSSL = "import _ssl; _ssl.OPENSSL_VERSION_INFO = (1, 1, 1)"
INCOMPLETE = "import sys; sys.modules['_sqlite3'] = None"
CANDIDATE = "import sys, types; sys.version_info = types.SimpleNamespace(releaselevel='candidate')"


def write_script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def installed(name: str, place: Path, usr: Path) -> Path:
    text = (ROOT / "deploy/package" / name).read_text().replace("/usr/", f"{usr}/").replace("/run/", f"{usr}/")
    return write_script(place, text.replace("@PYTHON_VERSION@", "3.14"))


def called(script: Path, *arguments: str) -> tuple[int, str]:
    done = subprocess.run([script, *arguments], capture_output=True, text=True)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def add_version(usr: Path, link: str, pythons: dict[str, str | None]) -> None:
    """Install a version of the package under `link`, with fake interpreters that print their path and arguments.

    `pythons` maps each interpreter's name to the code that runs before the probe, or to None for a dangling link.
    """
    folder = installed("choose-python", usr / "lib/raft-chat/versions" / link / "bin/python", usr).parent
    for name, disguise in pythons.items():
        (folder / name).symlink_to(program := usr / "bin" / link / name)
        if disguise:
            probe = f'[ "$1" != -ISc ] || exec {sys.executable} -ISc "{disguise}; $2"'
            write_script(program, f'#!/bin/sh\n{probe}\necho "$0" "$@"\n')
    (usr / "lib/raft-chat" / link).symlink_to(folder.parent)


@pytest.mark.parametrize(
    ("of_system", "bundled", "chosen"),
    [
        (SUITABLE, SUITABLE, "python3.14"),
        (None, SUITABLE, "python-bundled"),
        (INCOMPLETE, SUITABLE, "python-bundled"),
        (CANDIDATE, SUITABLE, "python-bundled"),
        (None, OLD_OPENSSL, "python-openssl"),
    ],
    ids=["system Python", "no system Python", "no sqlite3", "release candidate", "old system OpenSSL"],
)
def test_suitable_python_and_openssl_of_the_system_are_preferred(tmp_path, of_system, bundled, chosen) -> None:
    add_version(tmp_path, "current", {"python3.14": of_system, "python-bundled": bundled, "python-openssl": SUITABLE})
    said = called(installed("python", tmp_path / "python", tmp_path), "-V")
    assert said == (0, f"{tmp_path}/lib/raft-chat/versions/current/bin/{chosen} -V")


def test_next_version_starts_if_the_current_version_has_lost_its_python(tmp_path: Path) -> None:
    add_version(tmp_path, "current", {"python3.11": None})
    add_version(tmp_path, "next", {"python-openssl": SUITABLE})
    said = called(installed("python", tmp_path / "python", tmp_path), "-V")
    assert said == (0, f"{tmp_path}/lib/raft-chat/versions/next/bin/python-openssl -V")


STARTING = "Job=7\nSubState=start\nStatusText="


@pytest.mark.parametrize(
    ("state", "present", "waits"),
    [
        (STARTING, None, True),
        (f"SubState=running\nStatusText={WAITING}\nJob=", None, True),
        (f"Job=\nSubState=dead\nStatusText={WAITING}", None, False),
        ("Job=\nSubState=auto-restart\nStatusText=", None, False),
        (STARTING, "lib/raft-chat/previous", False),
        (STARTING, "raft-chat-configured", False),
    ],
    ids=["starting", "no majority", "stopped", "crashed", "failed upgrade", "new package"],
)
def test_upgrade_at_a_boot_waits_only_for_a_node_that_may_get_ready(tmp_path, monkeypatch, state, present, waits):
    add_version(tmp_path, "current", {"python-openssl": SUITABLE})
    if present:
        (tmp_path / present).touch()
    (shown := tmp_path / "state").write_text(state)
    write_script(tmp_path / "path/systemctl", f"#!/bin/sh\ncat {shown}\n")
    write_script(tmp_path / "path/sleep", f"#!/bin/sh\necho 'Job=\nSubState=running' >{shown}\necho It serves.\n")
    monkeypatch.setenv("PATH", str(tmp_path / "path"), prepend=os.pathsep)
    code, said = called(installed("manage", tmp_path / "manage", tmp_path), "upgrade")
    assert (code, said.endswith("raftchat.cli.package upgrade"), "It serves." in said) == (0, True, waits)


def test_autoremove_keeps_the_python_that_was_installed_for_an_earlier_release(tmp_path: Path) -> None:
    """The node runs on that Python until its turn to restart, which may come long after the new package."""
    require("apt-get")
    control = (ROOT / "deploy/package/control").read_text().splitlines()
    # Only Python is present, so the other dependencies are left out.
    relations = "".join(f"{line}\n" for line in control if line.startswith(("Recommends:", "Suggests:")))
    packages = {"raft-chat": relations, "python3": "Depends: python3.11\n", "python3.11": "", "unneeded": ""}
    common = "Architecture: all\nVersion: 1\nStatus: install ok installed\n"
    (tmp_path / "status").write_text("".join(f"Package: {name}\n{common}{more}\n" for name, more in packages.items()))
    automatic = [f"Package: {name}\nAuto-Installed: 1\n\n" for name in packages if name != "raft-chat"]
    (tmp_path / "extended_states").write_text("".join(automatic))
    (config := tmp_path / "apt.conf").write_text(
        f'Dir "{tmp_path}"; Dir::State "{tmp_path}"; Dir::State::status "{tmp_path}/status";\n'
    )
    plan = subprocess.check_output(["env", f"APT_CONFIG={config}", "apt-get", "--simulate", "autoremove"], text=True)
    assert [line.split()[1] for line in plan.splitlines() if line.startswith("Remv ")] == ["unneeded"]


def test_command_advises_to_repeat_an_interrupted_installation(tmp_path: Path) -> None:
    # dpkg-reconfigure refuses a package that is not fully installed.
    code, said = called(installed("python", tmp_path / "python", tmp_path))
    assert (code, "interrupted, repeat it" in said) == (3, True)


def test_messages_name_the_commands_of_rpm_only_where_that_package_is_installed(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(package_manager, "_RPM_RESUME", str(script := tmp_path / "configure"))
    assert package_manager.package_commands().resume == "dpkg-reconfigure raft-chat"
    script.touch()
    assert package_manager.package_commands().resume == str(script)
