"""No command passes control codes to the terminal, whether from a server's response, a name or a file name."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from tests.support.command_line import every_command, invoke
from tests.support.stand_ins.recording_node import Recording, node

__all__ = ["node"]
HOSTILE = "\x1b[2J\u009b31m\u202etxt\u2028\nError: fake"
OBEYED = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u200e\u200f\u2028-\u202e\u2066-\u2069]")

# What `GET /raft`, `/rooms`, `/users`, `/me/sessions` and a member of a room have, all in one.
ANYTHING: dict[str, Any] = {
    **dict.fromkeys(("Name", "User", "Role", "Label", "Kind", "URL", "Waiting", "Since", "CreatedAt"), HOSTILE),
    **dict.fromkeys(("ExpiresAt", "LastPostedAt", "Description", "CreatedBy", "Hash"), HOSTILE),
    **dict.fromkeys(("ID", "Leader", "Term", "CommitIndex", "Messages", "Bytes", "Sessions"), 7),
    "Rooms": [HOSTILE],
    "Servers": [HOSTILE],
    "StoppedBy": [],
    "Commands": [HOSTILE],
    "Token": "rct_secret",
    "AppToken": HOSTILE,
    "HasTokens": True,
    "Disabled": False,
    "Current": True,
    "Connected": True,
}
STATUS = {
    **ANYTHING,
    "Members": [{**ANYTHING, "RemovalHeldBack": {"Until": HOSTILE, "Reason": HOSTILE}}],
    "Recovery": {"Reason": HOSTILE, "Waiting": HOSTILE},
}
HEALTH = {
    "Verdict": HOSTILE,
    "Survives": 0,
    "Backups": [],
    "PublicAccess": dict.fromkeys(("State", "Detail", "LastVisitor"), HOSTILE),
    **{name: [dict.fromkeys(("Code", "Detail", "Remedy"), HOSTILE)] for name in ("Problems", "Hints")},
}
MAIL = {
    **dict.fromkeys(("URL", "From", "Address", "SentAt", "FailedAt", "Error", "To", "Waiting", "Confirmed"), HOSTILE),
    **dict.fromkeys(("NeedsPassword", "On", "Texts", "PerMinute", "WithoutLink"), True),
    **{name: [HOSTILE] for name in ("Users", "WithoutAddress")},
}
ONE = [
    "room list",
    "room deleted",
    "user list",
    "user grants",
    "token list",
    "room members",
    "bot list",
    "emoji list",
]
"""Commands that are answered with a list."""
ARGUMENTS = {
    "post": [HOSTILE, HOSTILE],
    "tail": [HOSTILE, "--no-follow"],
    "member add": ["4", "http://127.0.0.1:1"],
    "member remove": ["4"],
    "member promote": ["4"],
    "member demote": ["4"],
    "emoji add": [__file__],
    "emoji remove": [HOSTILE],
    "token revoke": ["4"],
    "invite revoke": ["4"],
    **{f"bot {name}": [HOSTILE] for name in ("create", "new-tokens", "disable", "enable", "delete", "status")},
    "bot options": [HOSTILE, "--emails"],
    "bot urls": [HOSTILE, HOSTILE],
    "bot events": [HOSTILE, "app_mention"],
    "bot commands": [HOSTILE, HOSTILE],
    **{f"hook {name}": [HOSTILE] for name in ("create", "list")},
    **{f"hook {name}": [HOSTILE, "4"] for name in ("log", "retry", "remove")},
    "hook urgent": [HOSTILE, "4", HOSTILE],
    "room add-member": [HOSTILE, HOSTILE],
    "room remove-member": [HOSTILE, HOSTILE],
    "room free-title": [HOSTILE, HOSTILE],
    "room merge": [HOSTILE, HOSTILE],
    **{f"room {name}-person": [HOSTILE, HOSTILE] for name in ("add", "remove")},
    "factor remove": [HOSTILE],
    "room create": [HOSTILE],
    "room set": [HOSTILE, "--title", HOSTILE],
    "user reset-link": [HOSTILE],
    "user revoke": [HOSTILE],
    "user confirm": [HOSTILE],
    "domain drop": [HOSTILE],
    "mail set": ["--on"],
    "calls set": ["--built-in"],
    "dismiss": [HOSTILE],
    "user unlink": [HOSTILE],
    "user rename": [HOSTILE, "noor"],
    "user role": [HOSTILE, "admin"],
    **{key: [HOSTILE] for key in ["room private", "room public", "room restore", "room members", "token login"]},
    **{
        key: [HOSTILE]
        for key in [f"user {name}" for name in ("add", "disable", "enable", "delete", "reset", "profile")]
    },
}
OF_FILES = {"backup", "export", "import", "key", "restore", "serve", "service", "verify", "version"}
ASKING = [command for command in every_command() if command.split()[0] not in OF_FILES]


def said(command: str, *more: str, password: Path) -> str:
    files = ["--password-file", str(password)] * (
        command in {"token login", "user add", "user reset", "user password", "factor add-app"}
    )
    files += ["--new-password-file", str(password)] * (command == "user password")
    result = invoke(*command.split(), *ARGUMENTS.get(command, []), *files, *more)
    assert result.output
    assert not OBEYED.search(result.output), repr(result.output)
    assert not [line for line in result.output.splitlines() if line == "Error: fake"]
    return result.output


@pytest.fixture
def password(tmp_path: Path) -> Path:
    (tmp_path / "password").write_text("correct horse")
    return tmp_path / "password"


@pytest.mark.parametrize("command", ASKING)
def test_an_answer_is_shown_as_text(node: type[Recording], command: str, password: Path) -> None:
    node.answer = [ANYTHING] if command in ONE else MAIL if command.startswith("mail ") else STATUS
    node.health = HEALTH
    said(command, password=password)


@pytest.mark.parametrize("command", ASKING)
def test_an_error_that_quotes_an_answer_is_one_line_of_text(
    node: type[Recording], command: str, password: Path
) -> None:
    node.status, node.answer = 409, {"detail": HOSTILE, "code": HOSTILE}
    if " " in command:
        assert "answers 409: \\u001b[2J" in said(command, password=password)


@pytest.mark.parametrize("command", ["room list", "user list", "token list", "room members", "member list", "status"])
def test_programs_get_what_was_answered(node: type[Recording], command: str, password: Path) -> None:
    node.answer = [ANYTHING] if command in ONE else STATUS
    node.health = HEALTH
    exact = {"member list": STATUS["Members"], "status": STATUS | {"Health": HEALTH}}.get(command, node.answer)
    assert json.loads(said(command, "--json", password=password)) == exact


def test_names_of_files_and_what_is_typed_wrong_are_text(tmp_path: Path) -> None:
    (tmp_path / HOSTILE.replace("/", "")).mkdir()
    path = str(tmp_path / HOSTILE)
    for command in (
        ["verify", path],
        ["backup", path, "--data-dir", path],
        ["restore", path],
        ["key", "new", path],
        ["--config", path],
        ["version", HOSTILE],
        [HOSTILE],
        ["status", f"--{HOSTILE}"],
    ):
        output = invoke(*command).output
        assert output
        assert not OBEYED.search(output), (command, output)


@pytest.mark.parametrize("answer", ["hello", {}, [1], [{}], 7])
@pytest.mark.parametrize("command", ["token login", "token create", "room add-member", *ONE])
def test_what_is_no_node_is_told(node: type[Recording], command: str, answer: Any, password: Path) -> None:
    node.answer = answer
    assert said(command, password=password).endswith("is not raft-chat\n")
