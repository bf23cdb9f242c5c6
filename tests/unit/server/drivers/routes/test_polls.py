"""Polls and their votes, on one worker."""

import asyncio

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.polls import OPTION_EMOJI
from raftchat.client import Message
from raftchat.server.core.actions import reacting
from raftchat.server.core.services.fanout import reaction_frames
from tests.support.chat.conversation import EMOJI
from tests.support.server.team import ADMIN, NAME
from tests.unit.server.social_team import People

ONE, TWO, THREE = OPTION_EMOJI[:3]
LUNCH = {"Question": "Lunch?", "Options": ["Pizza", "Soup"]}
TEXT = f"Poll: Lunch?\n{ONE} Pizza\n{TWO} Soup"


class Voters(People):
    def poll(self, room="hall", **more):
        return self.ask("POST", f"/rooms/{room}/polls", self.zoe, LUNCH | more).raise_for_status().json()["ID"]

    def vote(self, token, poll, emoji, method="PUT", room="hall"):
        """Returns the code of the refusal, or None."""
        answer = self.ask(method, f"/rooms/{room}/messages/{poll}/reactions/{emoji}", token)
        return None if answer.is_success else answer.json()["code"]

    def served(self, poll):
        return Message.from_json(self.ask("GET", f"/rooms/hall/messages/{poll}").json())

    def tool(self, name, **arguments):
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
        return self.ask("POST", "/mcp", self.yan, call).json()["result"]["structuredContent"]


@pytest.fixture
def team(worker):
    team = Voters(worker)
    return team


@pytest.mark.parametrize(("multiple", "pizza"), [(False, ("zoe",)), (True, ("zoe", "yan"))])
def test_second_vote_replaces_the_first_unless_several_are_allowed(team, multiple, pizza):
    poll = team.poll(Multiple=multiple)
    team.vote(team.zoe, poll, ONE)
    for emoji in ("👍", ONE, TWO.replace("\ufe0f", ""), THREE):
        assert team.vote(team.yan, poll, emoji) is None
    assert team.served(poll).votes == {"Pizza": pizza, "Soup": ("yan",)}
    team.vote(team.yan, poll, TWO, "DELETE")
    assert {each.emoji: each.users for each in team.served(poll).reactions} == {
        ONE: pizza,
        "👍": ("yan",),
        THREE: ("yan",),
    }


def test_no_frame_leaves_a_client_with_two_votes_of_one_person(team, monkeypatch):
    monkeypatch.setattr(reaction_frames, "HOLD_MIN_S", 3600)
    poll = team.poll()
    team.vote(team.zoe, poll, ONE)
    with team.socket(query="?conversation=true&compact=true") as page, team.socket(query="?conversation=true") as old:
        team.wait_subscribed(2)
        for token, emoji in ((team.yan, TWO), (team.yan, ONE), (team.zoe, TWO)):
            team.vote(token, poll, emoji)
        votes = {ONE: {"zoe"}, TWO: set()}
        for frame in team.told(page, "Reacted"):
            votes[frame["Emoji"]] = votes[frame["Emoji"]].union(frame["Added"]).difference(frame["Removed"])
            assert not votes[ONE] & votes[TWO]
        assert votes == {ONE: {"yan"}, TWO: {"zoe"}}
        assert [sum(each["Count"] for each in post["Reactions"]) for post in team.told(old, "Changed")] == [2, 2, 2]


@pytest.mark.parametrize(
    ("change", "code", "detail"),
    [
        ({"Options": None}, "options_missing", "The body has no member Options."),
        ({"Options": []}, "options_invalid", "A poll needs 2 to 10 options."),
        ({"Options": ["a"]}, "options_invalid", "A poll needs 2 to 10 options."),
        ({"Options": list("abcdefghijk")}, "options_invalid", "A poll needs 2 to 10 options."),
        ({"Options": ["a", "\u200b\n"]}, "options_invalid", "Option 2 must have 1 to 100 characters."),
        ({"Options": ["a" * 101, "b"]}, "options_invalid", "Option 1 must have 1 to 100 characters."),
        ({"Options": ["a", " a"]}, "options_invalid", "The option “a” is there twice."),
        ({"Question": " "}, "question_invalid", "A poll needs a question of 1 to 300 characters."),
        ({"Question": "a" * 301}, "question_invalid", "A poll needs a question of 1 to 300 characters."),
    ],
)
def test_invalid_poll_is_refused_with_its_reason(team, change, code, detail):
    body = {name: value for name, value in (LUNCH | change).items() if value is not None}
    answer = team.ask("POST", "/rooms/hall/polls", team.zoe, body)
    assert (answer.status_code, answer.json()["code"], answer.json()["detail"]) == (422, code, detail)


