"""The wheels in dist/, on systems that have Python and no compiler. `make wheels-test` runs this."""

from __future__ import annotations

import os
import platform
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.packaging.installing import released_wheel, run
from tests.packaging.roots import add_python, connect, debian, inside, require_root
from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]

NATIVE = platform.machine()
FOREIGN = "aarch64" if NATIVE == "x86_64" else "x86_64"
EMULATED_START_S = 300
"""An emulated Python imports a node's modules many times slower."""


def first_message(root: Path, python: str, wheel: Path) -> str:
    """Install, start and post. Says how long that took."""
    assert not list(root.glob("usr/bin/*cc"))
    shutil.copy(wheel, root)
    began_s = time.monotonic()
    run(*inside(root), python, "-m", "venv", "/opt/raft-chat")
    run(*inside(root), "/opt/raft-chat/bin/pip", "install", f"/{wheel.name}")
    with Cluster(1, command=[*inside(root), "/opt/raft-chat/bin/raft-chat"]) as cluster:
        node = cluster.start()[1]
        node.must_post("general", "hello")
        took_s = time.monotonic() - began_s
        assert node.texts("general") == ["hello"]
        assert "<!doctype html>" in node.get("/").text
    library = run(*inside(root), python, "-c", "import os; print(os.confstr('CS_GNU_LIBC_VERSION'))").strip()
    return f"{library}: {took_s:.0f} s from {wheel.name} to the first message"


def oldest_system(directory: Path, machine: str) -> tuple[Path, Path]:
    """Install Python 3.14 and Enterprise Linux 8's glibc from conda-forge. Return Python's prefix and the sysroot."""
    require("micromamba")
    subdir = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}[machine]
    create = ("micromamba", "create", "-qy", "--prefix", directory, "--platform", subdir, "--channel", "conda-forge")
    run(*create, "--always-copy", "python=3.14", "python-gil", f"sysroot_{subdir}=2.28")
    return directory, directory / f"{machine}-conda-linux-gnu/sysroot"


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_in_an_empty_debian(suite: str, tmp_path: Path, figure: Callable[[str], None]) -> None:
    wheel = released_wheel(NATIVE)
    add_python(root := debian(suite, tmp_path / "root"))
    figure(f"Debian {suite}, {first_message(root, 'python3.14', wheel)}")


def test_on_the_oldest_c_library(tmp_path: Path, figure: Callable[[str], None]) -> None:
    require_root()
    wheel = released_wheel(NATIVE)
    prefix, root = oldest_system(tmp_path / "python", NATIVE)
    root = root.rename(tmp_path / "root")
    os.renames(prefix, f"{root}{prefix}")
    for name in ("dev", "etc", "proc"):
        (root / name).mkdir(exist_ok=True)
    connect(root)
    said = first_message(root, f"{prefix}/bin/python3", wheel)
    assert said.startswith("glibc 2.28:")
    figure(said)


@pytest.fixture
def emulated_python(tmp_path: Path) -> Path:
    """Of the other machine, with the wheel. It takes this script for itself, so its children are emulated, too."""
    require(f"qemu-{FOREIGN}-static")
    wheel = released_wheel(FOREIGN)
    prefix, root = oldest_system(tmp_path / "python", FOREIGN)
    run(
        *(sys.executable, "-m", "pip", "install", "--target", prefix / "lib/python3.14/site-packages"),
        *(f"--platform=manylinux_2_{minor}_{FOREIGN}" for minor in range(17, 29)),
        *("--python-version=3.14", "--only-binary=:all:", wheel, "pytest", "pytest-timeout", "hypothesis"),
        *("psutil", "trustme"),
    )
    script = prefix / "bin/emulated"
    script.write_text(f'#!/bin/sh\nexec qemu-{FOREIGN}-static -L {root} -0 {script} {prefix}/bin/python3.14 "$@"\n')
    script.chmod(0o755)
    command = script.with_name("raft-chat")  # Tests start nodes by it, and `--target` has put it elsewhere.
    command.write_text(f'#!/bin/sh\nexec {script} -m raftchat "$@"\n')
    command.chmod(0o755)
    assert run(script, "-c", "import platform; print(platform.machine())").strip() == FOREIGN
    return script


def test_the_other_machines_wheel_under_qemu(emulated_python: Path, figure: Callable[[str], None]) -> None:
    """It reads the released formats, and is a member of one cluster with this machine's nodes."""
    options = ("-q", "-p", "no:cacheprovider", "-m", "not deep")
    said = run(
        emulated_python,
        "-m",
        "pytest",
        *options,
        "tests/nodes/releases/formats",
        "tests/unit/chat/test_keys.py",
        cwd=ROOT,
    )
    figure(f"{FOREIGN}: {said.splitlines()[-1]}")
    with Cluster(3, "--election-timeout", "3s", "--segment-size", "1MiB") as cluster:
        foreign = cluster[1]
        foreign.command = [str(emulated_python), "-m", "raftchat", *foreign.command[1:]]
        foreign.environment = {"PYTHONPATH": ""}
        for node in cluster:
            node.start()
        for node in cluster:
            node.wait_ready(EMULATED_START_S)
        texts = [f"{number} grün 上海 {'m' * 20_000}" for number in range(120)]
        for number, text in enumerate(texts):
            cluster[number % 3 + 1].must_post("general", text)
        foreign.kill()
        foreign.start()
        foreign.wait_ready(EMULATED_START_S)
        cluster[2].kill()
        wait_for("the two others go on", lambda: foreign.post("other", "hello").status_code == 201, 60)
        assert foreign.texts("general", limit=1000) == cluster[3].texts("general", limit=1000) == texts
        assert len(foreign.get("/search", q="77 GRUN 上海").json()) == 1
        command("verify", foreign.data_dir)
