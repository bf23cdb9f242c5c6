"""Builds dist/raft-chat_VERSION_ARCHITECTURE.deb for the Debian or Ubuntu on which it runs.

The package holds a virtual environment of the system's Python, with the dependencies that constraints.txt pins.
deploy/debian/ has its other files. Downloads and compiled modules are kept in build/deb for the next build.
"""

from __future__ import annotations

import argparse
import email.utils
import gzip
import hashlib
import os
import shutil
import sys
import tempfile
import tomllib
from importlib.metadata import distributions
from pathlib import Path

from wheels import PINS, ROOT, run

PYTHON = Path("/usr/bin/python3").resolve()
KEPT = ROOT / "build/deb"
DEBIAN = ROOT / "deploy/debian"
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
ENVIRONMENT = "usr/lib/raft-chat/packaged"
DOCUMENTS = "usr/share/doc/raft-chat"
PLACES = {
    "raft-chat": "usr/bin/raft-chat",
    "python": "usr/lib/raft-chat/python",
    "manage": "usr/lib/raft-chat/manage",
    "raft-chat-upgrade.service": "lib/systemd/system/raft-chat-upgrade.service",
    "needrestart.conf": "etc/needrestart/conf.d/raft-chat.conf",
    "lintian-overrides": "usr/share/lintian/overrides/raft-chat",
    **{name: f"DEBIAN/{name}" for name in ("control", "conffiles", "preinst", "postinst", "prerm", "postrm")},
}
"""Where each file of deploy/debian goes."""


def downloaded(name: str, requirements: list[str]) -> Path:
    """Return a folder with these packages in their pinned versions."""
    key = hashlib.sha256(repr((PYTHON, requirements, PINS.read_text())).encode()).hexdigest()[:8]
    folder = KEPT / f"{name}-{key}"
    if not folder.exists():
        print(f"downloading the {name}", flush=True)
        for outdated in KEPT.glob(f"{name}-*"):
            shutil.rmtree(outdated)
        pip, partial = (sys.executable, "-m", "pip", "--python", PYTHON), folder.with_suffix(".incomplete")
        run(*pip, "install", "--no-compile", "--only-binary=:all:", "-c", PINS, "--target", partial, *requirements)
        shutil.rmtree(partial / "bin", ignore_errors=True)
        partial.rename(folder)
    return folder


def compiled() -> Path:
    """Return the Python package, compiled in a copy of the sources: the checkout's modules may be another Python's."""
    tools, copy = downloaded("tools", PROJECT["build-system"]["requires"]), KEPT / "sources"
    print("compiling the C modules that have changed", flush=True)
    shutil.rmtree(copy / "src", ignore_errors=True)
    shutil.copytree(ROOT / "src/raftchat", copy / "src/raftchat", ignore=shutil.ignore_patterns("*.so", "__pycache__"))
    for name in ("setup.py", "pyproject.toml", "README.md", "LICENSE"):
        shutil.copy2(ROOT / name, copy)
    run(PYTHON, "-S", "setup.py", "build_ext", "--inplace", cwd=copy, PYTHONPATH=str(tools), LDFLAGS="-s")
    return copy / "src/raftchat"


def files_in(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())


def checksums(folder: Path) -> str:
    """List the files as md5sum does."""
    digests = {path: hashlib.md5(path.read_bytes(), usedforsecurity=False) for path in files_in(folder)}
    return "".join(f"{digest.hexdigest()}  {path.relative_to(folder)}\n" for path, digest in digests.items())


def write(path: Path, content: str | bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)


def add_bytecode(folder: Path) -> None:
    """Compile what has changed, without this machine's paths. On a server, the node's account cannot write bytecode."""
    run(PYTHON, "-I", "-m", "compileall", "-q", "-s", folder, folder)


def add_environment(home: Path) -> Path:
    """Create a virtual environment that works wherever it is copied to. Return its site-packages."""
    packages = home / "lib" / PYTHON.name / "site-packages"
    unneeded = shutil.ignore_patterns("*.pyx", "*.px[di]", "*.[ch]", ".*")
    add_bytecode(dependencies := downloaded("dependencies", PROJECT["project"]["dependencies"]))
    shutil.copytree(dependencies, packages, ignore=unneeded)
    shutil.copytree(compiled(), packages / "raftchat", ignore=unneeded)
    shutil.copytree(ROOT / "web", packages / "raftchat/web", ignore=unneeded)
    add_bytecode(packages)
    write(home / "pyvenv.cfg", f"home = {PYTHON.parent}\ninclude-system-site-packages = false\n")
    (home / "bin").mkdir()
    (home / "bin/python").symlink_to(PYTHON)
    return packages


