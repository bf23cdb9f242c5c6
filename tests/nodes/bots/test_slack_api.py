"""Slack's Web API on real nodes: through a failover, with the JavaScript client, and on imported messages."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Callable
from functools import partial
from pathlib import Path

import httpx2
import pytest

from tests.support.bots import MadeBot, make_bot
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import Cluster, Node, command
from tests.support.repository import ROOT
from tests.support.server.slack_workspace import slack_client
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

_JAVASCRIPT = """
const { WebClient } = require("@slack/web-api");
const [slackApiUrl, token] = process.argv.slice(1);
(async () => {
  const client = new WebClient(token, { slackApiUrl, retryConfig: { retries: 0 } });
  const blocks = [{ type: "section", text: { type: "mrkdwn", text: "*ü* & more" } }];
  const { channel, ts } = await client.chat.postMessage({ channel: "#hall", text: "fallback", blocks });
  await client.filesUploadV2({ channel_id: channel, thread_ts: ts, file: Buffer.from("a,b"), filename: "a.csv" });
  const messages = [];
  for await (const page of client.paginate("conversations.replies", { channel, ts })) messages.push(...page.messages);
  const error = await client.chat.delete({ channel, ts: "1.5" }).catch((failed) => failed.data.error);
  console.log(JSON.stringify({ messages, error }));
})();
"""


def bot_at(node: Node) -> MadeBot:
    with httpx2.Client(base_url=node.url) as http:
        return make_bot(http)


@also_aged
def test_each_step_of_an_upload_may_go_to_another_node_while_the_leader_dies(three_nodes: Cluster) -> None:
    leader, (one, other) = three_nodes.leader(), three_nodes.followers()
    bot, content = bot_at(leader), bytes(range(256)) * 20_000
    leader.must_post("hall", "first")
    first = slack_client(leader.url, bot.token).chat_postMessage(channel="hall", text="report")
    ticket = slack_client(leader.url, bot.token).files_getUploadURLExternal(filename="r.bin", length=len(content))
    assert httpx2.post(ticket["upload_url"].replace(leader.url, one.url), content=content).status_code == 200
    leader.kill()
    three_nodes.leader()
    other.must_post("elsewhere", "a leader is back")
    place = {"channel_id": first["channel"], "thread_ts": first["ts"]}
    slack_client(other.url, bot.token).files_completeUploadExternal(files=[{"id": ticket["file_id"]}], **place)
    slack_client(one.url, bot.token).files_completeUploadExternal(files=[{"id": ticket["file_id"]}], **place)

    leader.start()
    leader.wait_ready()
    threads = set()
    for node in three_nodes:
        thread = slack_client(node.url, bot.token).conversations_replies(channel=first["channel"], ts=first["ts"])
        _, reply = thread["messages"]
        assert httpx2.get(reply["files"][0]["url_private"], headers=bot.headers).content == content
        threads.add(json.dumps(thread.data).replace(node.url, ""))
    assert len(threads) == 1


def test_the_javascript_client_posts_uploads_and_reads(new_cluster: Callable[..., Cluster]) -> None:
    (node,) = new_cluster(1).start()
    node.must_post("hall", "first")
    arguments = ["node", "-e", _JAVASCRIPT, f"{node.url}/slack/api/", bot_at(node).token]
    run = subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, timeout=60)
    assert run.returncode == 0, run.stderr
    seen = json.loads(run.stdout.splitlines()[-1])
    root, reply = seen["messages"]
    assert (root["text"], seen["error"]) == ("fallback", "message_not_found")
    assert [reply["files"][0][name] for name in ("name", "mimetype", "size")] == ["a.csv", "text/csv", 3]


def test_imported_messages_have_their_old_times_as_ts(new_cluster: Callable[..., Cluster], tmp_path: Path) -> None:
    times = ["1400000000.000100", "1400000000.000200", "1500000000.750000"]
    export = tmp_path / "export"
    (export / "general").mkdir(parents=True)
    (export / "users.json").write_text(json.dumps([{"id": "U1", "name": "ann"}]))
    (export / "channels.json").write_text(json.dumps([{"id": "C1", "name": "general", "members": ["U1"]}]))
    messages = [{"type": "message", "user": "U1", "text": ts, "ts": ts} for ts in times]
    (export / "general" / "2014-05-13.json").write_text(json.dumps(messages))
    cluster = new_cluster(1)
    (node,) = cluster
    command(
        "import",
        "slack",
        shutil.make_archive(str(export), "zip", export),
        "--data-dir",
        node.data_dir,
        "--cluster",
        cluster.peers[0],
    )
    cluster.start()
    command("team", "open", "--url", node.url)
    client = slack_client(node.url, bot_at(node).token)
    channel = client.conversations_list()["channels"][0]["id"]
    found = client.conversations_history(channel=channel)["messages"][::-1]
    assert [each["ts"][:12] for each in found] == [ts[:12] for ts in times]
    for each in found:
        client.chat_postMessage(channel=channel, thread_ts=each["ts"], text=f"about {each['text']}")
        texts = [one["text"] for one in client.conversations_replies(channel=channel, ts=each["ts"])["messages"]]
        assert texts == [each["text"], f"about {each['text']}"]
    assert client.users_info(user=found[0]["user"])["user"]["name"] == "ann"


def written_bytes(node: Node) -> int:
    """A segment has its full size from the start."""
    return sum(len(path.read_bytes().rstrip(b"\0")) for path in node.data_dir.glob("log/*.log"))


def test_an_answer_of_2000_pieces_ends_whole_though_each_node_dies_and_costs_the_log_little(
    three_nodes: Cluster, figure: Callable[[str], None]
) -> None:
    bot, pieces = bot_at(three_nodes.leader()), [f"w{number} " for number in range(2000)]
    three_nodes.leader().must_post("stream", "a question")
    place = slack_client(three_nodes.leader().url, bot.token).chat_startStream(channel="stream", thread_ts=None).data
    before_bytes, down = written_bytes(three_nodes[1]), None
    with httpx2.Client(headers=bot.headers, timeout=30) as http:

        def is_added(number: int) -> bool:
            node = next(each for each in (three_nodes[1 + (number + step) % 3] for step in (0, 1)) if each is not down)
            arguments = {"channel": place["channel"], "ts": place["ts"], "markdown_text": pieces[number]}
            answer = http.post(f"{node.url}/slack/api/chat.appendStream", json=arguments)  # No key, as from an SDK.
            assert answer.status_code == 503 or answer.json()["ok"], answer.text
            return answer.status_code == 200

        for number in range(len(pieces)):
            if number % 600 == 303:
                (down := three_nodes.leader()).kill()
            elif number % 600 == 500:
                down.start()
                down.wait_ready()
                down = None
            wait_for("the piece is added", partial(is_added, number), 60, 0.05)
    slack_client(three_nodes[1].url, bot.token).chat_stopStream(channel=place["channel"], ts=place["ts"])
    for node in three_nodes:
        last = node.history("stream")[-1]
        assert (last["Message"], last["Streaming"], "EditedAt" in last) == ("".join(pieces).rstrip(), "ended", False)
    grown_bytes = written_bytes(three_nodes[1]) - before_bytes
    figure(f"an answer of 2,000 pieces cost the log {grown_bytes / len(last['Message']):.1f} times its text")
    assert len(last["Message"]) < grown_bytes <= 5 * len(last["Message"])


def test_an_export_has_as_much_of_an_open_answer_as_the_log(
    new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    (node,) = cluster = new_cluster(1)
    cluster.start()
    node.must_post("stream", "a question")
    bot, path = slack_client(node.url, bot_at(node).token), tmp_path / "team.jsonl"
    for piece in ("b", "b" * 600):
        place = bot.chat_startStream(channel="stream", thread_ts=None, markdown_text="a")
        bot.chat_appendStream(channel=place["channel"], ts=place["ts"], markdown_text=piece)
    node.stop()
    command("export", path, "--data-dir", node.data_dir)
    texts = [line["Message"] for line in map(json.loads, path.read_text().splitlines()) if "Message" in line]
    assert texts == ["a question", "a", "a" + "b" * 600]
