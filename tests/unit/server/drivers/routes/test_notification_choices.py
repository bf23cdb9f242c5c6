"""Keywords, the default for rooms, names in muted rooms, done marks and collapsed threads, on one worker."""

import json
from random import Random

import pytest

from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.state import ChatState
from raftchat.server.core.views import keyword_hits, tails, unread
from tests.support.server.people import FAST
from tests.support.server.team import NAME, Office
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        for room in "abc":
            office.say(room, "hello")
        yield office
        assert ChatState.decode(encoded := worker.call(office.state.encode)).encode() == encoded


def choose(office, token="", **settings):
    return office.ask("PUT", "/me/settings", token or office.yan, settings).json()


def meant(office):
    """The IDs and reasons of yan's unread inbox, oldest first. Its number and the whole inbox must agree."""
    items = office.inbox(office.yan, "unread=true&limit=7")
    assert [each for each in office.inbox(office.yan, "limit=7") if not each[2]] == items
    assert office.count(office.yan) == len(items)
    return [(id, reason) for id, reason, _ in reversed(items)]


def test_keyword_counts_in_later_messages_of_others_in_joined_rooms(office):
    office.say("a", "an old outage")
    assert choose(office, Keywords=[" Outage ", "outage", "on  call"])["Keywords"] == ["Outage", "on call"]
    office.set("b", Joined=False)
    office.set("c", Notify="nothing")
    found, *_ = (office.write(office.zoe, "an outage", room) for room in "abc")
    office.write(office.yan, "my own outage")
    office.reply(office.zoe, found, "an outage in a thread that yan does not follow")
    both = office.write(office.zoe, "@yan is on call")
    choose(office, Keywords=["Outage", "hello"])
    assert meant(office) == [(found, "keyword"), (both, "mention")]
    assert office.mine("Mentions") == {"a": 2, "b": 0, "c": 0, NAME: 0}
    assert "Keywords" not in choose(office, Keywords=[])
    assert (meant(office), office.mine("Mentions")["a"]) == ([(both, "mention")], 1)


def test_forms_of_a_keyword_count_in_the_inbox_and_reach_the_page(office):
    choose(office, Keywords=["invoice", ":fire:"])
    exact, plural, _, emoji = (office.write(office.zoe, each) for each in ("invoice", "invoices", "fire drill", "🔥"))
    with office.socket(office.yan, "?room=b&notifications=true") as socket:
        assert "invoices" in json.loads(socket.recv(10))["Notifications"]["Keywords"][0]["Patterns"][0]["Phrases"]
    assert meant(office) == [(exact, "keyword"), (plural, "keyword"), (emoji, "keyword")]
    assert office.mine("Mentions")["a"] == 3


@pytest.mark.slow
def test_inbox_finds_the_keywords_with_the_most_forms(office):
    words = [f"{first}{second}تورة" for first in "فقسشصضط" for second in "بتجحخدر"]
    choose(office, Keywords=words)
    found = office.write(office.zoe, f"أين ال{words[-1]}")
    office.say("a", *["لا شيء هنا"] * 20)
    assert meant(office) == [(found, "keyword")]


@pytest.mark.slow
@pytest.mark.parametrize("seed", [*range(1), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(1, 2))])
def test_keyword_counts_equal_a_plain_scan_under_edits_and_changed_keywords(office, monkeypatch, seed):
    monkeypatch.setattr(keyword_hits, "_STEP_POSTS", 3)
    monkeypatch.setattr(keyword_hits, "_STEP_CHARACTERS", 1)
    monkeypatch.setattr(tails, "_STEP_POSTS", 4)
    random, texts, added, read_id = Random(seed), {}, {}, 0
    for _ in range(80):
        act, words, id = random.random(), random.sample("pqrst", 2), random.choice([*texts][-12:] or [0])
        if act < 0.15:
            choose(office, Keywords=words)
            added = {word: added.get(word, office.state.applied_index) for word in words}
        elif act < 0.7 or not id:
            texts[office.write(office.zoe, " ".join(words))] = words
        elif act < 0.85:
            office.ask("PATCH", f"/rooms/a/messages/{id}", office.zoe, {"Message": " ".join(words)})
            texts[id] = words
        elif act < 0.9:
            office.ask("DELETE", f"/rooms/a/messages/{id}", office.zoe)
            del texts[id]
        else:
            office.set("a?back=true", ReadID=(read_id := id))
        if random.random() < 0.4:
            plain = [id for id in texts if id > read_id and any(added.get(word, id) < id for word in texts[id])]
            assert ([id for id, _ in meant(office)], office.mine("Mentions")["a"]) == (plain, len(plain))


def test_keywords_count_only_among_the_unread_messages_that_are_counted(office, monkeypatch):
    monkeypatch.setattr(unread, "UNREAD_MAX", 5)
    choose(office, Keywords=["outage"])
    office.say("a", *["outage"] * 9)
    assert (office.mine("Unread")["a"], office.mine("Mentions")["a"]) == (5, 5)
    office.write(office.yan, "my own outage")
    assert office.mine("Mentions")["a"] == 5


