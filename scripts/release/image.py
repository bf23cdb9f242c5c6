"""Packs dist/raft-chat-VERSION-image-ARCHITECTURE.tar, which `docker load` and `podman load` take.

It has the paths, the user and the settings of the Containerfile's image. But it is put together from Debian's packages,
conda-forge's Python and the wheel, so it needs no registry, no engine and no emulator.
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import sys
import tarfile
import tempfile
import time
import zipfile
from pathlib import Path
from typing import Any

from raftchat import __version__

from . import cpython, debian, wheels
from .building import KEPT, MACHINES, PYTHON, ROOT, progress, publish, run, write
from .tree import VENV_SETTINGS, dependencies

_HOME = "opt/raft-chat"
_USER_ID = 12380
_OF_USER = ("var/lib/raft-chat", "var/backups/raft-chat", "etc/raft-chat")
"""New volumes take their owner from these directories."""
_COMMAND = f"""\
#!/{_HOME}/bin/python3
import sys
from raftchat.cli import main
sys.exit(main())
"""


def _settings() -> dict[str, Any]:
    """Return what the Containerfile's last stage tells an engine, in Docker's format."""
    stage = (ROOT / "Containerfile").read_text().replace("\\\n", "").rpartition("\nFROM ")[2]
    given = dict(re.findall(r"^([A-Z]+) (.*)", stage, re.MULTILINE))
    ((start_s, check),) = re.findall(r"^--start-period=(\d+)s CMD (.*)", given["HEALTHCHECK"])
    return {
        "Env": given["ENV"].split(),
        "User": given["USER"],
        "Volumes": {given["VOLUME"]: {}},
        "ExposedPorts": {f"{given['EXPOSE']}/tcp": {}},
        "Healthcheck": {"Test": ["CMD", *json.loads(check)], "StartPeriod": int(start_s) * 10**9},
        "Entrypoint": json.loads(given["ENTRYPOINT"]),
        "Cmd": json.loads(given["CMD"]),
    }


def _add_python(root: Path, machine: str) -> None:
    """Add the bundled Python, but with Debian's OpenSSL, which vulnerability scanners find in dpkg's list."""
    cpython.copy_trimmed(machine, home := root / _HOME)
    for name in (cpython.WITH_OPENSSL, "ssl", "licences/openssl"):
        shutil.rmtree(home / name)
    offered = b"".join(each.read_bytes() for each in root.glob("usr/lib/*/libcrypto.so.*"))
    for module in home.glob(f"lib/{PYTHON}/lib-dynload/*.so"):
        for version in re.findall(rb"OPENSSL_\d+\.\d+\.\d+", module.read_bytes()):
            if version not in offered:
                sys.exit(f"{module.name} needs {version.decode()}, which Debian {debian.SUITE} lacks")
    write(home / "pyvenv.cfg", VENV_SETTINGS)
    for link in ("python", "python3"):
        (home / "bin" / link).symlink_to(PYTHON)


def _add_program(root: Path, machine: str) -> None:
    modules = root / _HOME / "lib" / PYTHON
    shutil.copytree(dependencies(machine), modules / "site-packages")
    with zipfile.ZipFile(wheels.built(machine)) as wheel:
        wheel.extractall(modules / "site-packages")
    write(root / _HOME / "bin/raft-chat", _COMMAND)
    # The node's user cannot write bytecode. Hashes, because an engine need not keep the times of files.
    compile_all = ("-I", "-m", "compileall", "-q", "-j0", "--invalidation-mode=unchecked-hash", "-s", root, "-p", "/")
    run(cpython.interpreter(), *compile_all, modules)


def _add_user(root: Path) -> None:
    entries = {"passwd": f"{_USER_ID}:{_USER_ID}::/{_OF_USER[0]}:/usr/sbin/nologin", "group": f"{_USER_ID}:"}
    for name, entry in entries.items():
        with (root / "etc" / name).open("a") as file:
            file.write(f"raft-chat:x:{entry}\n")
    for name in _OF_USER:
        (root / name).mkdir(parents=True)


def _as_in_image(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """Give a file an owner and a mode that do not depend on who builds."""
    member.uid = member.gid = _USER_ID if member.name in _OF_USER else 0
    member.uname = member.gname = ""
    if member.uid:
        member.mode = 0o700
    elif member.name in ("tmp", "var/tmp"):
        member.mode = 0o1777
    else:
        member.mode = 0o755 if member.mode & 0o100 else 0o644
    return member


def _write_archive(root: Path, architecture: str, archive: Path, *, is_quick: bool) -> None:
    """Write the format of `docker save`. That of OCI has no place for a health check."""
    (parts := archive.with_name("parts")).mkdir()
    with tarfile.open(parts / "layer.tar", "w", format=tarfile.GNU_FORMAT) as layer:
        for path in sorted(root.iterdir()):
            layer.add(path, path.name, filter=_as_in_image)
    with (parts / "layer.tar").open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    described = {
        "os": "linux",
        "architecture": architecture,
        "created": created,
        "config": _settings() | {"Labels": {"org.opencontainers.image.version": __version__}},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        "history": [{"created": created, "created_by": "make image"}],
    }
    write(parts / "config.json", json.dumps(described))
    tags = [f"raft-chat:{__version__}", "raft-chat:latest"]
    manifest = {"Config": "config.json", "RepoTags": tags, "Layers": ["layer.tar.gz"]}
    write(parts / "manifest.json", json.dumps([manifest]))
    # Only the layer is compressed. Debian 12's Podman cannot load a .tar.gz, and takes minutes for a .tar.xz.
    run("gzip", "-1" if is_quick else "-9", "layer.tar", cwd=parts)
    run("tar", "--owner=0", "--group=0", "-cf", archive, "manifest.json", "config.json", "layer.tar.gz", cwd=parts)


def pack(machine: str, *, is_quick: bool) -> None:
    """Needs the wheel in dist/. `is_quick`: compress only a little."""
    architecture = MACHINES[machine]
    with tempfile.TemporaryDirectory(dir=KEPT) as folder:
        work, root = Path(folder), Path(folder, "root")
        # Some wheels use the system's C++ library.
        debian.unpack(["libstdc++6", "tini", "tzdata"], architecture, root, work / "apt")
        progress(f"packing the image for {architecture}")
        _add_python(root, machine)
        _add_program(root, machine)
        _add_user(root)
        archive = work / f"raft-chat-{__version__}-image-{architecture}.tar"
        _write_archive(root, architecture, archive, is_quick=is_quick)
        publish(archive, f"raft-chat-*-image-{architecture}.tar")
