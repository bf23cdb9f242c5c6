"""The commands of docs/programs/api.md and two more pages, run in order on one fresh node, answer as the pages show.

A code block without a language that begins with a status is an answer to a `curl` line of the `sh` block above it. So
is a `json` block that follows one in the same section. IDs and times may differ. Every other command has to succeed,
with a terminal on which the password is typed whenever a command asks for one.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from tests.docs.reader import Reader
from tests.support.nodes.cluster import free_port
from tests.support.nodes.starts import start_node
from tests.support.nodes.terminal import Terminal
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

TOUR = "".join((ROOT / f"docs/{name}.md").read_text() for name in ("programs/api", "admin/accounts", "admin/retention"))
"""The other two go on with the administrator and the room that the first one creates."""
NODE = "raft-chat --id "
"""How the command begins that starts the node."""
STATUS = re.compile(r"(\d{3}) [A-Z]")
ANOTHER_RUNS = [
    (re.compile(r'"(ID|FirstID|LastID)":\d+'), r'"\1":N'),
    (
        re.compile(r'"(At|PostedAt|EditedAt|LastPostedAt|CreatedAt|Since)":"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"'),
        r'"\1":"T"',
    ),
    (re.compile(r"(around=|X-Raft-Index: )\d+", re.IGNORECASE), r"\1N"),
]


@dataclass(frozen=True, slots=True)
class Answer:
    """Of a command other than `curl`, `status` is the exit code."""

    status: int
    headers: set[str]
    body: str


@dataclass(slots=True)
class Example:
    """The commands of one block, and what the page shows of their answers."""

    commands: list[str]
    shown: list[str] = field(default_factory=list)
    """Text of the blocks that follow: a status with headers and body, or a body."""


def normal(text: str) -> str:
    for pattern, replacement in ANOTHER_RUNS:
        text = pattern.sub(replacement, text)
    return text.strip()


def examples(page: str) -> list[Example]:
    found: list[Example] = []
    for section in re.split(r"^#+ .*$", page, flags=re.MULTILINE):
        example: Example | None = None
        for language, text in re.findall(r"^```(\w*)\n(.*?)^```$", section, flags=re.MULTILINE | re.DOTALL):
            if language in ("sh", "console"):
                example = Example([line for line in text.splitlines() if not line.startswith(NODE)])
                found.append(example)
            elif example is not None and (language == "json" or (not language and STATUS.match(text))):
                example.shown.append(text)
    return [example for example in found if example.commands]


def lies(example: Example, answers: list[Answer]) -> list[str]:
    """What the page says of these commands that is not so."""
    wrong = []
    for shown in example.shown:
        if not any(agrees(shown, answer) for answer in answers):
            wrong.append(f"{shown}\nis shown, but was answered by none of:\n" + "\n".join(example.commands))
    if not any(STATUS.match(shown) for shown in example.shown):
        for command, answer in zip(example.commands, answers, strict=True):
            if answer.status >= 300:
                wrong.append(f"{command}\nis answered with {answer.status}")
    return wrong


def agrees(shown: str, answer: Answer) -> bool:
    status = STATUS.match(shown)
    if status is None:
        return normal(shown) == normal(answer.body)
    head, _, body = shown.partition("\n\n")
    headers = {normal(line).lower() for line in head.splitlines()[1:]}
    return int(status[1]) == answer.status and headers <= answer.headers and normal(body) == normal(answer.body)


class Machine:
    """A node as the page starts it, and a shell; ports that are free take the place of those that the page names."""

    def __init__(self, directory: Path, page: str) -> None:
        self._directory = directory
        self._ports = {port: str(free_port()) for port in ("12379", "12380")}
        (start,) = {line for line in page.splitlines() if line.startswith(NODE)}
        self._reader = Reader(Terminal(directory, []))
        self._environment = self._reader.terminal.environment
        self._output = directory / "output"
        self._posted = ""
        """The ID of the last post, which `export ID=…` stands for."""
        with self._output.open("wb") as output:
            self.node = start_node(
                ["bash", "-c", f"exec {self._here(start)}"],
                cwd=directory,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )

    def wait_ready(self) -> None:
        def ready() -> bool:
            text = self._output.read_text()
            assert self.node.poll() is None, text
            return " is ready on http://" in text

        wait_for("the ready line", ready, 60)

    def _here(self, command: str) -> str:
        for port, free in self._ports.items():
            command = command.replace(port, free)
        return command

    def answer(self, command: str) -> Answer:
        if command.startswith("export "):
            name, _, value = command.removeprefix("export ").partition("=")
            self._environment[name] = self._posted if name == "ID" else self._here(value)
            return Answer(0, set(), "")
        if command.startswith("curl "):
            return self._curl(command)
        # It fails unless the command succeeds.
        return Answer(0, set(), self._reader.run(self._here(command)))

    def _curl(self, command: str) -> Answer:
        done = subprocess.run(
            ["bash", "-c", f"{self._here(command)} -sS -D head"],
            cwd=self._directory,
            env=self._environment,
            capture_output=True,
            text=True,
            timeout=30,
        )
        # 22: the status is not one of success, which `lies` looks at.
        assert done.returncode in (0, 22), f"{command}: {done.stderr}"
        # After a redirect there are two: the last counts.
        if found := re.match(r'{"ID":(\d+),"PostedAt":', done.stdout):
            self._posted = found[1]
        status, *headers = (self._directory / "head").read_text().strip().rpartition("HTTP/1.1 ")[2].splitlines()
        return Answer(int(status.split()[0]), {normal(header).lower() for header in headers}, done.stdout)

    def stop(self) -> None:
        self.node.terminate()
        try:
            self.node.wait(20)
        finally:
            self.node.kill()


@pytest.fixture(scope="module")
def answers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[list[Answer]]]:
    """Of each example's commands, run in the order of the page."""
    page = TOUR
    machine = Machine(tmp_path_factory.mktemp("guide"), page)
    try:
        machine.wait_ready()
        yield [[machine.answer(command) for command in example.commands] for example in examples(page)]
    finally:
        machine.stop()


def told(page: str, answers: list[list[Answer]]) -> str:
    found = [lie for example, of_it in zip(examples(page), answers, strict=True) for lie in lies(example, of_it)]
    return "\n\n".join(found)


def test_every_command_of_the_page_is_answered_as_it_shows(answers: list[list[Answer]]) -> None:
    assert not told(TOUR, answers)


def test_the_page_has_commands_and_shows_answers() -> None:
    found = examples(TOUR)
    assert sum(command.startswith("curl ") for example in found for command in example.commands) >= 15
    assert sum(len(example.shown) for example in found) >= 4
    # A fence that does not close would hide what follows.
    blocks = re.findall(r"^( *)```\w*\n.*?^\1```$", TOUR, re.M | re.S)
    assert TOUR.count("```") == 2 * len(blocks)


@pytest.mark.parametrize(
    ("truth", "lie"),
    [
        ("201 Created", "200 OK"),
        ("Location: /rooms/general?", "Location: /rooms/other?"),
        ('"Message":"hello"}]', '"Message":"hallo"}]'),
        ('"Messages":1', '"Messages":2'),
        ('"code":"message_empty"', '"code":"message_missing"'),
        ('"Bytes":', '"Size":'),
    ],
)
def test_a_lie_on_the_page_is_found(answers: list[list[Answer]], truth: str, lie: str) -> None:
    page = TOUR
    assert truth in page
    assert told(page.replace(truth, lie), answers)
