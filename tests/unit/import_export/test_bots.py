"""A bot survives an export with its commands, rooms and messages, but without its tokens."""

import json
from contextlib import closing

from raftchat.chat.bots.bots import create_bot
from raftchat.chat.cluster.feature_level import raise_level
from tests.support.server.lived_in import ADMIN, Team
from tests.support.storage.exports import exported, imported, lines

BOARD = {"Room": "board", "Kind": "private", "Members": [{"User": "ann", "Role": "owner"}, {"User": "robot"}]}
POST = {"RoomName": "board", "PostedAt": "2024-01-02T03:04:05.000Z", "User": "robot", "Message": "deployed"}


def test_a_bot_is_imported_as_a_bot_without_tokens_password_or_role(tmp_path):
    robot = {"Account": "robot", "Role": "admin", "PasswordHash": "x", "Bot": {"Commands": ["/deploy", "no slash"]}}
    other = {"Account": "other", "Disabled": True, "Bot": {"Commands": ["/deploy", "/roll"]}}
    source = lines(tmp_path / "team.jsonl", {"Export": 1}, {"Account": "ann"}, robot, other, BOARD, POST)
    done = imported(tmp_path / "team", ("jsonl", source))
    assert done.losses["slash command: invalid, too many, or another bot's"] == 2
    assert done.losses["tokens of a bot: create new ones"] == 2
    assert done.without_password == 1, "only ann lacks a password"

    first = exported(tmp_path / "team")
    _, ann, other, robot, board, post = map(json.loads, first.read_text().splitlines())
    assert "Bot" not in ann
    assert robot == {"Account": "robot", "Role": "member", "Bot": {"Commands": ["/deploy"]}}
    assert (other["Disabled"], other["Bot"]) == (True, {"Commands": ["/roll"]})
    assert ([each["User"] for each in board["Members"]], post["User"]) == (["ann", "robot"], "robot")
    text = first.read_text()
    imported(tmp_path / "again", ("jsonl", str(first)))
    assert exported(tmp_path / "again").read_text().splitlines()[:-1] == text.splitlines()[:-1]


def test_a_bot_and_a_person_of_one_name_stay_two_accounts(tmp_path):
    bot = lines(tmp_path / "a.jsonl", {"Export": 1}, {"Account": "kim", "Bot": {}})
    person = lines(tmp_path / "b.jsonl", {"Export": 1}, {"Account": "kim"})
    imported(tmp_path / "team", ("jsonl", bot), ("jsonl", person))
    accounts = map(json.loads, exported(tmp_path / "team").read_text().splitlines()[1:])
    assert [(line["Account"] == "kim", "Bot" in line) for line in accounts] == [(True, False), (False, True)]


def test_options_and_buttons_survive_and_what_is_invalid_is_named(tmp_path):
    options = {"Commands": [], "InvitedOnly": True, "Home": True, "Shortcuts": [{"Label": "Order", "Name": "order"}]}
    options |= {"Subscriptions": ["app_mention", "message.im"]}
    layout = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": "Go"}]}]
    parts = {"Layout": layout, "Fallback": True, "Source": '{"metadata":{"event_type":"x"}}'}
    posts = POST | parts, POST | {"Streaming": "open"}, POST | {"Layout": [{"Type": "script"}]}
    accounts = {"Account": "ann"}, {"Account": "odd", "Bot": {"Home": 1}}, {"Account": "robot", "Bot": options}
    done = imported(tmp_path / "team", ("jsonl", lines(tmp_path / "a.jsonl", {"Export": 1}, *accounts, BOARD, *posts)))
    assert done.losses["buttons or blocks of a message: invalid or too large"] == 1
    assert done.losses["options of a bot: invalid"] == 1

    _, _, odd, robot, _, *posts = map(json.loads, exported(tmp_path / "team").read_text().splitlines())
    assert (odd["Bot"], robot["Bot"]) == ({"Commands": [], "InvitedOnly": True}, options)
    kept = [{name: post[name] for name in (*parts, "Streaming") if name in post} for post in posts]
    assert kept == [parts, {"Streaming": "interrupted"}, {}]


def test_a_bot_reads_attachments_as_text_after_the_import_of_a_team_that_never_reached_level_4(tmp_path):
    with closing(Team(tmp_path, level=3)) as team:
        team.do(create_bot("older", [], None, ADMIN))
        state = team.moved()[1]
    bot = state.accounts.named("older")
    assert state.bots.reads_attachments_as_text(state, bot, bot.created_ms)


def test_a_bot_from_before_level_4_still_reads_attachments_as_text_after_an_import(tmp_path):
    with closing(Team(tmp_path, level=3)) as team:
        team.do(create_bot("older", [], None, ADMIN))
        team.do(raise_level(4))
        team.do(create_bot("newer", [], None, ADMIN))
        state = team.moved()[1]
    accounts = map(state.accounts.named, ("older", "newer"))
    assert [state.bots.reads_attachments_as_text(state, each, each.created_ms) for each in accounts] == [True, False]


def test_request_urls_survive_and_invalid_ones_are_named(tmp_path):
    good = {"Commands": [], "RequestURLs": {"Events": "https://bot.example/e", "Commands": {"/a": "https://a.example"}}}
    accounts = {"Account": "odd", "Bot": {"RequestURLs": {"Events": "no URL"}}}, {"Account": "robot", "Bot": good}
    done = imported(tmp_path / "team", ("jsonl", lines(tmp_path / "a.jsonl", {"Export": 1}, *accounts)))
    _, odd, robot = map(json.loads, exported(tmp_path / "team").read_text().splitlines())
    assert (done.losses["request URLs of a bot: invalid"], odd["Bot"], robot["Bot"]) == (1, {"Commands": []}, good)
