"""Lists the libraries that the packages and the image bundle, with their licences."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable, Iterator
from importlib.metadata import PathDistribution
from pathlib import Path
from typing import NamedTuple

from .building import files_in

_OF_PAGE = {"jschardet": "0BSD", "papaparse": "MIT", "pdfjs-dist": "Apache-2.0", "prism": "MIT"}
"""The licences of the web client's libraries, whose files have no metadata."""
_COMPILED_IN = {
    "argon2-cffi-bindings": "Argon2",
    "cffi": "libffi",
    "cryptography": "OpenSSL, and crates of Rust",
    "deflate": "libdeflate",
    "httptools": "llhttp",
    "lxml": "libxml2, libxslt, libiconv and zlib",
    "pypdfium2": "PDFium, with the libraries that BUILD_LICENSES names",
    "python": "HACL*, mimalloc, and what docs.python.org/3/license.html lists",
    "uvloop": "libuv",
}


class Library(NamedTuple):
    name: str
    version: str
    licence: str
    files: list[Path]
    """Those that have the licence's text."""


def _is_licence(path: Path) -> bool:
    """Whether a file of a `.dist-info` folder is a licence's text. Those in `licenses/` may have any name."""
    return path.parts[0] == "licenses" or path.name.upper().startswith(("LICEN", "COPYING", "NOTICE"))


def _of_python(packages: Path) -> Iterator[Library]:
    for folder in packages.glob("*.dist-info"):
        about = PathDistribution(folder).metadata
        texts = [file for file in files_in(folder) if _is_licence(file.relative_to(folder))]
        classified = [each.rpartition(":: ")[2] for each in about.get_all("Classifier", ()) if "License ::" in each]
        # `License` may be a whole text.
        named = [each for each in about.get_all("License", ()) if 0 < len(each) < 60]
        licence = about.get_all("License-Expression") or named or classified
        if not (texts and licence):
            sys.exit(f"{about['Name']} does not name its licence, or comes without its text, so it cannot be bundled")
        yield Library(about["Name"], about["Version"], " or ".join(licence), texts)


def _of_page(packages: Path) -> Iterator[Library]:
    for archive in packages.glob("raftchat/**/libraries/*.zip"):
        name, _, version = archive.stem.rpartition("-")
        yield Library(name, version, _OF_PAGE[name], [archive])
    for script in packages.glob("raftchat/web/vendor/*.js"):
        (version,) = re.findall(r"\A// \w+ ([\d.]+),", script.read_text())
        yield Library(script.stem, version, _OF_PAGE[script.stem], [script.with_suffix(".LICENSE.txt")])


def listed(home: Path, packages: Path, of_interpreter: Iterable[Library]) -> str:
    """List the interpreter's libraries and those in `packages`, with each licence and its path relative to `home`."""
    text = ""
    for each in sorted(
        [*of_interpreter, *_of_python(packages), *_of_page(packages)], key=lambda each: each.name.lower()
    ):
        text += f"\n{each.name} {each.version}: {each.licence}\n"
        text += "".join(f"  {file.relative_to(home)}\n" for file in each.files)
        if inside := _COMPILED_IN.get(each.name.lower()):
            text += f"  compiled in: {inside}\n"
    return text
