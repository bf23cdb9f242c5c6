"""Text files as editors and Windows save them are read like clean ones, or refused with an error that says why."""

from __future__ import annotations

import io
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.common.text_files import Unreadable, decode, read, read_line

TEXTS = ["correct horse\n", "pässwörd €5 “x”\n", "пароль на русском\n", "סיסמה ארוכה\n", "パスワード secret\n"]
ENCODINGS = ["utf-8", "utf-8-sig", "utf-16"]


@pytest.mark.parametrize("text", TEXTS)
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("encoding", ENCODINGS)
def test_the_same_text_comes_of_each_way_to_save_it(text: str, end: str, encoding: str) -> None:
    assert decode(text.replace("\n", end).encode(encoding), "x") == text


@pytest.mark.parametrize("text", TEXTS)
@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32"])
def test_utf_16_without_a_mark_and_utf_32_are_refused(text: str, encoding: str) -> None:
    with pytest.raises(Unreadable, match="x is not plain text in UTF-8: save it as UTF-8"):
        decode(text.encode(encoding), "x")
    with pytest.raises(Unreadable, match="save it as UTF-8"):
        read_line(io.BytesIO(text.encode(encoding)), "x")


@pytest.mark.parametrize(
    "text", ["", "a\n", "\n\n", "  two spaces  ", "tab\tinside", "12\n34\n", "e\u0301", "a\u2028b\x0cc"]
)
def test_what_is_utf_8_stays_as_it_is(text: str) -> None:
    assert decode(text.encode(), "x") == text


def test_files_that_were_joined_have_no_marks_inside() -> None:
    assert decode("one\n".encode("utf-8-sig") * 2, "x") == "one\none\n"


@pytest.mark.parametrize(
    ("data", "words"),
    [
        ("one\npässwörd".encode("cp1252"), "(line 2 has a character of another encoding)"),
        ("пароль".encode("cp1251"), "(line 1 has"),
        (b"\xff\xfe\x00\xd8", "save it as UTF-8"),
        (b"\x89PNG\r\n\x1a\n\x00\x00", "pw is not plain text"),
        (b"{\\rtf1\\ansi correct horse}", "pw is not plain text"),
        (b"PK\x03\x04\x14\x00word", "pw is not plain text"),
    ],
)
def test_a_file_that_is_something_else_is_named_with_the_cause_and_without_its_text(data: bytes, words: str) -> None:
    with pytest.raises(Unreadable) as error:
        decode(data, "pw")
    assert words in str(error.value)
    assert "horse" not in str(error.value)


def test_comments_may_be_of_another_encoding_where_only_ascii_counts() -> None:
    assert decode("# für\nab".encode("cp1252"), "x", any_comments=True).split("\n")[1] == "ab"


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_lines_are_taken_one_by_one(encoding: str) -> None:
    """A second password may follow on standard input."""
    file = io.BytesIO("old one\r\n".encode(encoding) + "new one\n".encode(encoding))
    assert [read_line(file, "x"), read_line(file, "x"), read_line(file, "x")] == ["old one", "new one", ""]


def test_utf_16_line_does_not_end_at_a_letter_with_the_byte_of_a_line_feed() -> None:
    assert read_line(io.BytesIO("secret 上海 2027\r\n".encode("utf-16")), "x") == "secret 上海 2027"


def test_a_line_is_read_before_the_pipe_is_closed() -> None:
    ours, theirs = os.pipe()
    with open(ours, "rb") as file, open(theirs, "wb", buffering=0) as pipe:
        pipe.write(b"correct horse\n")
        assert read_line(file, "x") == "correct horse"


def test_a_file_without_an_end_is_refused() -> None:
    with pytest.raises(Unreadable, match="/dev/zero is larger than 16 MiB"):
        read("/dev/zero")
    with open("/dev/zero", "rb") as file, pytest.raises(Unreadable, match="a line of more than 64 KiB"):
        read_line(file, "x")


def test_a_file_that_is_not_there_is_named() -> None:
    with pytest.raises(Unreadable, match="nowhere cannot be read: No such file or directory"):
        read("nowhere")


@pytest.fixture
def nobody() -> Iterator[Path]:
    """Be somebody who may do nothing, with a directory of root that all may look into."""
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        (Path(directory) / "key").write_text("x")
        (Path(directory) / "key").chmod(0o600)
        (Path(directory) / "secrets").mkdir(mode=0o700)
        (Path(directory) / "secrets" / "key").write_text("x")
        os.seteuid(65534)
        try:
            yield Path(directory)
        finally:
            os.seteuid(0)


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_a_file_that_is_closed_names_its_owner_its_mode_and_who_asked(nobody: Path) -> None:
    path = nobody / "key"
    with pytest.raises(Unreadable) as error:
        read(str(path))
    assert f"{path} cannot be read by user nobody: it belongs to root and has mode 0600; run this" in str(error.value)
    path = nobody / "secrets" / "key"
    with pytest.raises(Unreadable) as error:
        read(str(path))
    assert f"{path} cannot be read by user nobody: {path.parent} belongs to root and has mode 0700" in str(error.value)
    assert "chown" not in str(error.value)
