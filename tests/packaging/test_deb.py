"""The Debian package's content, and its installation on a Debian without Python or systemd: `make wheels-test`."""

from __future__ import annotations

import re
import shutil
import sys
from importlib.metadata import distributions
from pathlib import Path

import pytest

from raftchat import __version__
from scripts.release.building import files_in
from tests.packaging import debs
from tests.packaging.installing import run
from tests.packaging.roots import debian, inside
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT
from tests.support.sample_files import docx, pdf

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(1800)]

READ_DOCUMENT = """
import asyncio
from raftchat.config import Config
from raftchat.server.core.files.text_reading import read_in_child
print(asyncio.run(read_in_child(Config(), open("/document", "rb"))).beginning)
"""


def test_lintian_finds_no_error_that_is_not_explained() -> None:
    require("lintian")
    run("lintian", "--fail-on", "error", debs.built())


def test_package_has_pinned_dependencies_their_licences_and_no_build_paths(tmp_path: Path) -> None:
    run("dpkg-deb", "--raw-extract", debs.built(), tmp_path)
    home = tmp_path / "usr/lib/raft-chat/packaged"
    pins = (ROOT / "constraints.txt").read_text().lower().replace("_", "-").split()
    credits = (tmp_path / "usr/share/doc/raft-chat/copyright").read_text()
    bundled = list(distributions(path=[str(home / "lib/site-packages")]))
    assert len(bundled) > 25
    for each in bundled:
        assert f"{each.name}=={each.version}".lower().replace("_", "-") in pins
        assert (home / credits.split(f"\n{each.name} {each.version}: ")[1].splitlines()[1].strip()).is_file()
    for name in ("python", "openssl", "libexpat"):
        assert (home / credits.split(f"\n{name} ")[1].splitlines()[1].strip()).is_file()
    paths = [f"{ROOT}/build", f"{ROOT}/src", sys.prefix]
    for file in files_in(tmp_path):
        assert not [path for path in paths if path.encode() in file.read_bytes()], file
    manual = "".join(page.read_text() for page in ROOT.glob("docs/*/*.md"))
    for name in re.findall(r"deploy/(?!compose|package|alerts\.test|test_)([\w/.-]*\w)", manual):
        assert (tmp_path / "usr/share/raft-chat" / name).exists()


def test_dependencies_suffice_on_a_minimal_debian_and_a_purge_leaves_nothing(tmp_path: Path) -> None:
    root = debian("bookworm", tmp_path / "root")
    shutil.copy(debs.built(), root / "package.deb")

    def shell(script: str) -> str:
        return run(*inside(root), "sh", "-ec", script)

    said = shell("umask 077; apt-get update; apt-get install -y --no-install-recommends /package.deb")
    assert "raft-chat service install" in said
    assert __version__ in run(*inside(root, user="65534:65534"), "raft-chat", "version")
    shell("raft-chat --help; /usr/lib/raft-chat/python -c 'import acme.client, lxml.etree, uvloop, webauthn'")
    for document in (pdf("Café"), docx("Café"), "Un Café à la crème, s'il vous plaît".encode("cp1252")):
        (root / "document").write_bytes(document)
        assert "Café" in run(*inside(root), "/usr/lib/raft-chat/python", "-c", READ_DOCUMENT)
    assert not shell("command -v gcc pip pip3 python3 || true; dpkg --verify raft-chat")
    assert "warning" not in shell("dpkg --purge raft-chat")
    assert not shell("find /etc /usr /lib/ -name '*raft-chat*'")
