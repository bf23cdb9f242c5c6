"""Tests of the compiled simulator that need no compilation, which takes minutes."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

from . import compiled


def test_what_is_compiled_is_there() -> None:
    files = compiled.files()
    assert "raftchat/raft/core.py" in files
    assert not [file for file in files if not (compiled.SOURCES / file).is_file()]


def test_a_function_gives_each_type_of_exception_its_own_name() -> None:
    """mypyc gives a name one type. The second handler would raise TypeError, in the few seeds that reach it."""
    shared = []
    for file in compiled.files():
        for function in ast.walk(ast.parse((compiled.SOURCES / file).read_text())):
            if isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
                handlers = (each for each in ast.walk(function) if isinstance(each, ast.ExceptHandler) and each.name)
                caught = {(each.name, ast.unparse(each.type)) for each in handlers}
                if len(dict(caught)) < len(caught):
                    shared.append(f"{file}: {function.name}")
    assert shared == []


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
