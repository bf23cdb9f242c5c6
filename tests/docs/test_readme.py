"""The README and the backups of docs/admin/backup.md, followed from top to bottom: each command does its work.

Nodes get a terminal of their own. What is to be done by hand stands in comments: `# stop node 1`, `# stop all nodes`,
`# start node 1`. `rct_…` is the token that was answered last.
"""

from __future__ import annotations

import json
import re

import pytest

from tests.docs.reader import Reader
from tests.support.documents import ONE, POST_HELLO, README
from tests.support.nodes.terminal import Terminal, terminal
from tests.support.waiting import wait_for

__all__ = ["terminal"]
BACKUP = README.parent / "docs/admin/backup.md"


def steps(page: str, section: str) -> list[str]:
    """The commands and comments of a section, each in one line."""
    text = re.split(r"^## ", page.partition(f"\n## {section}\n")[2], maxsplit=1, flags=re.M)[0]
    blocks = re.findall(r"^```sh\n(.*?)^```$", text, flags=re.M | re.S)
    return [line for block in blocks for line in block.replace("\\\n", "").splitlines() if line]


def set_up_team(reader: Reader) -> None:
    """Send what the page of the first node's setup link sends by default."""
    log = reader.terminal.directory / "output-0"
    code = wait_for("the setup link", lambda: re.search(r"/setup/(\w+)", log.read_text()), 30)[1]
    body = json.dumps({"User": "alice", "Password": "correct horse", "Setup": code})
    reader.follow(f"curl http://127.0.0.1:12380/users -d '{body}'")


def test_the_readme_can_be_followed_from_top_to_bottom(terminal: Terminal) -> None:
    reader, page = Reader(terminal), README.read_text()
    make_demo, make_run, make_test, *requests = steps(page, "Quick start")
    # make would put the node's data into the repository, so the test runs the target's command itself.
    assert make_run.startswith("make run ")
    assert make_test.startswith("make test ")
    assert make_demo.startswith("make demo ")  # test_demo.py follows it.
    assert f"/{ONE}\n" in README.with_name("Makefile").read_text()
    said = {step: reader.follow(step) for step in [ONE, *requests]}
    assert '"hello"' in said["curl -L http://127.0.0.1:12380/rooms/general"]

    set_up_team(reader)
    for request in requests:
        assert "closed to guests" in reader.follow(f"! {request}")
    said |= {step: reader.follow(step) for step in steps(page, "Set up a team")}
    reader.stop("1")

    set_path, *tour = steps(page, "Try a cluster")
    assert set_path.startswith("export PATH=")  # The terminal's path has the command already.
    said |= {step: reader.follow(step) for step in tour}
    assert '"foo"' in said["curl -L http://127.0.0.1:12380/general"]
    assert '"bar"' in said["curl -L http://127.0.0.1:12380/general"]
    assert len(said) > 15


@pytest.mark.sampled(1, group="long")
def test_the_backup_of_the_manual_can_be_restored(terminal: Terminal) -> None:
    reader = Reader(terminal)
    reader.follow(ONE)
    reader.follow(POST_HELLO)
    page = BACKUP.read_text().replace("/var/lib/raft-chat", "./raft-chat-1").replace("/var/backups", "./backups")
    said = [reader.follow(step) for step in steps(page, "Restore a node without systemd")]
    assert len(said) == 5
    assert '"hello"' in reader.follow("curl -L http://127.0.0.1:12380/rooms/general")


def test_all_examples_name_one_set_of_ports() -> None:
    text = README.read_text()
    ports = set(re.findall(r"(?:--port |127\.0\.0\.1:|10\.0\.0\.\d:)(\d+)", text))
    assert ports == {"12379", "12380", "22379", "22380", "32379", "32380", "42379", "42380"}
