"""Runs the command line against a worker in process."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from raftchat.cli import main
from tests.support.server.people import FAST, PASSWORD
from tests.support.server.worker import Worker, running


class Operator:
    """Somebody with a terminal, beside a node."""

    def __init__(self, worker: Worker, directory: Path) -> None:
        self.worker = worker
        self.directory = directory
        self.password_file = directory / "password"
        self.password_file.write_text(PASSWORD + "\n")
        self.environment = {"RAFTCHAT_URL": f"http://127.0.0.1:{worker.port}"}

    def run(self, *arguments: str, stdin: str | None = None) -> Result:
        result = CliRunner(env=self.environment).invoke(main, list(arguments), input=stdin)
        assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
        return result

    def done(self, *arguments: str) -> str:
        result = self.run(*arguments)
        assert result.exit_code == 0, result.output
        return result.stdout

    def with_password(self, *arguments: str) -> str:
        return self.done(*arguments, "--password-file", str(self.password_file))

    def login(self, name: str) -> None:
        out = self.directory / f"{name}.token"
        self.with_password("token", "login", name, "--out", str(out))
        self.environment["RAFTCHAT_TOKEN_FILE"] = str(out)


@pytest.fixture
def operator(tmp_path: Path) -> Iterator[Operator]:
    with running(tmp_path, config=FAST) as worker:
        yield Operator(worker, tmp_path)
