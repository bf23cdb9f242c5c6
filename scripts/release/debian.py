"""Makes the files of a small Debian for any processor, by unpacking its packages. Needs no root, and runs none of them.

apt works in a folder of its own, and checks Debian's signatures. Of this machine's settings it takes only the proxies.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from pathlib import Path

from .building import KEPT, progress, run, write

SUITE = "trixie"
_SIGNED = "[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
_SOURCES = f"""\
deb {_SIGNED} http://deb.debian.org/debian {SUITE} main
deb {_SIGNED} http://deb.debian.org/debian {SUITE}-updates main
deb {_SIGNED} http://deb.debian.org/debian-security {SUITE}-security main
"""
_UNNEEDED = ("usr/share/man", "usr/share/info", "usr/share/locale", "usr/share/lintian")


def _download(names: Sequence[str], architecture: str, work: Path) -> list[Path]:
    """Return the newest versions of these packages, and of all that they depend on."""
    lists = KEPT / f"apt-{architecture}"
    for folder in (lists / "partial", work / "archives/partial", work / "etc/apt.conf.d", work / "etc/preferences.d"):
        folder.mkdir(parents=True, exist_ok=True)
    write(work / "etc/sources.list", _SOURCES)
    write(work / "status", "")
    settings = {
        "Dir::Etc": work / "etc",
        "Dir::State": work,
        "Dir::State::lists": lists,
        "Dir::State::status": work / "status",
        "Dir::Cache": work,
        "APT::Architecture": architecture,
        "APT::Architectures": architecture,
        "APT::Install-Recommends": "false",
        "Acquire::Languages": "none",
        "Acquire::Retries": 3,
    }
    proxies = run("apt-config", "dump", "Acquire::http", "Acquire::https")
    write(work / "apt.conf", "".join(f'{name} "{value}";\n' for name, value in settings.items()) + f"{proxies}\n")
    # By default, apt would go on with the last build's lists, and the image would lack security fixes.
    run("apt-get", "update", "--error-on=any", APT_CONFIG=str(work / "apt.conf"))
    run("apt-get", "install", "--download-only", "--yes", *names, APT_CONFIG=str(work / "apt.conf"))
    return sorted(work.glob("archives/*.deb"))


def unpack(names: Sequence[str], architecture: str, root: Path, work: Path) -> None:
    """Fill `root` with these packages, a shell and the usual commands. `work`: an empty folder."""
    progress(f"downloading Debian's packages for {architecture}")
    basics = ("base-files", "base-passwd", "ca-certificates", "netbase", "libc-bin")
    commands = ("bash", "dash", "coreutils", "findutils", "grep", "gzip", "sed", "tar")
    status = ""
    for package in _download([*basics, *commands, *names], architecture, work):
        run("dpkg-deb", "--extract", package, root)
        status += f"{run('dpkg-deb', '--field', package)}\nStatus: install ok installed\n\n"
    # Scanners for vulnerabilities read this list.
    write(root / "var/lib/dpkg/status", status)
    for name in _UNNEEDED:
        shutil.rmtree(root / name, ignore_errors=True)
    _configure(root)


def _configure(root: Path) -> None:
    """Do the part of the packages' scripts that programs depend on."""
    for name in ("passwd", "group"):
        shutil.copy(root / f"usr/share/base-passwd/{name}.master", root / "etc" / name)
    shutil.copy(root / "usr/share/libc-bin/nsswitch.conf", root / "etc")
    authorities = sorted(root.glob("usr/share/ca-certificates/mozilla/*.crt"))
    write(root / "etc/ssl/certs/ca-certificates.crt", "".join(f"{each.read_text().strip()}\n" for each in authorities))
