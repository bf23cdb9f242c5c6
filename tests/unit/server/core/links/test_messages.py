"""A preview's way into a message and out of it, and the team's settings, on one worker."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftchat.chat.links.state import SetLinkPreviews
from raftchat.client import SyncClient
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.links.fetches import OWN_AT_ONCE_MAX, PER_MINUTE_MAX
from raftchat.server.core.services.sealing import seal
from raftchat.server.drivers.slack.ids import channel_id
from tests.support.server.team import NAME
from tests.support.server.waits import Wait, during
from tests.support.stand_ins.website import TITLE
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


@pytest.fixture
def team(team_without_previews):
    assert put_settings(team_without_previews, On=True) == {"On": True, "Allowed": []}
    return team_without_previews


def test_nothing_is_fetched_until_an_administrator_says_so_and_never_for_guests(team_without_previews, site):
    team = team_without_previews
    assert "LinkPreview" not in post(team, "a program's own field")
    assert team.ask("PUT", "/team/link-previews", team.yan, {"On": True}).status_code == 403
    assert put_settings(team, Allowed=WIKI) == {"On": False, "Allowed": WIKI}
    assert fetch(team)["code"] == "link_previews_off"
    assert put_settings(team, On=True) == {"On": True, "Allowed": WIKI}
    assert fetch(team, login="")["code"] == "login_required"
    assert "LinkPreview" not in post(team, None)
    assert site.dialled == []


def test_audit_log_records_only_the_settings_that_changed(team):
    for allowed in (WIKI, WIKI, WIKI[:1]):
        put_settings(team, On=True, Allowed=allowed)
    records = team.ask("GET", "/audit", team.bob).json()
    changes = sorted(record["Of"] for record in records if "link previews" in record["What"])
    assert changes == ["+10.0.0.0/24 +http://wiki.test", "-http://wiki.test", "on"]


def test_preview_is_stored_with_the_message_and_its_picture_is_no_attachment(team, site):
    fetched = fetch(team)
    assert (sees_picture(team, team.yan), sees_picture(team, team.zoe)) == (True, False)
    message = post(team, fetched["Token"])
    assert message["LinkPreview"] == fetched["Preview"] == PREVIEW
    assert (sees_picture(team, team.zoe), sees_picture(team, team.bob)) == (True, False)
    assert "Files" not in message
    assert team.ask("GET", f"/rooms/{NAME}/files", team.zoe).json() == []
    assert site.asked == ["/news", "/cover.png"]
    assert not {"Authorization", "Cookie", "Referer", "X-Forwarded-For"} & site.headers[0].keys()


def test_websocket_takes_a_token_but_no_written_preview(team):
    with team.socket(team.yan) as socket:
        for given, stored in ((fetch(team)["Token"], PREVIEW), (PREVIEW, None)):
            socket.send(json.dumps({"RoomName": NAME, "Message": NEWS, "LinkPreview": given}))
            while "Post" not in (frame := json.loads(socket.recv(10))):
                assert "Error" not in frame
            assert frame["Post"].get("LinkPreview") == stored


def test_made_up_foreign_or_expired_preview_is_left_out_and_the_message_posted(team):
    token, key = fetch(team)["Token"], bytes.fromhex(team.state.link_previews.key)
    expired, lasting = (seal((ms, PREVIEW), key, str(team.account("yan")), bytes) for ms in (1, 2**50))
    assert "LinkPreview" in post(team, lasting)
    # The second post of each takes the fast path's permit, if it got one.
    for given in (PREVIEW, json.dumps(PREVIEW), token[:-4], "", "é", 7, expired) * 2:
        assert "LinkPreview" not in post(team, given)
    assert "LinkPreview" not in post(team, token, login=team.zoe)


def test_answer_tells_a_program_that_its_preview_was_dropped(team):
    later = {"RoomName": NAME, "Message": NEWS, "At": "2030-01-01T00:00Z"}
    with SyncClient(str(team.worker.client.base_url), token=team.yan) as chat:
        for token, is_dropped in (fetch(team)["Token"], False), (None, False), ("stale", True):
            assert chat.post(NAME, f'{NEWS} "LinkPreview":', link_preview=token).dropped_preview == is_dropped
            scheduled = team.ask("POST", "/me/scheduled", team.yan, later | {"LinkPreview": token}).raise_for_status()
            # The fast path leaves a body of this size to the route.
            large = {"Message": NEWS, "LinkPreview": token, "Padding": "x" * 70_000}
            posted = team.ask("POST", f"/rooms/{NAME}", team.yan, large).raise_for_status()
            assert ["x-link-preview" in each.headers for each in (scheduled, posted)] == [is_dropped] * 2


def test_scheduled_message_loses_its_preview_with_the_link(team):
    later = {"RoomName": NAME, "Message": NEWS, "At": "2030-01-01T00:00Z", "LinkPreview": fetch(team)["Token"]}
    id = team.ask("POST", "/me/scheduled", team.yan, later).json()["ID"]
    for change, preview in ({"Message": f"see {NEWS}", "RoomName": NAME}, PREVIEW), ({"Message": "no link"}, None):
        team.ask("PATCH", f"/me/scheduled/{id}", team.yan, change).raise_for_status()
        assert team.ask("GET", "/me/scheduled", team.yan).json()[0].get("LinkPreview") == preview
    stored = team.worker.call(lambda: team.state.schedule.rows.content(id).link_preview)
    assert (bool(stored), is_kept(team)) == (False, False)


def test_edits_hooks_and_slacks_api_cannot_write_a_preview(team):
    hook = team.ask("POST", f"/rooms/{NAME}/hooks", team.zoe, {"Label": "ci"}).json()["URL"]
    edited = f"/rooms/{NAME}/messages/{team.message}"
    for method, path in (
        ("PATCH", edited),
        ("POST", hook[hook.index("/hooks/") :]),
        ("POST", "/slack/api/chat.postMessage"),
    ):
        text = f"{NEWS} {len(path)}"
        body = {"Message": text} if method == "PATCH" else {"text": text}
        if "slack" in path:
            body["channel"] = channel_id(team.state, NAME.encode())
        team.ask(method, path, team.zoe, body | {"LinkPreview": PREVIEW}).raise_for_status()
        assert last(team)["Message"].endswith(f" {len(path)}")
        assert "LinkPreview" not in last(team)


def test_preview_needs_its_link_in_the_text_and_outside_code(team):
    token = fetch(team)["Token"]
    for text in ("See {}.", "**{}**", "[this]({})", "<{}>", "> - ({})", "| a |\n|---|\n| {} |"):
        assert "LinkPreview" in post(team, token, text.format(NEWS)), text
    for text in ("no link", "`{}`", "```\n{}\n```", "{}letter", "http://cdn.test/?{}", "[{}](http://cdn.test)"):
        assert "LinkPreview" not in post(team, token, text.format(NEWS)), text


def test_post_that_is_repeated_after_its_preview_went_stale_is_one_message(team):
    team.worker.call(team.worker.raft.know_keys)
    token, key = fetch(team)["Token"], {"Idempotency-Key": "once"}
    first = post(team, token, headers=key)
    put_settings(team, Allowed=[])
    assert post(team, token, headers=key) == first
    assert "LinkPreview" not in post(team, token)


def test_preview_is_posted_without_a_picture_that_cannot_be_stored(team):
    token = fetch(team)["Token"]
    team.not_kept[HASH] = Holding.DISK_FULL
    assert post(team, token)["LinkPreview"] == fetch(team)["Preview"] == TEXT_ONLY
    team.not_kept.clear()
    team.ask("PUT", "/retention", team.bob, {"MaxFileBytes": 1 << 20}).raise_for_status()
    file = team.uploaded(bytes(1 << 20))
    assert post(team, token, Files=[file])["LinkPreview"] == TEXT_ONLY
    assert is_kept(team, file)


def test_retention_of_files_removes_the_picture(team):
    post(team, fetch(team)["Token"])
    team.ask("PUT", "/retention", team.bob, {"MaxFileBytes": 1 << 20}).raise_for_status()
    assert is_kept(team)
    post(team, None, Files=[team.uploaded(bytes(1 << 20))])
    assert not is_kept(team)


@pytest.mark.parametrize(
    ("method", "suffix", "text"), [("PATCH", "", "@zoe"), ("DELETE", "/link-preview", f"@zoe {NEWS}")]
)
def test_author_removes_the_preview_or_its_link_and_the_files_stay(team, method, suffix, text):
    file = team.uploaded(b"notes")
    path = f"/rooms/{NAME}/messages/{post(team, fetch(team)['Token'], Files=[file])['ID']}"
    team.ask("PATCH", path, team.yan, {"Message": f"@zoe {NEWS}"}).raise_for_status()
    body = None if suffix else {"Message": "@zoe"}
    assert team.ask(method, path + suffix, team.zoe, body).json()["code"] == "not_author"
    assert (last(team)["LinkPreview"], sees_picture(team, team.zoe)) == (PREVIEW, True)
    for _ in range(2):
        team.ask(method, path + suffix, team.yan, body).raise_for_status()
    (message,) = team.ask("GET", f"/rooms/{NAME}/files", team.zoe).json()
    assert (message["Message"], message["Mentions"], message.get("LinkPreview")) == (text, ["zoe"], None)
    assert (is_kept(team), sees_picture(team, team.zoe), is_kept(team, file)) == (False, False, True)


def test_intranet_needs_its_own_list_and_stays_closed_to_external_people(team, site):
    wiki = "http://wiki.test/news"
    team.ask("PUT", "/hooks/outgoing", team.bob, {"Allowed": WIKI}).raise_for_status()
    assert fetch(team, wiki)["code"] == "no_link_preview"
    put_settings(team, Allowed=WIKI)
    team.ask("PUT", "/team/profile", team.bob, {"Closed": True}).raise_for_status()
    team.ask("PUT", "/users/yan/role", team.bob, {"Role": "external"}).raise_for_status()
    assert fetch(team, wiki) == fetch(team, "http://unknown.test/news")
    assert site.dialled == []
    assert fetch(team, wiki, team.zoe)["Preview"]["Title"] == fetch(team)["Preview"]["Title"] == TITLE


def test_preview_is_withheld_if_its_site_is_forbidden_during_the_fetch(team):
    put_settings(team, Allowed=WIKI)
    with during(team.worker, Wait.STORING, SetLinkPreviews(team.account("bob"), "a" * 64, allowed=[]).command()):
        assert fetch(team, "http://wiki.test/news")["code"] == "no_link_preview"


@pytest.mark.slow
def test_hanging_site_holds_up_neither_posts_nor_other_peoples_previews(team, site):
    with ThreadPoolExecutor() as pool:
        hanging = [pool.submit(fetch, team, "http://news.test/hangs") for _ in range(OWN_AT_ONCE_MAX)]
        wait_for("all requests", lambda: len(site.asked) == len(hanging))
        assert fetch(team)["code"] == "too_many_link_previews"
        assert post(team, None, "meanwhile")["Message"] == "meanwhile"
        assert fetch(team, login=team.zoe)["Preview"] == PREVIEW
        site.released.set()
    codes = [fetch(team, "no link")["code"] for _ in range(2 * PER_MINUTE_MAX)]
    assert list(dict.fromkeys(codes)) == ["no_link_preview", "too_many_link_previews"]
