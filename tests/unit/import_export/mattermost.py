"""Builds the lines of a small Mattermost export."""

from __future__ import annotations

from tests.support.storage.exports import lines


def line(kind, **members):
    return {"type": kind, kind: members}


def post(at, text, **more):
    return {"user": "zoe", "message": text, "create_at": 1_600_000_000_000 + at, "reactions": None, **more}


def member(team, *channels):
    return [{"name": team, "channels": [{"name": name, "roles": "channel_user"} for name in channels]}]


EXPORT = [
    {"type": "version", "version": 1},
    line("team", name="a", display_name="Team A", allow_open_invite=True),
    line("channel", team="a", name="town-square", type="O", header="", purpose="Grüße"),
    line("channel", team="a", name="plans", type="P"),
    line("channel", team="b", name="plans", type="P"),
    line("user", username="zoe", roles="system_admin system_user", teams=member("a", "town-square", "plans")),
    line("user", username="yan", roles="system_user", teams=member("b", "plans")),
    line("user", username="gone", delete_at=5, teams=None),
    line("emoji", name="our-logo", image="x.png"),
    line(
        "post",
        team="a",
        channel="town-square",
        **post(1, "\0@yan :tada:", edit_at=1_600_000_001_000, reactions=[{"user": "gone", "emoji_name": "rocket"}]),
        replies=[post(9, "late"), post(2, "", attachments=[{"path": "f/a b"}, {"path": "../../outside"}])],
    ),
    line("post", team="a", channel="plans", **post(3, "joined", type="system_join_channel")),
    line("post", team="b", channel="plans", **post(4, "up", props={"from_webhook": "true", "override_username": "ci"})),
    line("direct_channel", participants=[{"username": "zoe"}, {"username": "yan"}]),
    line("direct_post", channel_members=["yan", "zoe"], **post(5, "hi")),
    line("direct_post", channel_members=["zoe", "gone"], **post(6, "bye")),
]


def team(name="a", **more):
    return line("team", name=name, display_name=name.upper(), type="O", **more)


def channel(name, team="a", type="O", **more):
    return line("channel", team=team, name=name, type=type, **more)


def user(name, *channels, team="a", **more):
    """A user's line of an export. Each of `channels` is a name, or the fields of the membership."""
    listed = [each if isinstance(each, dict) else {"name": each} for each in channels]
    return line("user", **{"username": name, "teams": [{"name": team, "channels": listed}], **more})


def posted(at, text, channel="harvest", team="a", **more):
    return line("post", team=team, channel=channel, **post(at, text, **more))


def bulk(folder, *values, name="import.jsonl"):
    return "mattermost", lines(folder / name, *values)
