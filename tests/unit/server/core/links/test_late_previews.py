"""A preview that follows its message: who hears of it, and what may happen while the site is asked."""

import json

import pytest

from raftchat.chat.commands import edit_message
from raftchat.chat.links import requests
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.config import Config
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.links.fetches import OWN_AT_ONCE_MAX, Fetches
from raftchat.server.jobs import link_previews
from tests.support.server.team import NAME
from tests.support.server.waits import Wait, during
from tests.support.waiting import wait_for
from tests.unit.server.core.links.posting import (
    HASH,
    PREVIEW,
    TEXT_ONLY,
    fetch,
    is_kept,
    last,
    post,
    put_settings,
    sees_picture,
)
from tests.unit.server.core.links.support import NEWS, WIKI

SLOW = "http://news.test/hangs"
SLOW_PREVIEW = PREVIEW | {"URL": SLOW}


@pytest.fixture
def team(team_without_previews):
    put_settings(team_without_previews, On=True)
    return team_without_previews


def waiting(team):
    return team.worker.call(lambda: list(team.state.preview_requests.waiting))


def settled(team):
    """Return the last message, once no link is waited for or fetched."""
    fetches = Fetches.of(team.worker.server._services)
    wait_for("the fetches end", lambda: not waiting(team) and not team.worker.call(fetches._running.total))
    return last(team)


def post_slow(team, site):
    """Post a link whose site answers only once it is released. Return the message's path, when the site is asked."""
    id = post(team, SLOW, SLOW)["ID"]
    wait_for("the site is asked", lambda: site.asked)
    return f"/rooms/{NAME}/messages/{id}"


def frames_until_end(socket):
    """Return the name and the message of each frame about a message, up to the post "end"."""
    found = []
    while (frame := json.loads(socket.recv(10))).get("Post", {}).get("Message") != "end":
        found += [(name, frame[name]) for name in ("Post", "Edited", "Changed", "Deleted") if name in frame]
    return found


def names(socket):
    return [name for name, _ in frames_until_end(socket)]


def test_posted_link_gets_its_card_without_an_edited_mark(team, site):
    posted = post(team, NEWS, f"@zoe {NEWS}", Files=[team.uploaded(b"notes")])
    message = settled(team)
    posted.pop("PreviewRequested", None)
    assert message == posted | {"LinkPreview": PREVIEW}
    assert "EditedAt" not in message
    assert (sees_picture(team, team.zoe), sees_picture(team, team.bob)) == (True, False)
    assert site.asked == ["/news", "/cover.png"]
    team.ask("DELETE", f"/rooms/{NAME}/messages/{message['ID']}/link-preview", team.yan).raise_for_status()
    assert ("LinkPreview" in settled(team), is_kept(team), len(last(team)["Files"])) == (False, False, 1)


@pytest.mark.parametrize("flags", ["", "late_previews=true", "conversation=true", "conversation=true&compact=true"])
def test_every_socket_hears_of_a_late_preview_live_or_on_resuming(team, site, flags):
    with team.socket(team.zoe, f"?{flags}") as live:
        team.wait_subscribed(1)
        id = post(team, SLOW, SLOW)["ID"]
        site.released.set()
        message = settled(team)
        post(team, None, "end")
        assert frames_until_end(live)[1:] == [("Changed", message)]
    with team.socket(team.zoe, f"?{flags}&since={id}") as resumed:
        assert frames_until_end(resumed) == [("Changed", message)]


def test_edit_before_the_card_is_kept_and_reaches_each_socket_once(team, site):
    path = post_slow(team, site)
    id = last(team)["ID"]
    with team.socket(team.zoe) as live:
        team.wait_subscribed(1)
        edited_at = team.ask("PATCH", path, team.yan, {"Message": f"look: {SLOW}"}).json()["EditedAt"]
        site.released.set()
        message = settled(team)
        post(team, None, "end")
        assert names(live) == ["Edited", "Changed"]
    assert (message["Message"], message["EditedAt"]) == (f"look: {SLOW}", edited_at)
    assert message["LinkPreview"] == SLOW_PREVIEW
    with team.socket(team.zoe, f"?since={id}") as away:
        assert frames_until_end(away) == [("Edited", message)]


