"""Each field of a Mattermost export is imported, or the report counts it."""

import pytest

from raftchat.import_export import attention
from raftchat.import_export.model import BadExport
from tests.support.storage.exports import Outcome
from tests.unit.import_export.mattermost import bulk, channel, line, post, posted, team, user
from tests.unit.import_export.outcomes import followers, reported, unread

PNG = b"\x89PNG\r\n\x1a\n" + bytes(20)
START_MS = 1_600_000_000_000
ORCHARD = [team(), channel("harvest"), *(user(name, "harvest") for name in ("zoe", "omar", "yuki"))]


def test_imported_reply_is_thread_only_and_the_thread_keeps_its_listed_followers(tmp_path):
    listed = [{"user": "zoe"}, {"user": "yuki"}]
    thread = posted(1, "Which row?", replies=[post(2, "The pears", user="omar")], thread_followers=listed)
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, thread))
    assert (out.column("ThreadOnly"), followers(tmp_path, out.messages[0])) == ([None, True], ["yuki", "zoe"])
    assert (out.report, unread(tmp_path, out, "yuki")) == ("", [])


def test_thread_without_listed_followers_is_followed_by_authors_and_mentioned_people(tmp_path):
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, posted(1, "@yuki?", replies=[post(2, "Pears", user="omar")])))
    assert followers(tmp_path, out.messages[0]) == ["omar", "yuki", "zoe"]


def test_followers_survive_a_first_message_that_is_left_out(tmp_path):
    thread = posted(
        1, "", type="system_generic", replies=[post(2, "a"), post(3, "b")], thread_followers=[{"user": "yuki"}]
    )
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, thread))
    assert (out.column("Message"), followers(tmp_path, out.messages[0])) == (["a", "b"], ["yuki"])


def test_unreadable_reply_is_reported_and_the_rest_of_its_thread_is_imported(tmp_path):
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, posted(1, "root", replies=[{"user": "omar"}, post(3, "kept")])))
    assert out.column("Message") == ["root", "kept"]
    assert reported(out, "unreadable") == ["import.jsonl, line 6, reply 1: 'create_at' is missing"]


def with_read_marks(folder, name="import.jsonl"):
    replies = [post(2, "seen reply"), post(6, "new reply")]
    participants = [{"username": "kim", "mention_count": 1}, {"username": "zoe", "last_viewed_at": START_MS + 9}]
    return bulk(
        folder,
        *ORCHARD,
        user("kim", {"name": "harvest", "last_viewed_at": START_MS + 3}),
        posted(1, "seen", replies=replies, thread_followers=[{"user": "kim", "last_viewed": START_MS + 4}]),
        posted(3, "last seen"),
        posted(5, "new"),
        line("direct_channel", participants=participants),
        line("direct_post", channel_members=["kim", "zoe"], **post(7, "never opened")),
        name=name,
    )


def test_unread_messages_stay_unread(tmp_path):
    out = Outcome(tmp_path, with_read_marks(tmp_path))
    assert unread(tmp_path, out, "kim") == ["new", "new reply", "never opened"]
    assert unread(tmp_path, out, "zoe") == unread(tmp_path, out, "omar") == []


def test_merging_exports_marks_all_messages_read_and_reports_that(tmp_path):
    out = Outcome(tmp_path, with_read_marks(tmp_path), with_read_marks(tmp_path, "again.jsonl"))
    assert (unread(tmp_path, out, "kim"), reported(out, "unread messages")) == ([], ["kim"])
    assert followers(tmp_path, out.messages[0]) == ["kim"]


def test_report_names_who_has_more_unread_threads_than_are_kept(tmp_path, monkeypatch):
    monkeypatch.setattr(attention, "THREADS_BACK_MAX", 0)
    assert reported(Outcome(tmp_path, with_read_marks(tmp_path)), "unread threads") == ["kim"]


def test_flags_become_saved_messages_and_pins_and_edits_stay(tmp_path):
    reply = post(2, "reply", flagged_by=["yuki"], is_pinned=True, edit_at=START_MS + 1000)
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, posted(1, "root", flagged_by=["zoe", "omar"], replies=[reply])))
    assert (out.column("SavedBy"), out.column("Pinned")) == ([["omar", "zoe"], ["yuki"]], [None, True])
    assert (out.column("EditedAt"), out.report) == ([None, "2020-09-13T12:26:41.000Z"], "")


@pytest.mark.parametrize(("given", "name"), [("Our-Logo", "our-logo"), ("承知て\u3099す", "承知です")])
def test_custom_emoji_and_avatars_come_with_their_pictures(tmp_path, given, name):
    for path in ("x/data/emoji/e1/image", "x/data/users/u1/profile.png"):
        (tmp_path / path).parent.mkdir(parents=True)
        (tmp_path / path).write_bytes(PNG)
    export = [
        *ORCHARD,
        user("kim", profile_image="users/u1/profile.png"),
        posted(1, "hi", reactions=[{"user": "kim", "emoji_name": given}]),
        line("emoji", name=given, image="emoji/e1/image"),
    ]
    out = Outcome(tmp_path, bulk(tmp_path / "x", *export))
    assert (out.messages[0]["Reactions"][0]["Emoji"], out.report) == (f":{name}:", "")
    assert out.bytes_of(out.accounts["kim"]["Avatar"]) == PNG
    assert f'"Emoji":{{"{name}":' in out.path.read_text()


