"""Gives an engine the images: that of a release, the Containerfile's, and one like the last release's."""

from __future__ import annotations

import os
import platform
import shutil
from pathlib import Path

import pytest

from tests.packaging.containers import Engine
from tests.packaging.installing import ENVIRONMENT, run
from tests.packaging.roots import add_python, debian
from tests.support.released import LATEST
from tests.support.repository import ROOT

BASE = "docker.io/library/python:3.14-slim"
"""The Containerfile's base image. The tests use no registry, so they give this tag to a Debian with Python added."""
PIP_SETTINGS = "/etc/xdg/pip"
"""Where this machine's settings for pip are mounted during the build, so that they do not become part of the image."""
OF_THIS_MACHINE = ("etc/hosts", "etc/hostname", "etc/resolv.conf", "etc/pip-ca.pem")


def load(engine: Engine, architecture: str = "") -> None:
    """Load the image that `make release` has left, by default for this machine. Skips the test if there is none."""
    architecture = architecture or {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
    if not (archives := list(ROOT.glob(f"dist/raft-chat-*-image-{architecture}.tar"))):
        pytest.skip("dist/ has no image: make image")
    engine.podman("load", "--input", *archives)


def build(engine: Engine, tag: str, directory: Path) -> None:
    """Build the Containerfile from the checkout, as an operator does. `directory` is for temporary files."""
    add_python(base := debian("trixie", directory / "base"))
    (base / "usr/local/bin/python3").symlink_to("python3.14")
    for name in OF_THIS_MACHINE:
        (base / name).unlink(missing_ok=True)
    for name in ("var/cache/apt", "var/lib/apt/lists"):
        shutil.rmtree(base / name)
        (base / name).mkdir()
    run("tar", "-C", base, "-cf", directory / "base.tar", ".")
    engine.podman("import", directory / "base.tar", BASE)
    engine.build(
        *("--volume", f"{_pip_settings(directory / 'pip')}:{PIP_SETTINGS}:ro"),
        *("--build-arg", f"CFLAGS={ENVIRONMENT['CFLAGS']}"),
        *("--file", ROOT / "Containerfile", "--tag", tag, ROOT),
    )


def build_last_release(engine: Engine, built: str, tag: str, directory: Path) -> None:
    """Build a stand-in for the last release's image, as `tag`: the image `built` with that release's code in it."""
    packages = "/opt/raft-chat/lib/python3.14/site-packages"
    shutil.copytree(LATEST.build() / "raftchat", directory / "released/raftchat")
    shutil.copytree(LATEST.build().with_name("web"), directory / "released/raftchat/web", dirs_exist_ok=True)
    (directory / "released/Containerfile").write_text(
        f"FROM {built}\nUSER 0\nRUN rm -r {packages}/raftchat\nCOPY raftchat {packages}/raftchat\nUSER 12380:12380\n"
    )
    engine.build("--tag", tag, directory / "released")


def _pip_settings(directory: Path) -> Path:
    """Write settings with which pip gets its packages the way that they come to this machine."""
    directory.mkdir()
    text = "[global]\n"
    if index := os.environ.get("PIP_INDEX_URL"):
        text += f"index-url = {index}\n"
    if certificates := os.environ.get("PIP_CERT"):
        shutil.copy(certificates, directory / "ca.pem")
        text += f"cert = {PIP_SETTINGS}/ca.pem\n"
    (directory / "pip.conf").write_text(text)
    return directory
