"""People keep their language and notifications, messages their previews, and the chat gets the larger team's name."""

import json

import pytest

from raftchat.chat.attention.rule import notify_in
from tests.support.storage.exports import GENERAL, Outcome, lines, said, slack
from tests.unit.import_export.mattermost import bulk, channel, posted, team, user
from tests.unit.import_export.outcomes import reported, state_of


def test_invalid_keywords_and_languages_are_reported_and_valid_ones_kept(tmp_path):
    typed = ["kim", "@kim", " Frost ", "frost", "", "late  hail", "🍐", "!!", "x" * 51, *(f"k{n}" for n in range(47))]
    export = [
        team(),
        user("kim", locale="not a tag", notify_props={"mention_keys": ",".join(typed)}),
        *(user(name, locale=locale) for name, locale in (("ana", "pt_BR"), ("bo", "zh-CN"), ("els", "nl"))),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert out.accounts["kim"]["Keywords"] == ["kim", "Frost", "late hail", "🍐", *(f"k{n}" for n in range(46))]
    assert reported(out, "keyword") == ["kim: !!", f"kim: {'x' * 51}", "kim: k46"]
    assert [one.get("Language") for one in out.accounts.values()] == ["pt-BR", "zh-Hans", "nl", None]
    assert reported(out, "language") == ["kim: not a tag", "els: nl"]


@pytest.mark.parametrize(("default", "usual"), [("all", "all"), ("mention", "mentions")])
def test_channel_keeps_its_notification_level_or_follows_the_persons_default(tmp_path, default, usual):
    levels = ("default", "all", "mention", "none")
    own = ({"name": level, "notify_props": {"desktop": level}} for level in levels)
    export = [team(), *map(channel, levels), user("kim", *own, notify_props={"desktop": default})]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    state = state_of(tmp_path)
    id, keys = state.accounts.named("kim").id, map(str.encode, levels)
    found = [notify_in(state, id, key, state.my_rooms.record(id, key)) for key in keys]
    assert found == [usual, "all", "mentions", "nothing"]
    assert (out.accounts["kim"].get("Notify", "mentions"), out.rooms["default"]["Members"][0]["Notify"]) == (
        usual,
        "mentions",
    )


def test_first_export_wins_where_merged_exports_disagree_on_a_setting(tmp_path):
    own = lines(tmp_path / "own.jsonl", {"Export": 1}, {"Account": "kim", "Language": "fr"})
    other = bulk(tmp_path, team(), user("kim", locale="de", notify_props={"mention_keys": "frost"}))
    out = Outcome(tmp_path, ("jsonl", own), other)
    assert (out.accounts["kim"]["Language"], out.accounts["kim"]["Keywords"]) == ("fr", ["frost"])
    assert reported(out, "the exports disagree") == ["kim: Language"]


@pytest.mark.parametrize(
    ("lines_of_b", "name"),
    [
        ([user("yan", team="b"), user("kim", team="b")], "B"),
        ([user("yan", team="b"), *(posted(at, "hi", team="b") for at in (2, 3))], "B"),
        ([user("yan", team="b", delete_at=5), user("kim", team="b", delete_at=5), user("rolf", team="b")], "A"),
    ],
    ids=["more people", "more messages", "deactivated people"],
)
def test_chat_is_named_after_the_larger_team(tmp_path, lines_of_b, name):
    export = [team(), team("b"), channel("harvest"), channel("harvest", "b"), user("zoe"), posted(1, "hi"), *lines_of_b]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert json.loads(out.path.read_text().splitlines()[0])["Team"] == name
    assert reported(out, "further team") == ["A" if name == "B" else "B"]


def test_slacks_preview_is_kept_if_the_text_has_its_link(tmp_path):
    url = "https://a.example/?b=1&c=2"
    card = {"from_url": "https://www.a.example/", "original_url": url.replace("&", "&amp;"), "title": "Q&amp;A"}
    events = [
        said(1, f"<{card['original_url']}>", attachments=[card | {"text": "word\n" * 100, "thumb_url": url}]),
        said(2, "The link was edited out", attachments=[card]),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events))
    kept = {"URL": url, "Host": "www.a.example", "Title": "Q&A", "Description": "word " * 59 + "word…"}
    assert (out.column("LinkPreview"), len(reported(out, "preview of a link"))) == ([kept, None], 2)


@pytest.mark.parametrize(
    ("limit", "announcements", "losses"),
    [
        ({"type": ["ra"]}, None, 0),
        ({"type": None, "user": []}, None, 0),
        ({"type": ["admin"], "user": ["U2"]}, True, 1),
    ],
)
def test_slack_channel_is_for_announcements_unless_everybody_may_post(tmp_path, limit, announcements, losses):
    more = {"channels.json": [GENERAL | {"properties": {"posting_restricted_to": limit}}]}
    out = Outcome(tmp_path, slack(tmp_path, more=more))
    assert (out.rooms["general"].get("Announcements"), len(reported(out, "could post"))) == (announcements, losses)
