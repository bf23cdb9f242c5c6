"""The process that reads a file ends within its limits, whatever the file holds, and can reach nothing."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
import tempfile

import pytest

from raftchat.config import MIB, Config
from raftchat.file_text.output import Text, parse
from raftchat.server.core.files import text_reading
from raftchat.server.core.services.confined_child import ConfinedChild
from tests.support.sample_files import docx, pdf, zipped

pytestmark = pytest.mark.slow

ENCRYPTED = b"/Encrypt<</Filter/Standard/V 1/R 2/P -4/O<%b>/U<%b>>>/ID[<00><00>]" % (b"ab" * 32, b"cd" * 32)
ENTITIES = "".join(f'<!ENTITY e{n + 1} "{f"&e{n};" * 10}">' for n in range(12))


def slow_document() -> bytes:
    return zipped({"word/document.xml": "<p><t>first</t></p>", "content.xml": f"<d>{'<a/>' * 10**7}<p>last</p></d>"})


def read(data: bytes, **limits: int) -> Text:
    with tempfile.TemporaryFile() as file:
        file.write(data)
        file.seek(0)
        return asyncio.run(text_reading.read_in_child(Config(**limits), file))


@pytest.mark.parametrize(
    "data",
    [pdf("Größe à emporter"), docx("Größe à emporter"), "Größe à emporter".encode("cp1252")],
    ids=["pdf", "docx", "text"],
)
def test_each_reader_works_after_the_child_is_cut_off(data: bytes) -> None:
    assert read(data) == Text("Größe à emporter")


@pytest.mark.parametrize(
    "data",
    [
        pytest.param(b"", id="empty"),
        pytest.param(pdf("cut off")[:60], id="damaged pdf"),
        pytest.param(docx("cut off")[:-30], id="damaged zip"),
        pytest.param(pdf("secret", trailer=ENCRYPTED), id="encrypted"),
        pytest.param(zipped({"content.xml": f'<!DOCTYPE d [<!ENTITY e0 " ">{ENTITIES}]><d>&e12;</d>'}), id="entities"),
    ],
)
def test_unreadable_file_has_no_text(data: bytes) -> None:
    assert read(data).beginning == ""


def test_pdf_is_read_although_a_printer_or_web_server_has_put_lines_before_it() -> None:
    assert read(b"%!PS ticket\nWarning: no cache\n" + pdf("invoice")) == Text("invoice")


def test_text_that_mentions_the_signature_of_a_pdf_is_read_as_text() -> None:
    assert read(b"Each one begins with %PDF-1.4") == Text("Each one begins with %PDF-1.4")


def test_file_that_needs_too_much_memory_keeps_what_was_read() -> None:
    data = pdf("first", b" " * 80 * MIB, "last")
    assert read(data, file_read_memory_max_bytes=80 * MIB) == Text("first", is_cut=True)


def test_file_that_needs_too_much_time_keeps_what_was_read() -> None:
    assert read(slow_document(), file_read_cpu_max_s=1) == Text("first", is_cut=True)


def test_child_that_is_killed_from_outside_counts_as_interrupted_and_keeps_its_text(monkeypatch) -> None:
    read_all = ConfinedChild.read

    async def kill_after_first_line(child: ConfinedChild, size_bytes: int) -> bytes:
        first = await child.read_line()
        child.kill()
        return first + await read_all(child, size_bytes)

    monkeypatch.setattr(ConfinedChild, "read", kill_after_first_line)
    with pytest.raises(text_reading.Interrupted) as raised:
        read(slow_document())
    assert raised.value.text == Text("first", is_cut=True)


def test_child_that_hangs_before_it_starts_is_killed_and_the_file_is_not_blamed(monkeypatch) -> None:
    monkeypatch.setattr(text_reading, "_WALL_TIMES_CPU", 0)
    reading, writing = os.pipe()
    with open(reading, "rb") as source, open(writing), pytest.raises(OSError, match=f"status -{signal.SIGKILL}"):
        asyncio.run(text_reading.read_in_child(Config(), source))


def test_child_that_lacks_a_library_names_it_and_the_file_is_not_blamed(monkeypatch, tmp_path) -> None:
    (tmp_path / "pypdfium2.py").write_text("raise ImportError('libpdfium.so is missing')")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    with pytest.raises(text_reading.ReaderNotStarted, match=r"libpdfium\.so is missing"):
        read(pdf("sound"))


def test_code_that_runs_in_a_reader_reaches_no_network_file_or_process(tmp_path) -> None:
    """The program puts its calls in place of a reader. They go to the C library, as those of PDFium would."""
    program = """
import ctypes, errno, os, runpy, sys
from raftchat.file_text import plain
c, path, parent = ctypes.CDLL(None, use_errno=True), os.fsencode(sys.argv.pop()), os.getppid()
calls = dict(socket=(2, 1, 0), open=(path, 0), truncate=(path, 0), unlink=(path,), kill=(parent, 0))
def pieces(file):
    for name, arguments in calls.items():
        yield errno.errorcode[ctypes.get_errno()] if getattr(c, name)(*arguments) == -1 else name
plain.pieces = pieces
runpy.run_module("raftchat.file_text", run_name="__main__")
"""
    (path := tmp_path / "segment").write_text("messages")
    with path.open() as source:
        said = subprocess.check_output([sys.executable, "-c", program, "999", "99", str(2**30), path], stdin=source)
    assert parse(said) == Text("\n".join(["EPERM"] * 5))
    assert path.read_text() == "messages"


def test_child_does_not_inherit_the_secrets_of_the_node(monkeypatch, tmp_path) -> None:
    (tmp_path / "names.py").write_text("import os; print(*os.environ)")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "secret")

    async def names() -> list[bytes]:
        with tempfile.TemporaryFile() as source:
            async with ConfinedChild("names", source) as child:
                return (await child.read_line()).split()

    found = asyncio.run(names())
    assert (b"PYTHONPATH" in found, b"AWS_SECRET_ACCESS_KEY" in found) == (True, False)