def test_texts_of_a_poll_mention_nobody_and_add_no_option(team):
    served = team.served(team.poll(Question="Is @all in?", Options=[f"a\n{THREE} c", "*b*"]))
    assert (served.text, served.mentions) == (f"Poll: Is `@all` in?\n{ONE} a {THREE} c\n{TWO} `*b*`", ())


def test_link_in_a_poll_stays_plain_text(team):
    assert team.served(team.poll(Question="See https://example.org")).text.startswith("Poll: See `https://example.org`")


def test_poll_cannot_be_edited_and_is_deleted_with_its_votes(team):
    team.vote(team.yan, poll := team.poll(), ONE)
    path = f"/rooms/hall/messages/{poll}"
    assert team.ask("PATCH", path, team.zoe, {"Message": "Who pays?"}).json()["code"] == "poll_not_editable"
    team.ask("DELETE", path, team.zoe).raise_for_status()
    assert (team.vote(team.yan, poll, TWO), len(team.state.conversation.rows)) == ("message_not_found", 0)


def test_poll_that_an_old_program_posts_back_is_only_text(team):
    copy = team.ask("POST", "/rooms/hall", team.zoe, team.served(team.poll()).to_json()).json()["ID"]
    assert (team.texts(room="hall"), team.served(copy).poll) == ([TEXT, TEXT], None)


def test_edits_hooks_and_slacks_api_cannot_write_a_poll(team):
    forged = {"Poll": team.served(team.poll()).to_json()["Poll"]}
    plain = team.post(team.zoe, room="hall").json()["ID"]
    hook = team.ask("POST", "/rooms/hall/hooks", team.zoe, {"Label": "ci"}).json()["URL"]
    for method, path, body in (
        ("PATCH", f"/rooms/hall/messages/{plain}", {"Message": "edited"}),
        ("POST", hook[hook.index("/hooks/") :], {"text": "by a hook"}),
        ("POST", "/slack/api/chat.postMessage", {"channel": "#hall", "text": "by a bot"}),
    ):
        team.ask(method, path, team.zoe, body | forged).raise_for_status()
    without_poll = [each["Message"] for each in team.ask("GET", "/rooms/hall").json() if "Poll" not in each]
    assert without_poll == ["edited", "by a hook", "by a bot"]


def test_placeholder_of_a_deleted_poll_has_no_question_and_takes_no_vote(team):
    team.vote(team.yan, poll := team.poll(), ONE)
    team.ask("POST", "/rooms/hall", team.yan, {"Message": "When?", "ReplyTo": poll}).raise_for_status()
    team.ask("DELETE", f"/rooms/hall/messages/{poll}", team.zoe).raise_for_status()
    page = team.ask("GET", "/rooms/hall?placeholders=true")
    assert page.json()[0]["Gone"] == "deleted"
    assert not any(trace in page.text for trace in ("Lunch", "Pizza", "Reactions"))
    assert team.vote(team.yan, poll, TWO) == "message_not_found"


def test_guests_outsiders_and_archived_rooms_get_no_poll_and_no_vote(team):
    poll = team.poll(NAME)

    def refusals(token):
        return team.ask("POST", f"/rooms/{NAME}/polls", token, LUNCH).json()["code"], team.vote(
            token, poll, ONE, room=NAME
        )

    assert refusals("") == ("login_required", "login_required")
    assert refusals(team.bob) == ("room_private", "message_not_found")
    team.ask("PUT", f"/rooms/{NAME}/settings", team.zoe, {"Archived": True}).raise_for_status()
    assert refusals(team.yan) == ("room_archived", "room_archived")


def test_poll_in_a_thread_is_readable_in_the_inbox_and_in_search(team):
    root = team.post(team.yan, room="hall").json()["ID"]
    served = team.served(team.poll(ReplyTo=root, ThreadOnly=True))
    assert (served.thread, served.thread_only) == (root, True)
    for path in ("/me/inbox", "/search?q=soup"):
        assert [each["Post"]["Message"] for each in team.ask("GET", path, team.yan).json()] == [TEXT]