def test_socket_that_breaks_off_between_an_edit_and_its_card_gets_the_edit_on_resuming(team, site):
    path, id = post_slow(team, site), last(team)["ID"]
    team.ask("PATCH", path, team.yan, {"Message": f"look: {SLOW}"}).raise_for_status()
    between = post(team, None, "between")["ID"]
    site.released.set()
    settled(team)
    post(team, None, "end")
    with team.socket(team.zoe, f"?since={id}") as first, team.socket(team.zoe, f"?since={between}") as second:
        assert (names(first), names(second)) == (["Post", "Edited"], ["Edited"])


def edit_that_keeps_the_request(team, id):
    members = {"PreviewRequested": SLOW}
    return edit_message(NAME.encode(), id, team.account("yan"), "yan", f"new {SLOW}", Config(), members)


def test_card_does_not_undo_an_edit_that_is_committed_just_before_it(team, site):
    post_slow(team, site)
    with during(team.worker, Wait.COMMIT, edit_that_keeps_the_request(team, last(team)["ID"])):
        site.released.set()
        message = settled(team)
    assert (message["Message"], message["LinkPreview"], "EditedAt" in message) == (f"new {SLOW}", SLOW_PREVIEW, True)


def test_edit_that_is_committed_just_after_the_card_gets_the_card_again(team, site):
    path, id = post_slow(team, site), last(team)["ID"]
    members = {"LinkPreview": TEXT_ONLY | {"URL": SLOW}}
    card = edit_message(NAME.encode(), id, team.account("yan"), "yan", SLOW, Config(), members, amends=id)
    with during(team.worker, Wait.COMMIT, card):
        team.ask("PATCH", path, team.yan, {"Message": f"new {SLOW}"}).raise_for_status()
    site.released.set()
    assert (settled(team)["Message"], last(team)["LinkPreview"]) == (f"new {SLOW}", SLOW_PREVIEW)


@pytest.mark.parametrize(
    ("method", "suffix", "body"),
    [("PATCH", "", {"Message": f"`{SLOW}`"}), ("DELETE", "", None), ("DELETE", "/link-preview", None)],
    ids=["link removed", "message deleted", "card declined"],
)
def test_card_is_not_added_once_its_writer_has_acted_against_it(team, site, method, suffix, body):
    team.ask(method, post_slow(team, site) + suffix, team.yan, body).raise_for_status()
    assert waiting(team) == []
    site.released.set()
    message = settled(team)
    assert ("LinkPreview" in message, "EditedAt" in message, is_kept(team)) == (False, method == "PATCH", False)


def test_card_that_is_committed_just_after_its_request_ended_has_no_effect(team, site):
    post_slow(team, site)
    with during(team.worker, Wait.COMMIT, requests.EndPreviewRequest(last(team)["ID"]).command()):
        site.released.set()
        assert "LinkPreview" not in settled(team)
    assert not is_kept(team)


def test_card_is_withheld_if_previews_are_turned_off_or_its_site_is_forbidden_during_the_fetch(team, site):
    for link, change in ("http://wiki.test/news", {"allowed": []}), (NEWS, {"on": False}):
        put_settings(team, Allowed=WIKI)
        with during(team.worker, Wait.STORING, SetLinkPreviews(team.account("bob"), "a" * 64, **change).command()):
            post(team, link, link)
            assert "LinkPreview" not in settled(team)
    assert site.asked.count("/news") == 2


def test_link_is_not_fetched_unasked_for_a_guest_in_code_or_while_previews_are_off(team, site):
    def is_dropped(login, text=NEWS, **body):
        answer = team.ask("POST", "/rooms/hall", login, {"Message": text, **body}).raise_for_status()
        return "x-link-preview" in answer.headers

    assert not is_dropped(team.yan)
    assert not is_dropped(team.yan, PreviewRequested=NEWS, LinkPreview=PREVIEW)  # A message that is posted back.
    assert is_dropped("", LinkPreview=NEWS, User="somebody")
    assert is_dropped(team.yan, f"`{NEWS}`", LinkPreview=NEWS)
    put_settings(team, On=False)
    assert is_dropped(team.yan, LinkPreview=NEWS)
    assert (waiting(team), site.dialled) == ([], [])


