"""Builds the Python client as a wheel, and the JavaScript client as an npm package.

It needs only Python's standard library, so that it runs where the server cannot be built. The npm package also needs
npm, which fetches TypeScript to write the types of the calls.
"""

from __future__ import annotations

import argparse
import base64
import hashlib
import json
import re
import runpy
import shutil
import subprocess
import sys
import tempfile
import zipfile
from pathlib import Path

# An old Python must get as far as this sentence, so this file uses no newer syntax.
if sys.version_info < (3, 14):  # noqa: UP036
    sys.exit(f"The clients need Python 3.14 or later; this is {sys.version.split()[0]}.")

import tomllib

ROOT = Path(__file__).resolve().parents[1]
OWN_FILES = ROOT / "scripts/client_files"
NAME = "raft-chat-client"
SUMMARY = "The client of raft-chat: failover between nodes, no duplicate posts, no silent gaps in streams"
VERSION: str = runpy.run_path(str(ROOT / "src/raftchat/__init__.py"))["__version__"]
PYTHON_SOURCES = (
    "__init__.py",
    "py.typed",
    "net/__init__.py",
    "net/dialling.py",
    "net/retry_after.py",
    "client/**/*.py",
)
PYTHON_DEPENDENCIES = ("httpx2", "websockets")
WS_VERSION = "8.23.4"
FOR_BOTH = ("## Addresses", "## Restarts")
TOOLS = json.loads((ROOT / "package.json").read_text("utf-8"))


def wheel_files() -> dict[str, bytes]:
    """Return the modules, by their path in the wheel.

    No path is also in the server's wheel, or pip would remove that file with either of the two. So the sources get a
    folder of their own, which a .pth file puts behind the server's on Python's path.
    """
    sources = sorted(path for pattern in PYTHON_SOURCES for path in (ROOT / "src/raftchat").glob(pattern))
    return {
        **{f"{NAME}/{path.relative_to(ROOT / 'src').as_posix()}": path.read_bytes() for path in sources},
        f"{NAME}.pth": f"{NAME}\n".encode(),
        "raftchat/client.py": (OWN_FILES / "client.py").read_bytes(),
    }


def readme(*headings: str) -> str:
    """Return these sections of the manual. Links become plain text, because a package has no other page."""
    manual = (ROOT / "docs/programs/clients.md").read_text("utf-8")
    sections = {part.partition("\n")[0]: part for part in re.split(r"^(?=##+ )", manual, flags=re.M)}
    text = re.sub(r"\[([^][]+)\]\([\w./#-]+\)", r"\1", "".join(sections[heading] for heading in headings))
    origin = "This page is a part of `docs/programs/clients.md` in raft-chat's sources."
    return f"# {NAME}\n\n{SUMMARY}.\n{origin}\n\n{text.strip()}"


def wheel_metadata() -> bytes:
    server = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))["project"]
    requirements = {re.split(r"[^\w-]", each)[0]: each for each in server["dependencies"]}
    return lines(
        "Metadata-Version: 2.4",
        f"Name: {NAME}",
        f"Version: {VERSION}",
        f"Summary: {SUMMARY}",
        f"License-Expression: {server['license']}",
        "License-File: LICENSE",
        f"Requires-Python: {server['requires-python']}",
        *(f"Requires-Dist: {requirements[name]}" for name in PYTHON_DEPENDENCIES),
        "Description-Content-Type: text/markdown",
        "",
        readme("## Python", "### Calls", "### Errors", "### Streams", "### Threads and event loops", *FOR_BOTH),
    )


def lines(*texts: str) -> bytes:
    return "".join(f"{text}\n" for text in texts).encode()


def record_line(path: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")
    return f"{path},sha256={digest},{len(content)}"


def build_wheel(out: Path) -> Path:
    stem = f"{NAME.replace('-', '_')}-{VERSION}"
    info, wheel = f"{stem}.dist-info", out / f"{stem}-py3-none-any.whl"
    files = wheel_files() | {
        f"{info}/licenses/LICENSE": (ROOT / "LICENSE").read_bytes(),
        f"{info}/METADATA": wheel_metadata(),
        f"{info}/WHEEL": lines("Wheel-Version: 1.0", "Root-Is-Purelib: true", "Tag: py3-none-any"),
    }
    files[f"{info}/RECORD"] = lines(*(record_line(*file) for file in files.items()), f"{info}/RECORD,,")
    with zipfile.ZipFile(wheel, "w") as archive:
        for path, content in files.items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = 0o100644 << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return wheel


def npm(*arguments: str, cwd: Path) -> None:
    # On Windows it is npm.cmd, which only `which` finds.
    if not (program := shutil.which("npm")):
        sys.exit("The npm package needs Node.js with npm. For the wheel alone, add: --only python")
    done = subprocess.run([program, *arguments], cwd=cwd, capture_output=True, encoding="utf-8", errors="replace")
    if done.returncode:
        sys.exit(f"npm {arguments[0]} failed, so there is no npm package:\n{done.stdout}{done.stderr}")


def npm_manifest() -> dict[str, object]:
    return {
        "name": NAME,
        "version": VERSION,
        "description": SUMMARY,
        "license": "MIT",
        "type": "module",
        "types": "./client.d.ts",
        "exports": {
            ".": {"types": "./client.d.ts", "node": "./node.js", "default": "./raftchat.js"},
            "./protocol": {"types": "./protocol.d.ts"},
        },
        # tsc also writes declarations for the files that the calls import, and those have no types.
        "files": ["*.js", "client.d.ts", "protocol.d.ts", "raftchat-calls.d.ts", "raftchat-plain-calls.d.ts"],
        "engines": TOOLS["engines"],
        "dependencies": {"ws": f"^{WS_VERSION}"},
    }


def npm_sources() -> list[Path]:
    web = ROOT / "web"
    types = [web / f"{name}.d.ts" for name in ("client", "protocol", "raftchat-plain-calls")]
    return [*web.glob("raftchat*.js"), *types, *OWN_FILES.glob("*.js")]


def build_npm_package(out: Path) -> Path:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for source in [*npm_sources(), ROOT / "LICENSE"]:
            shutil.copy(source, folder)
        (folder / "README.md").write_bytes(lines(readme("## JavaScript", "### Calls", *FOR_BOTH)))
        (folder / "package.json").write_bytes(lines(json.dumps(npm_manifest(), indent=2)))
        npm(
            *("exec", "--yes", f"--package=typescript@{TOOLS['devDependencies']['typescript']}", "--", "tsc"),
            *("--ignoreConfig", "--allowJs", "--declaration", "--emitDeclarationOnly", "--strict"),
            *("--target", "es2023", "--module", "nodenext", "--outDir", name, "web/raftchat-calls.js"),
            cwd=ROOT,
        )
        npm("pack", cwd=folder)
        return Path(shutil.copy(folder / f"{NAME}-{VERSION}.tgz", out))


def main() -> None:
    builders = {"python": build_wheel, "javascript": build_npm_package}
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--only", choices=builders, help="build one of the two")
    parser.add_argument("--out", type=Path, default=ROOT / "dist", metavar="FOLDER", help="default: dist")
    options = parser.parse_args()
    try:
        options.out.mkdir(parents=True, exist_ok=True)
        for language in [options.only] if options.only else builders:
            print(builders[language](options.out), flush=True)
    except OSError as error:
        sys.exit(f"Cannot build the packages: {error}")


if __name__ == "__main__":
    main()
