"""The `--config` file: every spelling gives the same settings, or an error that names the line."""

from __future__ import annotations

import subprocess
from pathlib import Path
from typing import Any

import click
import pytest
from click.testing import CliRunner

from raftchat.cli.param_types import Duration, GivenPath, Hosts, Number, PeerUrls, Rate, Size
from raftchat.cli.settings import config_option, option
from tests.support.nodes.cluster import raft_chat


def parsed(*arguments: str, **environment: str) -> tuple[dict[str, Any], str]:
    """What a command with an option of each kind gets, and what it says."""
    got: dict[str, Any] = {}

    @click.command()
    @config_option
    @option("--port", type=Number(0, 65535), default=9121)
    @option("--data-dir", type=GivenPath())
    @option("--cluster", type=PeerUrls())
    @option("--host", type=Hosts())
    @option("--election-timeout", type=Duration())
    @option("--segment-size", type=Size())
    @option("--post-rate", type=Rate(0))
    @option("--join", is_flag=True)
    @option("--log-level", type=click.Choice(["info", "error"], case_sensitive=False))
    def command(**given: Any) -> None:
        got.update(given)

    result = CliRunner().invoke(command, arguments, env=environment)
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return got, " ".join(result.output.split())


def of_file(text: str | bytes, directory: Path) -> tuple[dict[str, Any], str]:
    path = directory / "node.toml"
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    return parsed("--config", str(path))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n", " \r\n\r\n"])
def test_a_file_gives_the_same_settings_however_it_was_saved(encoding: str, end: str, tmp_path: Path) -> None:
    lines = ["port = 12380", 'cluster = "http://127.0.0.1:12379"', 'data-dir = "zoë"']
    got, said = of_file(end.join([*lines, ""]).encode(encoding), tmp_path)
    assert said == ""
    assert (got["port"], got["cluster"], got["data_dir"]) == (12380, ["http://127.0.0.1:12379"], "zoë")


@pytest.mark.parametrize(
    ("line", "name", "value"),
    [
        ("Port = 1", "port", 1),
        ('PORT = "1"', "port", 1),
        ("port = 1.0", "port", 1),
        ('data_dir = "x"', "data_dir", "x"),
        ('dataDir = "x"', "data_dir", "x"),
        ('"data-dir" = "x"', "data_dir", "x"),
        ('Election_Timeout = "2s"', "election_timeout", 2000),
        ("election-timeout = 2000", "election_timeout", 2000),
        ('segment-size = "64 mib"', "segment_size", 64 << 20),
        ("segment-size = 1e6", "segment_size", 1_000_000),
        ('cluster = ["http://a:1", "http://b:1"]', "cluster", ["http://a:1", "http://b:1"]),
        ('host = ["10.0.0.1", "127.0.0.1"]', "host", ["10.0.0.1", "127.0.0.1"]),
        ('host = "10.0.0.1, 127.0.0.1"', "host", ["10.0.0.1", "127.0.0.1"]),
        ("join = true", "join", True),
        ("join = 1", "join", True),
        ('join = "no"', "join", False),
        ('log-level = "ERROR"', "log_level", "error"),
        ('data-dir = "x"\ndata_dir = "x"', "data_dir", "x"),
    ],
)
def test_an_option_is_known_by_each_spelling_and_so_is_its_value(
    line: str, name: str, value: object, tmp_path: Path
) -> None:
    got, said = of_file(line, tmp_path)
    assert (got.get(name), said) == (value, "")


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ('\nPort = "one"', "'Port' in {}, line 2: 'one' is not a valid number"),
        ("port = true", "line 1: True is not a whole number"),
        ("port = 1.5", "line 1: 1.5 is not a whole number"),
        ("port = 70000", "line 1: 70000 is not in the range"),
        ("port = [1]", "line 1: [1] has the wrong type: write one number or text"),
        ("post-rate = nan", "line 1: nan is not a number"),
        ("data-dir = 5", "line 1: 5 is not a path; write it as text in quotes"),
        ('election-timeout = "soon"', "line 1: 'soon' is not a duration; write 1000 (milliseconds), 500ms or 2s"),
        ("host = 2s", 'Put text in straight quotes: host = "2s"'),
        ("port =\u00a01", "The line has a no-break space"),
        ("host = “a”", 'Put text in straight quotes: host = "a"'),
        ("port = 1\nport = 2\n", "(at line 2, column 9): port is there twice"),
        ("port = 1\nport = 2", "port is there twice"),
        ('data-dir = "a"\ndata_dir = "b"', "line 1 is the same option as 'data_dir' in {}, line 2"),
        ("[node]\nport = 1", "take out the line [node]"),
        ("prot = 1", "no option 'prot' (did you mean 'port'?); there are cluster,"),
        ("host = 'zoë'".encode("cp1252"), "save it as UTF-8 (line 1 has a character of another encoding)"),
        ("port = 1".encode("utf-16-le"), "{} is not plain text in UTF-8"),
    ],
)
def test_what_is_wrong_is_named_with_its_line_and_what_it_should_be(
    text: str | bytes, words: str, tmp_path: Path
) -> None:
    got, said = of_file(text, tmp_path)
    assert not got
    assert words.format(tmp_path / "node.toml") in said


def test_a_wrong_value_of_the_environment_names_its_variable() -> None:
    assert "(from RAFTCHAT_PORT in the environment): 'x' is not" in parsed(RAFTCHAT_PORT="x")[1]
    assert "environment" not in parsed("--port", "x", RAFTCHAT_PORT="1")[1]


def test_a_wrong_value_in_the_file_does_not_matter_if_another_counts(tmp_path: Path) -> None:
    (tmp_path / "node.toml").write_text('port = "one"')
    assert parsed("--config", str(tmp_path / "node.toml"), "--port", "2")[0]["port"] == 2


@pytest.mark.slow
@pytest.mark.parametrize("path", ["-", "/dev/stdin"])
def test_the_file_may_come_from_standard_input(path: str) -> None:
    done = subprocess.run(
        [*raft_chat(), "--config", path],
        input='cluster = "http://127.0.0.1:1,http://127.0.0.1:2"\r\nID = 3\r\n'.encode("utf-16"),
        capture_output=True,
    )
    assert (done.returncode, b"--id 3 is outside --cluster, which names 2 nodes" in done.stderr) == (2, True)
