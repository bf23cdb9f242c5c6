"""`GET /search?order=relevance`: the rows, their pages, and what may change while a page is made."""

import gc

from raftchat.search.passage_search import PassageSearch
from tests.support.rest import problem
from tests.support.server.team import Office


def ranked(team, query, token=None, more=""):
    response = team.ask("GET", f"/search?order=relevance&q={query}{more}", team.bob if token is None else token)
    assert response.status_code == 200, response.text
    return response.json()


def test_question_and_answer_are_found_by_one_word_of_each(worker):
    team = Office(worker)
    question = team.write(team.zoe, "Why does the printer stop?")
    team.write(team.zoe, "Anybody?", ReplyTo=question)
    answer = team.write(team.yan, "It needs new toner.", ReplyTo=question)
    other = team.write(team.yan, "The printer is here.")

    both, one = ranked(team, "printers toner")

    shown = both["Conversation"]["Posts"]
    assert [(each["Post"]["ID"], each["Marks"]) for each in shown] == [(question, [[13, 20]]), (answer, [[13, 18]])]
    assert (both["Post"]["ID"], both["Lacks"]) == (answer, [])
    assert (both["Conversation"]["ID"], both["Conversation"]["Replies"]) == (question, 2)
    assert (one["Post"]["ID"], one["Lacks"]) == (other, ["toner"])
    assert [row["Lacks"] for row in ranked(team, "printers toner", more="&match=exact")] == [["printers"]]


def test_links_lead_through_each_conversation_once_while_others_post(worker):
    team = Office(worker)
    ids = [team.write(team.zoe, "needle" + " hay" * number * 5) for number in range(7)]
    expected = [row["Post"]["ID"] for row in ranked(team, "needle")]

    found, path = [], "/search?q=needle&limit=2&order=relevance"
    while path:
        page = team.ask("GET", path, team.bob)
        found += [row["Post"]["ID"] for row in page.json()]
        path = page.links.get("next", {}).get("url")
        team.write(team.zoe, "needle needle")

    assert (found, sorted(found)) == (expected, ids)
    between = ranked(team, "needle", more=f"&after={ids[0]}&before={ids[3]}")
    assert sorted(row["Post"]["ID"] for row in between) == ids[1:3]


def test_query_without_a_word_gives_its_newest_messages(worker):
    team = Office(worker)
    root = team.write(team.zoe, "one")
    reply = team.write(team.zoe, "two", ReplyTo=root)

    first = team.ask("GET", "/search?q=from:zoe&order=relevance&limit=1", team.bob)
    second = team.ask("GET", first.links["next"]["url"], team.bob)

    assert [row["Post"]["ID"] for row in first.json() + second.json()] == [reply, root]


def test_bad_cursor_is_refused(worker):
    team = Office(worker)
    for query in ("order=relevance&cursor=7", "order=relevance&cursor=", "order=relevance&cursor=1-x", "cursor=1-2"):
        problem(team.ask("GET", f"/search?q=a&{query}"), 400, "invalid_query", retryable=False)


def test_page_frees_its_searches_without_a_collection_of_garbage(worker):
    """Each holds megabytes, and a worker collects rarely."""
    team = Office(worker)
    team.write(team.zoe, "printer toner")
    gc.collect()
    gc.disable()
    try:
        assert ranked(team, "printer toner")
        assert PassageSearch not in {base for each in worker.call(gc.get_objects) for base in type(each).__bases__}
    finally:
        gc.enable()
