"""`match` of a search: over REST, in the Python client and on the command line."""

import asyncio

from click.testing import CliRunner

from raftchat.cli.search import search
from raftchat.client import Client
from tests.support.rest import problem
from tests.support.server.team import Office


def test_similar_words_come_only_on_request_and_on_every_page(worker):
    team, url = Office(worker), f"http://127.0.0.1:{worker.port}"
    team.say("a", "Kaffeemaschine", "Maschinen", "Maschine")
    for query, count in (("maschine", 1), ("*maschine", 3), ("maschine&match=similar&order=oldest", 3)):
        assert len(team.ask("GET", f"/search?q={query}").json()) == count
    following = team.ask("GET", "/search?q=maschine&match=similar&limit=2").links["next"]["url"]
    assert [each["Marks"] for each in team.ask("GET", following).json()] == [[[0, 14]]]
    problem(team.ask("GET", "/search?q=a&match=best"), 400, "invalid_query", retryable=False)
    assert "Kaffeemaschine" in CliRunner().invoke(search, ["--url", url, "--match", "similar", "maschine"]).output

    async def corrected():
        async with Client(url) as client:
            return [found.corrections async for found in client.search("mashcine", match="fuzzy")]

    assert asyncio.run(corrected()) == [{"mashcine": "Maschine"}]


def test_hidden_deleted_and_replaced_texts_do_not_change_corrections(worker):
    team = Office(worker)

    def corrections(token):
        page = team.ask("GET", "/search?q=mergr&match=fuzzy&limit=1", token)
        return [each.get("Corrections") for each in page.json()], bool(page.links)

    team.write(team.zoe, "merge")
    for text in ("mergr", "merger"):
        team.post(team.zoe, text)
        assert team.ask("DELETE", f"/rooms/a/messages/{team.write(team.zoe, text)}", team.zoe).is_success
        assert team.ask(
            "PATCH", f"/rooms/a/messages/{team.write(team.zoe, text)}", team.zoe, {"Message": "x"}
        ).is_success
    assert corrections(team.bob) == corrections("") == ([{"mergr": "merge"}], False)
    assert corrections(team.yan) == ([{"mergr": "merger"}], True)