def licences(packages: Path) -> str:
    """Return the text of `copyright`: our licence, and where that of each bundled package is."""
    text = f"{(ROOT / 'LICENSE').read_text()}\nThis package bundles the following software. The paths of the licences"
    text += f" begin at\n/{ENVIRONMENT}/lib/{PYTHON.name}/site-packages.\n"
    for each in sorted(distributions(path=[str(packages)]), key=lambda each: each.name.lower()):
        found = [file for file in each.files or () if file.name.upper().startswith(("LICEN", "COPYING", "NOTICE"))]
        if not found:
            sys.exit(f"{each.name} comes without the text of its licence, so it cannot be bundled")
        text += f"\n{each.name} {each.version}\n" + "".join(f"  {file}\n" for file in found)
    of_page = sorted([*packages.glob("raftchat/web/**/*LICENSE*"), *packages.glob("raftchat/**/libraries/*.zip")])
    text += "\nThe web client's libraries (each archive holds its licence)\n"
    return text + "".join(f"  {file.relative_to(packages)}\n" for file in of_page)


def libraries_needed(packages: Path) -> str:
    """Return the Debian packages that the compiled modules are linked with, as `Depends` lists them."""
    with tempfile.TemporaryDirectory() as work:
        write(Path(work, "debian/control"), "")
        found = run("dpkg-shlibdeps", "-O", *packages.rglob("*.so"), cwd=Path(work))
    return found.removeprefix("shlibs:Depends=")


def assemble(tree: Path) -> None:
    """Put the package's files into `tree`."""
    home = tree / ENVIRONMENT
    packages = add_environment(home)
    question = "import raftchat.cli.serve, raftchat.config as c; print(raftchat.__version__, c.FEATURE_LEVEL)"
    version, level = run(home / "bin/python", "-IBc", question).split()
    write(home / "feature-level", f"{level}\n")
    # The content is part of the name, because two builds may have the same version number.
    write(home / "build", f"{version}-{hashlib.sha256(checksums(home).encode()).hexdigest()[:8]}\n")

    # Debian requires an address. The project has none, and `.invalid` is reserved for saying so.
    name, address = os.environ.get("DEBFULLNAME", "raft-chat contributors"), os.environ.get("DEBEMAIL")
    maintainer = f"{name} <{address or 'nobody@raft-chat.invalid'}>"
    shutil.copytree(ROOT / "docs", tree / DOCUMENTS / "docs")
    unneeded = shutil.ignore_patterns("debian", "compose*", "*.test.yml")
    shutil.copytree(ROOT / "deploy", tree / "usr/share/raft-chat", ignore=unneeded)
    write(tree / DOCUMENTS / "copyright", licences(packages))
    entry = f"raft-chat ({version}) unstable; urgency=medium\n\n  * NEWS.gz lists the changes.\n\n"
    entry += f" -- {maintainer}  {email.utils.formatdate(localtime=True)}\n"
    write(tree / DOCUMENTS / "changelog.gz", gzip.compress(entry.encode(), mtime=0))
    write(tree / DOCUMENTS / "NEWS.gz", gzip.compress((ROOT / "CHANGELOG.md").read_bytes(), mtime=0))

    for path in files_in(tree):
        path.chmod(0o644)
    (tree / "DEBIAN").mkdir()
    values = {
        "VERSION": version,
        "FEATURE_LEVEL": level,
        "MAINTAINER": maintainer,
        "ARCHITECTURE": run("dpkg", "--print-architecture"),
        "DEPENDS": f"{PYTHON.name}, {libraries_needed(packages)}",
        "SIZE": run("du", "-sk", tree).split()[0],
    }
    for source, place in PLACES.items():
        text = (DEBIAN / source).read_text()
        for key, value in values.items():
            text = text.replace(f"@{key}@", value)
        write(tree / place, text)
        (tree / place).chmod(0o755 if text.startswith("#!") else 0o644)
    unit = tree / PLACES["raft-chat-upgrade.service"]
    (wanted := unit.with_name("multi-user.target.wants")).mkdir()
    (wanted / unit.name).symlink_to(f"../{unit.name}")
    listed = [line for line in checksums(tree).splitlines(keepends=True) if "  DEBIAN/" not in line]
    write(tree / "DEBIAN/md5sums", "".join(listed))
    for folder, _, _ in os.walk(tree):
        os.chmod(folder, 0o755)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quick", action="store_true", help="compress only a little, for tests")
    compression = ["-Zgzip", "-z1"] if parser.parse_args().quick else ["-Zxz"]
    os.umask(0o022)
    (dist := ROOT / "dist").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="raft-chat-deb-") as work:
        assemble(tree := Path(work, "tree"))
        print("packing", flush=True)
        run("dpkg-deb", "--root-owner-group", *compression, "--build", tree, work)
        (made,) = Path(work).glob("*.deb")
        for older in dist.glob("raft-chat_*.deb"):
            older.unlink()
        print(shutil.move(made, dist))


if __name__ == "__main__":
    main()
