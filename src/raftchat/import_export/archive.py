"""The files of an export: a ZIP, an unpacked folder, or one file with its neighbours."""

from __future__ import annotations

import contextlib
import errno
import io
import json
import os
import re
import stat
import unicodedata
import zipfile
import zlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import IO, Any

import orjson

from raftchat.import_export.model import BadExport, Item, Part, checked

IMPORTABLE = (
    "The exports of Slack (`import slack`), Mattermost (`import mattermost`) and raft-chat (`import jsonl`) can be "
    "imported."
)
DOCUMENT_MAX_BYTES = 256 << 20
"""Of one line or one JSON file, which is held in memory."""
CONTAINERS_MAX = 2_000_000
VALUES_MAX = 10_000_000
"""Of one line or one JSON file. In memory, an object or a value takes up to sixty times its size."""
PACKING_MAX = 100
"""How much larger than in a ZIP its JSON may be. Real exports have 5 to 20."""
_PACKING_FREE_BYTES = 16 << 20
_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
"""`zipfile` unpacks the others into memory without any bound."""
_UNPACK = "unpack it, and import the folder"
DAMAGED = (zipfile.BadZipFile, zlib.error, EOFError)
_METADATA = re.compile(r"(?:^|/)(?:\._[^/]*$|\.DS_Store$|\.git/)")
"""What macOS and Git add to a folder."""
_NOT_BLANK = re.compile(r"\S")
_PART_CHARACTERS = 1 << 20


