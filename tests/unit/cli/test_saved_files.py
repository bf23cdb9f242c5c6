"""The files that commands read, as Windows saves them: the node gets the same request, or the user the cause."""

import os
import subprocess

import pytest

from tests.support.command_line import invoke
from tests.support.nodes.cluster import raft_chat
from tests.support.stand_ins.recording_node import node

__all__ = ["node"]

COMMANDS = {
    "token login ada --password-file": "grün correct horse\n",
    "calls set --secret-file": "grün-secret\n",
    "bot create deploybot --manifest": '{\n  "display_information": {"name": "grün"}\n}\n',
}


@pytest.fixture
def run(node, tmp_path):
    """Runs a command on a file with these bytes. Returns the bodies that the node got, and what the user was told."""

    def run(command, data):
        node.asked.clear()
        node.status, node.answer = 409, None
        (tmp_path / "file").write_bytes(data)
        said = invoke(*command.split(), str(tmp_path / "file")).stderr
        return [body for _, _, body in node.asked], " ".join(said.split())

    return run


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_file_from_windows_gives_the_request_of_a_clean_one(run, command, encoding):
    clean = run(command, COMMANDS[command].encode())
    assert b"gr\\u00fcn" in clean[0][0]
    assert run(command, (COMMANDS[command] + "\n").replace("\n", "\r\n").encode(encoding)) == clean


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("encoding", ["cp1252", "utf-16-le"])
def test_file_that_does_not_declare_its_encoding_is_refused_before_any_request(run, command, encoding):
    bodies, said = run(command, COMMANDS[command].encode(encoding))
    assert (bodies, "save it as UTF-8" in said) == ([], True)


@pytest.mark.parametrize("command", ["token login ada --password-file", "calls set --secret-file"])
def test_space_after_a_secret_is_sent_and_pointed_out(run, command):
    (body,), said = run(command, b"correct horse \r\n")
    assert (b'"correct horse "' in body, "begins or ends with a space" in said) == (True, True)


def test_manifest_that_is_no_json_is_refused_with_its_line(run):
    assert "line 2" in run("bot create deploybot --manifest", b'{\n"features": {},}')[1]


@pytest.mark.slow
def test_path_in_the_options_that_the_locale_cannot_encode_is_a_usage_error(tmp_path):
    (tmp_path / "node.toml").write_bytes('data-dir = "zoë"'.encode())
    ascii_only = os.environ | {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}
    command = [*raft_chat(), "serve", "--check", "--config", str(tmp_path / "node.toml")]
    done = subprocess.run(command, env=ascii_only, capture_output=True, text=True)
    assert (done.returncode, "set PYTHONUTF8=1" in done.stderr) == (2, True)
