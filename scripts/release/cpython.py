"""Downloads Python from conda-forge. It builds the release, and the packages and the image bring a trimmed copy."""

from __future__ import annotations

import asyncio
import functools
import json
import platform
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

from .building import GLIBC_MINOR, KEPT, PYTHON, PYTHON_VERSION, progress, run, write
from .licences import Library

FOLDER = "cpython"
"""The copy's name in a version of the package."""
WITH_OPENSSL = "openssl"
"""A folder of the copy, with OpenSSL in `lib`, and a hard link to the interpreter in `bin`.

The interpreter looks for libraries in `../lib`. Started by that link it loads this OpenSSL, otherwise the system's.
"""
_PREFIX = f"/usr/lib/raft-chat/current/{FOLDER}"
"""The install prefix in the binaries. Python runs from any folder, but OpenSSL looks for CA certificates only here."""
_AUTHORITIES = {"certs": "/etc/ssl/certs", "cert.pem": "/etc/pki/tls/certs/ca-bundle.crt"}
"""Links to the system's CA certificates: the folder of Debian and openSUSE, and the file of Enterprise Linux."""
_SUBDIRS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}
_LIBRARIES = ("bzip2", "libexpat", "libffi", "liblzma", "libmpdec", "libsqlite", "libzlib", "openssl", "zstd")
"""The conda packages whose libraries the trimmed standard library loads."""
_UNNEEDED = shutil.ignore_patterns(
    *("__pycache__", "site-packages", "config-*", "*.orig", "_sysconfigdata_*_conda*", "ensurepip", "venv"),
    *("test", "_test*", "_ctypes_test*", "_xx*", "xx*", "idlelib", "tkinter", "_tkinter*", "turtle*", "pydoc_data"),
    *("curses", "_curses*", "readline*", "_uuid*", "macholib"),
)
_OF_SYSTEM = re.compile(r"(ld-linux-.*|lib(c|dl|gcc_s|m|pthread|rt|util))\.so\.\d")


@functools.cache
def downloaded(machine: str) -> Path:
    """Return the folder of the newest Python for that processor. Each build asks anew, because of security fixes."""
    progress(f"downloading Python {PYTHON_VERSION} for {machine}")
    asyncio.run(install(prefix := KEPT / f"{PYTHON}-{machine}", machine, seen_at=_PREFIX))
    return prefix


def interpreter() -> Path:
    """Return the Python that gives the headers, picks the dependencies and compiles the bytecode."""
    return downloaded(platform.machine()) / "bin" / PYTHON


async def install(prefix: Path, machine: str, *, seen_at: str) -> None:
    """Bring a whole Python in `prefix` up to date. `seen_at`: the path at which it will run."""
    import rattler  # Late, because only a release installs it.

    system = [
        rattler.GenericVirtualPackage(rattler.PackageName(name), rattler.Version(version), rattler.BuildString("0"))
        for name, version in {"__unix": "0", "__linux": "4.18", "__glibc": f"2.{GLIBC_MINOR}"}.items()
    ]
    # Without "python-gil", the newest build may be a free-threaded one, whose modules fit no system's Python.
    # SQLite's builds with lower numbers need 40 MB of ICU.
    wanted = [f"python {PYTHON_VERSION}.*", "python-gil", 'libsqlite[build_number=">=100"]']
    subdir = rattler.Subdir(_SUBDIRS[machine])
    records = await rattler.solve(["conda-forge"], wanted, platforms=[subdir, "noarch"], virtual_packages=system)
    await rattler.install(
        records, prefix, KEPT / "conda", platform=subdir, alternative_target_prefix=seen_at, show_progress=False
    )


def copy_trimmed(machine: str, target: Path) -> list[Library]:
    """Create `target` with what a server needs of Python, without bytecode. Return the list for the licences."""
    source, modules = downloaded(machine), target / "lib" / PYTHON
    shutil.copytree(source / "lib" / PYTHON, modules, ignore=_UNNEEDED)
    (target / "bin").mkdir()
    shutil.copy(source / "bin" / PYTHON, target / "bin")
    for settings in modules.glob("_sysconfigdata*.py"):
        write(settings, settings.read_text().replace(f"{_PREFIX}/share/", "/usr/share/"))  # The time zones.

    for folder in ("ssl", f"{WITH_OPENSSL}/bin", f"{WITH_OPENSSL}/lib"):
        (target / folder).mkdir(parents=True)
    for name, place in _AUTHORITIES.items():
        (target / "ssl" / name).symlink_to(place)
    records = {each["name"]: each for each in map(json.loads, map(Path.read_text, source.glob("conda-meta/*.json")))}
    owners = {file: name for name in _LIBRARIES for file in records[name]["files"]}
    programs = [target / "bin" / PYTHON, *modules.glob("lib-dynload/*.so")]
    for program in programs:  # The list grows meanwhile.
        # Unlike `strip`, it knows all processors.
        run("eu-strip", program)
        for name in _needed_by(program):
            if (owner := owners.get(f"lib/{name}")) is None:
                sys.exit(f"{program.name} needs {name}, whose package is not among the libraries in {__file__}")
            if not (copy := target / (WITH_OPENSSL if owner == "openssl" else "") / "lib" / name).exists():
                programs.append((source / "lib" / name).copy(copy))
    (target / WITH_OPENSSL / "bin" / PYTHON).hardlink_to(programs[0])

    bundled = []
    for name in ("python", *_LIBRARIES):
        record, texts = records[name], target / "licences" / name
        # SQLite is in the public domain, and has no such text.
        if name != "libsqlite":
            shutil.copytree(Path(record["extracted_package_dir"], "info/licenses"), texts)
        bundled.append(Library(name, record["version"], record["license"], sorted(texts.glob("*"))))
    return bundled


def _needed_by(program: Path) -> Iterator[str]:
    """Yield the libraries that it loads, except those that every system has."""
    for name in re.findall(r"NEEDED +Shared library: \[(.*)\]", run("eu-readelf", "--dynamic", program, LC_ALL="C")):
        if not _OF_SYSTEM.fullmatch(name):
            yield name
