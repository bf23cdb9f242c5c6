"""One payload gives one message, whichever way it comes."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from websockets.sync.client import ClientConnection

from raftchat.server.drivers.slack import ids
from tests.support.blocks import next_frame
from tests.support.server.socket_mode import Json, Office, Socket
from tests.support.stand_ins.slack_senders import SAMPLES, mrkdwn


def payloads(office: Office) -> dict[str, tuple[Json, str, list[str]]]:
    """Each with the end of its message, and who is mentioned."""
    yan, cut = ids.user_id(office.account("yan")), "\n… (shortened)"
    return {
        "Grafana": (*SAMPLES["Grafana"], ["here"]),
        "typed": ({"text": "@here disk full"}, "@here disk full", ["here"]),
        "forwarded": ({"text": "@here", "link_names": False}, "\\@here", []),
        "attachment": ({"attachments": [{"text": "<!channel> full"}]}, "> @all full", ["all"]),
        "beside blocks": ({"text": "<!here>", "blocks": [mrkdwn("down")]}, "down", ["here"]),
        "our IDs": ({"text": f"<@{yan}> in <#{office.hall}>"}, "@yan in #hall", ["yan"]),
        # This ID happens to spell "ABCDEF".
        "Slack's IDs": ({"text": f"in <#{ids.channel_id(office.state, b'ABCDEF')}|ops>"}, "in #ops", []),
        "strings": ({"text": "*a*", "mrkdwn": "false", "attachments": '[{"text":"b"}]'}, "\\*a\\*\n> b", []),
        "Apprise": ({"title": "Disk", "message": "full", "type": "failure"}, "🔴 **Disk**\nfull", []),
        "long": ({"text": "full " * 8000 + "@yan"}, cut, ["yan"]),
        "many": ({"blocks": [mrkdwn("a")] * 101, "attachments": [{"text": "b"}] * 101}, "> b", []),
        "huge": ({"attachments": [{"text": "db1 is full\n" * 100_000, "footer": f"<@{yan}>"}]}, cut, ["yan"]),
    }


def command(office: Office, bot: Socket) -> Json:
    assert office.ask("POST", "/rooms/hall/commands", office.zoe, {"Command": "/deploy"}).status_code == 202
    while (envelope := bot.next())["type"] != "slash_commands":
        pass
    return envelope


def bots_ways(office: Office, bot: Socket, page: ClientConnection, payload: Json) -> Iterator[tuple[str, Json]]:
    """Send the payload in each way that a bot has, and yield what the page gets."""
    http, arguments = office.worker.client, payload | {"channel": office.hall}
    form = {name: value if isinstance(value, str) else json.dumps(value) for name, value in arguments.items()}
    parts = {name: (None, value) for name, value in form.items()}
    for encoding, body in {"json": arguments, "data": form, "files": parts}.items():
        answer = http.post("/slack/api/chat.postMessage", headers=office.bot.headers, **{encoding: body})
        assert answer.json().get("error") is None
        yield f"chat.postMessage as {encoding}", next_frame(page, "Post")
    ts = office.slack("chat.postMessage", channel=office.hall, text="@bob")["ts"]
    next_frame(page, "Post")
    assert office.slack("chat.update", ts=ts, **arguments)["ok"]
    yield "chat.update", office.ask("GET", "/rooms/hall?limit=1", office.zoe).json()[0]
    assert office.slack("chat.postEphemeral", user=ids.user_id(office.account("zoe")), **arguments)["ok"]
    yield "chat.postEphemeral", next_frame(page, "Ephemeral")
    for response_type, kind in (("in_channel", "Post"), ("ephemeral", "Ephemeral")):
        envelope, reply = command(office, bot), payload | {"response_type": response_type}
        bot.ack(envelope, **reply)
        yield f"acknowledgement, {response_type}", next_frame(page, kind)
        assert http.post(envelope["payload"]["response_url"], json=reply).text == "ok"
        yield f"response_url, {response_type}", next_frame(page, kind)


@pytest.mark.slow
def test_every_way_gives_the_message_that_a_hook_gives(office: Office) -> None:
    hook = office.ask("POST", "/rooms/hall/hooks", office.zoe, {}).json()["URL"]
    with office.connect() as bot, office.socket(office.zoe, "?ephemeral=true") as page:
        office.wait_subscribed(1)
        for name, (payload, end, mentions) in payloads(office).items():
            assert office.worker.client.post(hook, json=payload).text == "ok"
            text = (post := next_frame(page, "Post"))["Message"]
            assert (text[-len(end) :], post.get("Mentions", [])) == (end, mentions), name
            for way, got in bots_ways(office, bot, page, payload):
                if "Text" in got:  # An ephemeral message notifies nobody.
                    assert got["Text"] == text, (name, way)
                else:
                    assert (got["Message"], got.get("Mentions", [])) == (text, mentions), (name, way)
