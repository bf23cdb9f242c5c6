"""The last release's own files of `examples/`, unchanged, with this version's client and node."""

import json
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftchat.client import SyncClient
from tests.support.examples import finish
from tests.support.nodes.administrator import Admin
from tests.support.released import LATEST
from tests.support.repository import ROOT
from tests.support.waiting import wait_for


@pytest.fixture(scope="module")
def examples(tmp_path_factory):
    folder = tmp_path_factory.mktemp("released")
    archive = subprocess.check_output(["git", "archive", LATEST.commit, "examples"], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder / "examples"


def test_released_examples_import_upload_and_export(examples, node, tmp_path):
    (lines := tmp_path / "lines.jsonl").write_text('{"RoomName":"ops","User":"ada","Message":"hello"}\n')
    finish(examples / "import_jsonl.py", "--url", node.url, str(lines))
    finish(examples / "send_file.py", "ops", str(lines), node.url)
    hello, file = map(json.loads, finish(examples / "export.py", "--url", node.url).stdout.splitlines())
    assert (hello["RoomName"], hello["User"], hello["Message"]) == ("ops", "ada", "hello")
    assert [each["Name"] for each in file["Files"]] == ["lines.jsonl"]


def test_released_follower_prints_what_the_released_bot_answers(examples, node, tmp_path):
    commands = [examples / "bot.py", "games", node.url], [examples / "follow.py", "--url", node.url, "games"]
    with (log := tmp_path / "log").open("w") as output:
        programs = [subprocess.Popen([sys.executable, *each], cwd=tmp_path, stdout=output) for each in commands]
    try:
        wait_for("the dice", lambda: node.must_post("games", "!roll 2d1") and "[1, 1]" in log.read_text(), 60, 0.2)
    finally:
        for program in programs:
            program.kill()  # SIGTERM raises KeyboardInterrupt anywhere in their event loop, which can hang it.
            program.wait(10)


def test_released_example_with_buttons_gets_its_click(examples, new_cluster, tmp_path):
    admin = Admin(new_cluster(1))
    url = admin.node.url
    with SyncClient(url, token=admin.token) as chat, ThreadPoolExecutor() as pool:
        chat.create_room("hall")
        (token := tmp_path / "token").write_text(chat.create_bot("gate").token)
        asking = examples / "approve.py", "hall", "Deploy?", "--url", url
        ended = pool.submit(finish, *asking, RAFTCHAT_TOKEN_FILE=str(token))
        (question,) = wait_for("the question", lambda: [*chat.history("hall")], 60)
        chat.click("hall", question.id, "approve")
        ended.result()
        assert chat.message("hall", question.id).text.startswith("Deploy? **approve**")
