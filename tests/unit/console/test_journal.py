"""Lines for systemd's journal have their priority, and an error of several lines keeps them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import main, output, version
from raftchat.console.exits import NodeFailed

LOGS = """
import logging, sys, threading
from raftchat.console import logs
logs.setup("node", log_format=sys.argv[1], level="debug")
for level in (10, 20, 30, 40):
    logging.log(level, "hello")
thread = threading.Thread(target=lambda: 1 / 0)
thread.start()
thread.join()
raise ValueError("broken")
"""


def errors_of(tmp_path: Path, *arguments: str, is_journal: bool = True) -> tuple[int, list[str]]:
    """Run Python with a file as its stderr. Return the exit code and the lines."""
    with (path := tmp_path / "stderr").open("w") as file:
        status = path.stat() if is_journal else tmp_path.stat()
        environment = os.environ | {"JOURNAL_STREAM": f"{status.st_dev}:{status.st_ino}"}
        code = subprocess.run([sys.executable, *arguments], stderr=file, env=environment).returncode
    return code, path.read_text().splitlines()


@pytest.mark.slow
def test_each_record_and_uncaught_exception_has_its_priority(tmp_path: Path) -> None:
    lines = errors_of(tmp_path, "-c", LOGS, "json")[1]
    assert [line[:3] for line in lines] == ["<7>", "<6>", "<4>", "<3>", "<2>", "<2>"]
    assert json.loads(lines[-1][3:])["Exception"].endswith("ValueError: broken")
    assert {line[:3] for line in errors_of(tmp_path, "-c", LOGS, "text")[1][4:]} == {"<2>"}


@pytest.mark.slow
def test_output_that_goes_elsewhere_than_the_inherited_journal_has_no_priority(tmp_path: Path) -> None:
    assert json.loads(errors_of(tmp_path, "-c", LOGS, "json", is_journal=False)[1][0])["Level"] == "DEBUG"


@pytest.mark.slow
def test_wrong_option_of_a_service_is_an_error_in_the_journal(tmp_path: Path) -> None:
    (config := tmp_path / "node.toml").write_text('port = "x"')
    code, (line,) = errors_of(tmp_path, "-m", "raftchat", "serve", "--config", str(config))
    assert (code, line.startswith("<3>Error: Invalid value for 'port' in")) == (2, True)


def test_refusal_of_a_command_keeps_its_line_breaks_and_no_other_control(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(**options: object) -> None:
        raise click.ClickException("No.\nError: \x1b[2Jdo this.")

    monkeypatch.setattr(version.version, "callback", refuse)
    assert CliRunner().invoke(main, "version").output == "Error: No.\n  Error: \\u001b[2Jdo this.\n"


def test_failure_of_several_lines_is_logged_line_by_line(caplog: pytest.LogCaptureFixture) -> None:
    with pytest.raises(SystemExit), output.exit_on_failure():
        raise NodeFailed(3, "No.\nDo this.")
    assert caplog.messages == ["No.", "Do this."]