def test_keywords_show_to_nobody_else_and_open_no_private_room(office):
    script = office.ask("POST", "/me/tokens", office.bob, {"Rooms": ["a"]}).json()["Token"]
    flags = "?room=a&notifications=true&settings=true&me=true"
    with office.socket(office.zoe, flags) as other, office.socket(script, flags) as limited:
        assert json.loads(other.recv(10))["Notifications"]["Keywords"] == []
        office.wait_subscribed(2)
        choose(office, office.bob, Keywords=["merger"])
        office.write(office.zoe, "the merger", NAME)
        found = office.write(office.zoe, "a merger?")
        for socket in other, limited:
            assert json.loads(socket.recv(10))["Post"].keys() == {"ID", "PostedAt", "User", "Message"}
    assert office.inbox(office.bob) == [(found, "keyword", False)]
    assert office.ask("GET", "/search?q=mentions:bob", office.zoe).json() == []
    assert office.ask("GET", "/me/settings", script).status_code == 403


@pytest.mark.parametrize(
    ("settings", "code", "told"),
    [
        ({"Keywords": [f"w{n}" for n in range(53)]}, "too_many_keywords", "at most 50 keywords. Remove 3 of these 53."),
        ({"Keywords": ["w" * 51]}, "keyword_invalid", "longer than 50 characters"),
        ({"Keywords": ["?!"]}, "keyword_invalid", "“?!” has no letter"),
        ({"Keywords": ["a, b"]}, "keyword_invalid", "has a comma"),
        ({"Notify": "some"}, "notify_invalid", "mentions"),
        ({"Sound": "gong"}, "sound_invalid", "chime"),
    ],
)
def test_invalid_choice_is_explained_and_changes_nothing(office, settings, code, told):
    refusal = choose(office, TimeZone="Asia/Tokyo", **settings)
    assert (refusal["code"], told in refusal["detail"]) == (code, True), refusal
    always = {"TimeZone": "", "QuietFrom": "", "QuietTo": "", "PausedUntil": None}
    assert choose(office) == always | PersonSettings().in_brief()


def test_default_holds_for_rooms_without_their_own_choice_but_not_for_direct_ones(office):
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["yan"]}).json()["Name"]
    choose(office, Notify="nothing")
    office.set("a", Notify="mentions")
    office.set("b", Notify="all")
    office.set("b", Notify="nothing")
    first, _, last = (office.write(office.zoe, "@yan", room) for room in ("a", "b", direct))
    assert meant(office) == [(first, "mention"), (last, "direct")]
    choose(office, Notify="all")
    assert office.mine("Notify") == {"a": "mentions", "b": "all", "c": "all", NAME: "all", direct: "mentions"}


def test_only_ones_own_name_gets_through_in_muted_rooms(office):
    direct = office.ask("POST", "/direct", office.zoe, {"Users": ["yan"]}).json()["Name"]
    choose(office, Keywords=["outage"])
    named = []
    for room in "a", direct:
        office.set(room, Notify="nothing")
        root = office.write(office.zoe, "@all an outage", room)
        named += [office.write(office.zoe, "@yan", room), office.reply(office.zoe, root, "@yan", room)]
        office.reply(office.zoe, root, room=room)
    assert meant(office) == []
    choose(office, NameInMuted=True)
    assert meant(office) == [(id, "mention") for id in named]


def test_done_mark_takes_mentions_out_of_the_inbox_and_leaves_the_room_unread(office):
    first, second = (office.write(office.zoe, "@yan") for _ in range(2))
    assert office.set("a/done", DoneID=first).status_code == 204
    record = office.set("a", Starred=True).json()
    assert (record["Unread"], record["Mentions"], record["DoneID"]) == (3, 1, first)
    assert meant(office) == [(second, "mention")]
    office.set("a/done", DoneID=10**9)
    later = office.write(office.zoe, "@yan")
    assert meant(office) == [(later, "mention")]
    office.set("a?back=true", ReadID=first)
    assert meant(office) == [(second, "mention"), (later, "mention")], "marking as unread takes it back"
    assert office.ask("PUT", f"/me/rooms/{NAME}/done", office.bob, {"DoneID": 1}).json()["code"] == "room_not_found"


def test_collapse_counts_a_thread_once_and_lists_its_mentions_and_newest_reply(office):
    older, root = office.write(office.zoe, "@yan"), office.write(office.yan, "who knows?")
    replies = [office.reply(office.zoe, root, text) for text in ["@yan", *["more"] * 12]]
    listed = office.ask("GET", "/me/inbox?unread=true&collapse=true&limit=3", office.yan).json()
    assert [each["Post"]["ID"] for each in listed] == [replies[-1], replies[0], older]
    assert office.ask("GET", "/me/inbox/count?collapse=true", office.yan).json() == {"Unread": 2}
    assert len(meant(office)) == 14