def test_late_card_of_the_intranet_is_only_for_those_who_may_fetch_it_themselves(team, site):
    wiki = "http://wiki.test/news"
    put_settings(team, Allowed=WIKI)
    team.ask("PUT", "/team/profile", team.bob, {"Closed": True}).raise_for_status()
    team.ask("PUT", "/users/yan/role", team.bob, {"Role": "external"}).raise_for_status()
    post(team, wiki, wiki)
    assert ("LinkPreview" in settled(team), site.dialled) == (False, [])
    post(team, wiki, wiki, team.zoe)
    assert settled(team)["LinkPreview"]["Host"] == "wiki.test"


def test_link_without_a_preview_is_asked_once_also_after_an_edit(team, site):
    link = "http://news.test/missing"
    id = post(team, link, link)["ID"]
    assert settled(team).keys().isdisjoint(("LinkPreview", "EditedAt"))
    team.ask("PATCH", f"/rooms/{NAME}/messages/{id}", team.yan, {"Message": f"{link} !"}).raise_for_status()
    assert ("PreviewRequested" in settled(team), site.asked) == (False, ["/missing"])


def test_late_card_comes_without_a_picture_that_cannot_be_stored(team):
    team.not_kept[HASH] = Holding.DISK_FULL
    post(team, NEWS)
    assert settled(team)["LinkPreview"] == TEXT_ONLY


def test_site_is_asked_in_the_writers_language(team, site):
    team.ask("PUT", "/me/settings", team.yan, {"Language": "pt-BR"}).raise_for_status()
    post(team, NEWS)
    settled(team)
    assert site.headers[0]["Accept-Language"] == "pt-BR, *;q=0.5"


def test_search_finds_a_message_once_by_the_title_of_its_preview(team):
    def found(words):
        answer = team.ask("GET", f"/search?q={words}", team.zoe).raise_for_status().json()
        return [row["Post"]["ID"] for row in answer]

    early = post(team, fetch(team)["Token"])["ID"]
    late = post(team, NEWS)["ID"]
    settled(team)
    assert found("night+trains") == found("news.test") == [late, early]
    assert found("tickets") == []
    assert found("night+trains&link_titles=true") == [late, early]
    team.ask("DELETE", f"/rooms/{NAME}/messages/{late}/link-preview", team.yan).raise_for_status()
    assert found("alps") == [early]


def test_link_that_has_waited_too_long_is_not_fetched(team, site, monkeypatch):
    monkeypatch.setattr(link_previews, "AGE_MAX_MS", -1000)
    post(team, NEWS)
    assert ("LinkPreview" in settled(team), site.asked) == (False, [])


@pytest.mark.slow
def test_one_writers_links_wait_their_turn_up_to_a_limit_and_hold_up_nobody_else(team, site, monkeypatch):
    monkeypatch.setattr(requests, "OWN_REQUESTS_MAX", OWN_AT_ONCE_MAX + 1)
    body = {"Message": SLOW, "LinkPreview": SLOW}
    answers = [team.ask("POST", f"/rooms/{NAME}", team.yan, body) for _ in range(OWN_AT_ONCE_MAX + 2)]
    assert ["x-link-preview" in each.headers for each in answers] == [False] * (OWN_AT_ONCE_MAX + 1) + [True]
    post(team, NEWS, login=team.zoe)
    wait_for("zoe's card", lambda: "LinkPreview" in last(team))
    assert site.asked.count("/hangs") == OWN_AT_ONCE_MAX
    site.released.set()
    settled(team)
    assert sum("LinkPreview" in each for each in team.ask("GET", f"/rooms/{NAME}", team.zoe).json()) == len(answers)
