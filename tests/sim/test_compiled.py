"""Tests of the compiled simulator that need no compilation, which takes minutes."""

from __future__ import annotations

from pathlib import Path

import pytest

from . import compiled


def test_what_is_compiled_is_there() -> None:
    files = compiled.files()
    assert "raftchat/raft/core.py" in files
    assert not [file for file in files if not (compiled.SOURCES / file).is_file()]


def test_a_module_that_is_gone_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(compiled.MODULES, "raft", "core gone")
    with pytest.raises(FileNotFoundError, match="gone"):
        compiled.files()


def test_compiled_code_that_does_something_else_is_not_used(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("sys.argv", ["compiled", str(tmp_path)])
    monkeypatch.setattr(compiled, "build", lambda directory: None)
    monkeypatch.setattr(compiled, "traces", str)
    assert compiled.main() == 1
    assert "does not do" in capsys.readouterr().err
    monkeypatch.setattr(compiled, "traces", lambda directory: "[1, 2]")
    assert compiled.main() == 0