@pytest.mark.parametrize(
    ("end", "status", "until"),
    [
        ("2040-01-02T03:04:05+01:00", "🌴 Away", "2040-01-02T02:04:05.000Z"),
        ("0001-01-01T00:00:00Z", "🌴 Away", None),
        ("9999-12-31T23:59:59.999999999Z", "🌴 Away", None),
        ("soon", None, None),
    ],
)
def test_status_keeps_its_emoji_and_end(tmp_path, end, status, until):
    given = {"emoji": "palm_tree", "text": "Away", "duration": "", "expires_at": end}
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, user("kim", custom_status=given)))
    assert (out.accounts["kim"].get("Status"), out.accounts["kim"].get("StatusUntil")) == (status, until)
    assert bool(reported(out, "unreadable")) == (status is None)


def test_bots_stay_bots_also_in_overlapping_exports(tmp_path):
    export = [
        *ORCHARD,
        line("bot", username="ci", display_name="Builder", description="Builds", owner="zoe", delete_at=0),
        line("bot", username="old", delete_at=5),
        posted(1, "green", user="ci", props={"from_bot": "true"}),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export), bulk(tmp_path, *export, name="again.jsonl"))
    ci, old = out.accounts["ci"], out.accounts["old"]
    assert (ci["Bot"]["InvitedOnly"], ci["DisplayName"], ci["Title"]) == (True, "Builder", "Builds")
    assert (ci.get("Disabled"), old["Disabled"], out.column("User"), len(out.accounts)) == (None, True, ["ci"], 5)
    assert reported(out, "tokens of a bot") == ["ci", "old"]


def test_hook_keeps_its_icon_and_the_markdown_of_its_attachments(tmp_path):
    card = {"text": "*slow* and **down**", "fields": [{"title": "Host", "value": "*db*", "short": True}]}
    props = {"from_webhook": "true", "override_username": "ci", "attachments": [card]}
    icons = [{"override_icon_emoji": "fire"}, {"override_icon_url": "https://example.org/a.png"}]
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, *(posted(1, "", props=props | icon) for icon in icons)))
    assert out.column("Hook") == [{"ID": 0, "Icon": "🔥"}, {"ID": 0, "IconURL": "https://example.org/a.png"}]
    assert out.messages[0]["Message"] == "> *slow* and **down**\n> **Host:** *db*"


def test_notification_levels_stars_and_closed_conversations_are_imported(tmp_path):
    usual = {"name": "harvest", "favorite": True, "notify_props": {"desktop": "default", "mobile": "default"}}
    participants = [{"username": "kim", "notify_props": {"mark_unread": "mention"}}, {"username": "zoe"}]
    export = [
        *ORCHARD,
        user("kim", usual, notify_props={"desktop": "all"}),
        line("direct_channel", participants=participants, favorited_by=["zoe"], shown_by=["zoe"]),
        line("direct_post", channel_members=["zoe", "kim"], **post(1, "hi")),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    direct, harvest = (
        {one["User"]: (one["Joined"], one["Starred"], one["Notify"]) for one in room["Members"]}
        for room in out.rooms.values()
    )
    assert direct == {"kim": (False, False, "nothing"), "zoe": (True, True, "mentions")}
    assert (harvest["kim"], out.accounts["kim"]["Notify"], out.report) == ((True, True, "mentions"), "all", "")


def test_report_counts_each_field_that_is_not_imported(tmp_path):
    own = {"name": "harvest", "roles": "channel_admin channel_user", "notify_props": {"mobile": "none"}}
    teams = [{"name": "a", "roles": "team_admin team_user", "channels": [own, {"name": "archived"}]}]
    about = {"first_name": "Kim", "nickname": "K", "locale": "de", "theme": "{}", "timezone": "x", "position": ""}
    export = [
        {"type": "version", "version": 1, "info": {"generator": "mattermost-server"}},
        *ORCHARD,
        user("kim", teams=teams, roles="system_user system_manager", notify_props={"mobile": "all"}, **about),
        channel("new", banner="Hello", header=""),
        posted(1, "poll", type="custom_poll", props={"poll_id": "7"}, priority="urgent", replies=[post(2, "a", x=1)]),
        posted(3, "b", priority="urgent", reactions=[{"user": "zoe", "emoji_name": "tada", "create_at": 5}]) | {"y": 1},
        line("role", name="system_manager", permissions=[]),
        {"type": "playbook"},
    ]
    assert dict(Outcome(tmp_path, bulk(tmp_path, *export)).made.losses) == {
        "field channel.banner": 1,
        "field post.priority": 2,
        "field post.props.poll_id": 1,
        "field post.reactions.create_at": 1,
        "field post.replies.x": 1,
        "field user.teams.channels.notify_props.mobile": 1,
        "field user.timezone": 1,
        "field y": 1,
        "line of the type playbook": 1,
        "membership in a channel that the export lacks": 1,
        "nickname of a person who has a full name": 1,
        "permissions of a role: only who may join and post is imported": 1,
        "post of the type custom_poll: only its text is kept": 1,
        "role system_manager": 1,
        "role team_admin": 1,
        "settings of Mattermost's apps": 1,
        "notification settings that the chat lacks": 1,
    }


def test_newer_mattermost_format_version_is_refused(tmp_path):
    with pytest.raises(BadExport, match="format 2 cannot be imported"):
        Outcome(tmp_path, bulk(tmp_path, {"type": "version", "version": 2}, *ORCHARD))


def test_numbers_as_strings_or_floats_are_accepted_and_times_in_seconds_reported(tmp_path):
    export = [team(), channel("harvest", deleted_at="0"), user("zoe", delete_at="0"), posted(1, "a", create_at=16e8)]
    out = Outcome(tmp_path, bulk(tmp_path, {"type": "version", "version": 1.0}, *export))
    assert (out.accounts["zoe"].get("Disabled"), out.rooms["harvest"].get("Archived")) == (None, None)
    assert reported(out, "must count milliseconds") == ["import.jsonl, line 5"]
