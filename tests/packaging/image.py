"""Builds the Containerfile with buildah, which needs no container engine, and without any registry."""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path
from typing import Any, NamedTuple

from tests.packaging.installing import ENVIRONMENT, run
from tests.packaging.roots import debian, require_root
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT

BASE = "docker.io/library/debian:12-slim"
"""The image that the Containerfile begins with. Here a root directory from debootstrap gets that name."""
PIP_SETTINGS = "/etc/xdg/pip"
"""Where this machine's settings for pip are mounted during the build, so that they do not become part of the image."""
OF_THIS_MACHINE = ("etc/hosts", "etc/hostname", "etc/resolv.conf", "etc/pip-ca.pem")


class Image(NamedTuple):
    root: Path
    config: dict[str, Any]
    """What the image tells an engine, in Docker's format: User, Env, Entrypoint, Cmd, Healthcheck and others."""


def build(directory: Path) -> Image:
    """Build the image from the checkout, as an operator does. buildah keeps its storage in `directory`."""
    require_root()
    require("buildah")
    directory.mkdir()

    def buildah(*arguments: object) -> str:
        storage = ("--storage-driver", "vfs", "--root", directory / "storage", "--runroot", directory / "run")
        return run("unshare", "--mount", "buildah", *storage, *arguments, TMPDIR=str(directory)).strip()

    base = debian("bookworm", directory / "base")
    for name in OF_THIS_MACHINE:
        (base / name).unlink(missing_ok=True)
    for name in ("var/cache/apt", "var/lib/apt/lists"):
        shutil.rmtree(base / name)
        (base / name).mkdir()
    buildah("from", "--name", "base", "scratch")
    buildah("add", "--quiet", "base", base, "/")
    buildah("commit", "--rm", "--format", "docker", "base", BASE)
    buildah(
        *("build", "--isolation", "chroot", "--format", "docker", "--pull-never"),
        *("--volume", f"{_pip_settings(directory / 'pip')}:{PIP_SETTINGS}:ro"),
        *("--build-arg", f"CFLAGS={ENVIRONMENT['CFLAGS']}"),
        *("--file", ROOT / "Containerfile", "--tag", "raft-chat", ROOT),
    )
    buildah("from", "--pull-never", "--name", "built", "raft-chat")
    described = json.loads(buildah("inspect", "--type", "image", "raft-chat"))
    # With vfs, this is a plain directory, which outlasts the mount namespace.
    return Image(Path(buildah("mount", "built")), described["Docker"]["config"])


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