def test_slack_api_reads_a_poll_and_has_one_vote(team):
    team.poll()

    def call(method, **arguments):
        return team.ask("POST", f"/slack/api/{method}", team.zoe, arguments).json()

    (channel,) = (each["id"] for each in call("conversations.list")["channels"])
    ts = call("conversations.history", channel=channel)["messages"][0]["ts"]
    for name in ("one", "two"):
        assert call("reactions.add", channel=channel, timestamp=ts, name=name)["ok"]
    assert call("chat.update", channel=channel, ts=ts, text="Who pays?")["error"] == "cant_update_message"
    (shown,) = call("conversations.history", channel=channel)["messages"]
    assert (shown["text"], [each["name"] for each in shown["reactions"]]) == (TEXT, ["two"])


@pytest.mark.slow
def test_other_reactions_neither_block_votes_nor_hide_them_from_an_assistant(team):
    poll = team.poll()
    assert [team.vote(team.bob, poll, emoji) for emoji in EMOJI[:49]] == [None] * 48 + ["too_many_reactions"]
    for emoji in (ONE, TWO):
        team.tool("react", RoomName="hall", ID=poll, Emoji=emoji)
    (shown,) = team.tool("read_room", RoomName="hall")["Messages"]
    assert (shown["Message"], shown["Poll"]) == (TEXT, "single choice")
    assert shown["Reactions"][0] == {"Emoji": TWO, "Count": 1, "Users": ["yan"]}


@pytest.mark.slow
def test_two_thousand_voters_are_counted_once_and_a_deleted_account_is_not(team):
    poll, names = team.poll(), tuple(f"voter{number}" for number in range(2000))
    team.commit(*(account_commands.register(name, "hash") for name in names))
    team.commit(*(react(b"hall", poll, team.account(name), ONE, replaces=(TWO,)) for name in names))
    team.commit(*(react(b"hall", poll, team.account(name), TWO, replaces=(ONE,)) for name in names[:500]))
    team.commit(account_commands.delete(team.account(names[0]), ADMIN))
    assert team.served(poll).votes == {"Pizza": names[500:], "Soup": names[1:500]}


def close(team, token, poll, closed=True):
    """Returns the code of the refusal, or None."""
    answer = team.ask("PUT", f"/rooms/hall/polls/{poll}", token, {"Closed": closed})
    return None if answer.is_success else answer.json()["code"]


def test_closed_poll_keeps_its_votes_until_it_is_reopened(team):
    poll = team.poll()
    team.vote(team.yan, poll, ONE)
    assert [close(team, team.zoe, poll) for _ in range(2)] == [None, None]
    assert team.served(poll).poll["Closed"] is True
    assert [team.vote(team.yan, poll, TWO), team.vote(team.yan, poll, ONE, "DELETE")] == ["poll_closed"] * 2
    assert team.vote(team.yan, poll, ONE) is None, "a repeated vote that was counted is no failure"
    assert team.vote(team.yan, poll, "👍") is None
    assert (team.served(poll).text, team.served(poll).votes) == (TEXT, {"Pizza": ("yan",), "Soup": ()})
    assert [close(team, team.zoe, poll, closed=False), team.vote(team.yan, poll, TWO)] == [None, None]
    assert "Closed" not in team.served(poll).poll


def test_only_its_author_or_an_administrator_closes_a_poll_in_a_public_room(team):
    poll, text = team.poll(), team.say("hall", "hi", user="zoe")
    assert [close(team, team.yan, poll), close(team, team.zoe, text)] == ["not_author", "message_not_found"]
    team.commit(account_commands.set_role(team.account("yan"), Role.ADMIN, ADMIN))
    assert close(team, team.yan, poll) is None
    assert (team.served(poll).user, team.served(poll).poll["Closed"]) == ("zoe", True)
    assert "close poll" in team.ask("GET", "/audit", team.yan).text


def test_vote_that_the_closing_overtakes_is_refused(team, monkeypatch):
    poll, commit = team.poll(), reacting._switch

    async def after_closing(*given):
        assert await asyncio.to_thread(close, team, team.zoe, poll) is None
        return await commit(*given)

    monkeypatch.setattr(reacting, "_switch", after_closing)
    assert team.vote(team.yan, poll, ONE) == "poll_closed"
    assert team.served(poll).votes["Pizza"] == ()