class Archive:
    def __init__(self, path: str) -> None:
        """Raises BadExport, OSError."""
        self.path = path
        self._zip: zipfile.ZipFile | None = None
        self._folder = Path(path).resolve()
        self._counted: set[str] = set()
        self._excess_bytes = 0
        if os.path.isdir(path):
            found = [(str(file.relative_to(self._folder)), file.stat().st_size) for file in _files_below(self._folder)]
            self._files = {composed(name): (name, size) for name, size in found}
        elif not os.path.isfile(path):
            raise BadExport(f"{path} is not a regular file: save the export first")
        elif zipfile.is_zipfile(path):
            try:
                self._zip = zipfile.ZipFile(path, metadata_encoding="utf-8")  # Slack does not declare it.
            except UnicodeError:
                raise BadExport(
                    f"{path} has file names that are not UTF-8; import the original ZIP, or {_UNPACK}"
                ) from None
            except NotImplementedError as error:
                raise BadExport(f"{path}: {error}; {_UNPACK}") from None
            entries = [entry for entry in self._zip.infolist() if not entry.filename.endswith("/")]
            if sum(entry.compress_size for entry in entries) > os.path.getsize(path):
                self._zip.close()
                raise BadExport(f"{path} is damaged: its files overlap; download it again")
            self._files = {composed(one.filename.replace("\\", "/")): (one.filename, one.file_size) for one in entries}
        elif path.lower().endswith(".zip"):
            raise BadExport(f"{path} is not a whole ZIP file: download it again")
        else:
            self._files = {self._folder.name: (self._folder.name, os.path.getsize(path))}
            self._folder = self._folder.parent
        self.names = sorted(name for name in self._files if not _METADATA.search(name))

    def close(self) -> None:
        if self._zip is not None:
            self._zip.close()

    def __contains__(self, name: str) -> bool:
        return name in self._files

    def find(self, folder: str, path: str) -> str | None:
        """The name of the file that a record refers to. None if the export lacks it."""
        name = os.path.normpath(os.path.join(folder, composed(path)))
        return name if name in self._files else None

    def size_of(self, name: str) -> int:
        return self._files[name][1]

    def fingerprint(self) -> list[Any]:
        """Changes when the export does."""
        paths = [self.path] if self._zip else [str(self._folder / name) for name, _ in self._files.values()]
        return [sorted(self._files.values()), max((os.stat(path).st_mtime_ns for path in paths), default=0)]

    def open(self, name: str) -> IO[bytes]:
        """Raises OSError, also for a name that leads out of the export."""
        stored = self._files.get(composed(name), (name,))[0]
        if self._zip is not None:
            try:
                with contextlib.suppress(KeyError):
                    if self._zip.getinfo(stored).compress_type not in _METHODS:
                        raise BadExport(f"{self.path}: {name} is not packed with Deflate; {_UNPACK}")
                    return self._zip.open(stored)
            except RuntimeError as error:  # A password, or an unknown compression.
                raise BadExport(f"{self.path}: {error}; {_UNPACK}") from None
        elif "\0" not in stored:
            path = os.path.realpath(os.path.join(self._folder, stored))
            if path.startswith(os.path.join(self._folder, "")) and _is_file(path):
                return open(path, "rb")
        raise FileNotFoundError(errno.ENOENT, "it is not in the export")

    def document(self, name: str) -> Any:
        """A JSON file. Raises ValueError, or BadExport if it is unlike any real one."""
        self._check_packing(name)
        if self.size_of(name) > DOCUMENT_MAX_BYTES:
            raise ValueError(f"it is larger than {DOCUMENT_MAX_BYTES >> 20} MiB")
        with self.open(name) as file:
            # Without a size, `zipfile` unpacks up to 2 GiB before it notices that the entry's own size is false.
            data = file.read(self.size_of(name) + 1)
        self._check_values(data, name)
        return _decoded(data)

    def _check_packing(self, name: str) -> None:
        if self._zip is None or name in self._counted:
            return
        self._counted.add(name)
        entry = self._zip.getinfo(self._files[name][0])
        self._excess_bytes += max(0, entry.file_size - PACKING_MAX * entry.compress_size)
        if self._excess_bytes > _PACKING_FREE_BYTES:
            raise BadExport(
                f"{self.path}: {name} unpacks to more than {PACKING_MAX} times its size, which real exports do not; "
                f"if you trust the ZIP, {_UNPACK}"
            )

    def _check_values(self, data: bytes, where: str) -> None:
        if len(data) > CONTAINERS_MAX and (
            data.count(b"{") + data.count(b"[") > CONTAINERS_MAX or data.count(b",") > VALUES_MAX
        ):
            raise BadExport(
                f"{self.path}: {where} has more than {CONTAINERS_MAX:,} objects and lists, or {VALUES_MAX:,} values"
            )

    def lines_name(self) -> str:
        """The JSON Lines file of the export."""
        found = self.names if len(self.names) == 1 else [name for name in self.names if name.endswith(".jsonl")]
        top = min((name.count("/") for name in found), default=0)
        found = [name for name in found if name.count("/") == top]
        if not found:
            raise BadExport(f"{self.path} holds no .jsonl file. {IMPORTABLE}")
        if len(found) > 1:
            raise BadExport(f"{self.path} holds {len(found)} .jsonl files; name the one to import")
        return found[0]

    def beginning(self, name: str, size_bytes: int) -> bytes:
        with self.open(name) as file:
            return file.read(size_bytes)

    def line_parts(
        self, name: str, read: Callable[[Any, int], Iterable[Item]], only: re.Pattern[str] = _NOT_BLANK
    ) -> Iterator[Part]:
        """`read(value, line number)` for each line of a JSON Lines file in UTF-8, UTF-16 or UTF-32.

        Lines in which `only` finds nothing are not parsed.
        """

        def one(line: str, number: int) -> Iterator[Item]:
            if len(line) > CONTAINERS_MAX:
                self._check_values(line.encode(), f"{name}, line {number}")
            yield from read(_decoded(line), number)

        def items(lines: list[tuple[str, int]]) -> Iterator[Item]:
            for line, number in lines:
                yield from checked(one(line, number), f"{name}, line {number}")

        self._check_packing(name)
        encoding = json.detect_encoding(self.beginning(name, 4))
        lines: list[tuple[str, int]] = []
        characters = done_bytes = 0
        with io.TextIOWrapper(self.open(name), encoding) as file:
            try:
                for number, line in enumerate(iter(partial(file.readline, DOCUMENT_MAX_BYTES), ""), 1):
                    if len(line) == DOCUMENT_MAX_BYTES:
                        raise BadExport(f"{name}, line {number} is longer than {DOCUMENT_MAX_BYTES >> 20} MiB")
                    characters += len(line)
                    if only.search(line):
                        lines.append((line, number))
                    if characters >= _PART_CHARACTERS:
                        yield Part(file.buffer.tell() - done_bytes, partial(items, lines))
                        lines, characters, done_bytes = [], 0, file.buffer.tell()
            except UnicodeError:
                raise BadExport(f"{name} is not text in UTF-8: unpack it, or save it as UTF-8") from None
        yield Part(self.size_of(name) - done_bytes, partial(items, lines))


def _files_below(root: Path) -> Iterator[Path]:
    """Yield all regular files. Raises OSError for a folder that cannot be listed, which `rglob` would skip silently."""

    def fail(error: OSError) -> None:
        # An export at the top of a disk lies beside folders that only root can list, such as .Trashes.
        folder = Path(error.filename)
        if folder == root or not folder.name.startswith((".", "lost+found")):
            raise error

    for folder, _, names in root.walk(on_error=fail):
        yield from filter(_is_file, map(folder.joinpath, names))


def _is_file(path: Path | str) -> bool:
    """Like `Path.is_file`, but raises PermissionError, so that an import does not skip an unreadable file silently."""
    try:
        return stat.S_ISREG(os.stat(path).st_mode)
    except PermissionError:
        raise
    except OSError:
        return False


def _decoded(data: bytes | str) -> Any:
    try:
        return orjson.loads(data)
    except orjson.JSONDecodeError:
        pass
    try:
        # Slower, but it takes byte order marks, UTF-16, and texts that were cut within a surrogate pair.
        return orjson.loads(json.dumps(json.loads(data), ensure_ascii=False).encode(errors="replace"))
    except RecursionError:
        raise ValueError("it is nested too deeply") from None


def composed(name: str) -> str:
    """Return a file's name in Unicode's NFC. macOS stores the letters of names decomposed."""
    return unicodedata.normalize("NFC", name)
