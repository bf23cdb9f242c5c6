"""Renaming an account: its messages and mentions follow at once, and nobody else's become its own."""

import io
import json
import re
import zipfile
from itertools import product
from types import SimpleNamespace

import pytest

from raftchat.chat.accounts.account_commands import Role, set_role
from raftchat.chat.accounts.alerts import Alert
from raftchat.chat.accounts.present_names import with_mentions_renamed, with_present_mentions
from raftchat.chat.accounts.renames import FORMER_NAMES_MAX, rename
from raftchat.chat.commands import KIND_POST, Command, rename_in_message
from raftchat.chat.handover.handovers import News
from raftchat.chat.messages.message import encode_post
from raftchat.chat.team.built_in_calls import CallSummary
from raftchat.config import Config
from raftchat.languages.catalog import catalog_of
from raftchat.languages.choice import offered
from raftchat.personal_data import audit, writings
from raftchat.server.core.services.translation import Markdown
from raftchat.server.jobs import message_walk, purging, renaming
from raftchat.server.jobs.timer import accounts as account_duties
from raftchat.server.jobs.timer.handovers import heir_text, left_behind_text
from tests.support.bots import make_bot
from tests.support.server.people import FAST, PASSWORD, member
from tests.support.server.team import ADMIN, Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for

_LISTS = ("/rooms", "/me", "/team", "/users", "/people", "/audit", "/hooks", "/invites")
_FILES = ("/data", "/transcript")
"""The routes of downloads. The search for a former name skips them, since the page does not show their content."""


class Registry(Office):
    """zoe administers. The leader's job waits for `finish`."""

    may_amend = False

    def rename(self, user, name):
        return self.ask("POST", f"/users/{user}/rename", self.zoe, {"Name": name})

    def renamed(self, user, name):
        answer = self.rename(user, name)
        assert answer.status_code == 204, answer.text

    def finish(self):
        self.may_amend = True
        wait_for("the messages are amended", lambda: not self.state.renames.pending)
        self.may_amend = False

    def stored(self, user, text, room="a", **members):
        self.commit(Command(KIND_POST, room.encode(), encode_post(user, text, members)))
        return self.state.rooms[room.encode()].last_id

    def page(self, room="a"):
        return self.ask("GET", f"/rooms/{room}", self.zoe).json()

    def page_before_and_after(self, room="a"):
        """Return a room's page, and assert that finishing the pending renames does not change it."""
        before = self.page(room)
        self.finish()
        assert self.page(f"{room}?limit=99") == before  # Not from the cache of pages.
        return before

    def may_edit(self, token, id):
        return self.ask("PATCH", f"/rooms/a/messages/{id}", token, {"Message": "edited"}).is_success

    def found(self, query):
        return [each["Post"]["ID"] for each in self.ask("GET", f"/search?q={query}", self.zoe).json()]


@pytest.fixture
def team(tmp_path, monkeypatch):
    monkeypatch.setattr(renaming, "_POLL_S", 0.005)
    monkeypatch.setattr(account_duties, "_LOOK_S", 0.02)
    monkeypatch.setattr(message_walk, "_BATCH_PAUSE_S", 0)
    monkeypatch.setattr(message_walk, "_BATCH", 3)
    teams = []
    monkeypatch.setattr(renaming, "leads", lambda _: any(each.may_amend for each in teams))
    with running(tmp_path, config=FAST) as worker:
        teams.append(team := Registry(worker))
        team.commit(set_role(team.account("zoe"), Role.ADMIN, ADMIN))
        yield team


def test_messages_mentions_and_reactions_show_the_new_name_at_once(team):
    own = [team.write(team.yan, f"number {number}") for number in range(7)]
    mention = team.write(team.bob, "ask @Yan, not `@yan` or yan")
    assert team.ask("PUT", f"/rooms/a/messages/{mention}/reactions/👍", team.yan).is_success
    team.page()
    team.renamed("yan", "noor")
    assert team.found("from:noor") == team.found("from:yan") == own[::-1]
    *written, asking = team.page_before_and_after()
    assert [(each["User"], each.get("EditedAt")) for each in written] == [("noor", None)] * 7
    assert (asking["Message"], asking["Mentions"]) == ("ask @noor, not `@yan` or yan", ["noor"])
    assert asking["Reactions"][0]["Users"] == ["noor"]
    assert team.found("from:noor") == own[::-1]
    assert team.found("mentions:noor") == [mention]
    assert (mention, "mention", False) in team.inbox(team.yan)
    assert team.mine("Mentions")["a"] == 1


@pytest.mark.parametrize("names", [["noor"], ["noor", "ines"], ["noor", "yan"], ["Yan"]])
@pytest.mark.parametrize("is_done", [False, True])
def test_renamed_person_is_the_author_of_their_own_messages_only(team, names, is_done):
    own, namesake = team.write(team.yan, "mine"), member(team.worker, "noor")
    others = [team.write(namesake, "of a deleted account"), team.stored("noor", "of a hook", Hook={"ID": 1})]
    others += [team.stored(name, "of a guest", Guest=True) for name in ("noor", "yan")]
    stale = team.write(team.bob, "hello @noor")
    assert team.ask("DELETE", "/users/noor", team.zoe).status_code == 204
    for name in names:
        team.renamed("yan", name)
    later = team.write(team.yan, "mine too")
    page = {each["ID"]: each for each in (team.page_before_and_after() if is_done else team.page())}
    assert [page[id]["User"] for id in (own, later, *others)] == [names[-1]] * 2 + ["noor"] * 3 + ["yan"]
    wanted = (r"hello \@noor", None) if "noor" in names else ("hello @noor", ["noor"])
    assert (page[stale]["Message"], page[stale].get("Mentions")) == wanted
    assert [team.may_edit(team.yan, id) for id in (own, later, *others)] == [True] * 2 + [False] * 4


def test_a_message_that_is_older_than_the_account_keeps_its_name(team):
    old = team.stored("kim", "before @kim", Mentions=["kim"])
    kim = member(team.worker, "kim")
    team.renamed("kim", "noor")
    assert [(each["User"], each["Message"]) for each in team.page_before_and_after()] == [("kim", "before @kim")]
    assert not team.may_edit(kim, old)


def test_an_amendment_keeps_the_time_of_an_edit_and_works_in_an_archived_room(team):
    assert team.may_edit(team.yan, team.write(team.yan, "first"))
    (edited,) = team.page()
    assert team.ask("PUT", "/rooms/a/settings", team.zoe, {"Archived": True}).is_success
    team.renamed("yan", "noor")
    assert team.page_before_and_after() == [edited | {"User": "noor"}]


@pytest.mark.parametrize("meanwhile", ["edit", "rename"])
def test_an_amendment_is_void_after_an_edit_or_another_rename(team, meanwhile):
    id = team.write(team.yan, "first")
    team.renamed("yan", "noor")
    last = team.state.renames.last_id
    amendment = rename_in_message(b"a", id, last, id, last, {"User": "noor", "Message": "stale"}, Config())
    assert team.may_edit(team.yan, id) if meanwhile == "edit" else team.rename("bob", "rob").is_success
    team.commit(amendment)
    assert team.page()[0]["Message"] == ("edited" if meanwhile == "edit" else "first")


def test_rename_updates_call_summaries_reminders_and_mentions_of_non_members(team):
    line = CallSummary("ended", ["zoe", "yan"], 5)
    team.stored("zoe", line.text(), "vault", **line.to_members())
    team.stored("zoe", "📞 Missed call", "vault", **CallSummary("missed", declined=["yan"]).to_members())
    team.stored("bot", "Reminder of a message by yan in #yan\nyan", "vault", Reminder={"RoomName": "a", "ID": 1})
    team.write(team.zoe, "@bob is not here", "vault")
    team.renamed("yan", "yan li")
    team.renamed("bob", "rob")
    _, ended, missed, reminder, outsider = team.page_before_and_after("vault")
    assert (ended["Message"], ended["BuiltInCall"]["People"]) == ("📞 Call: zoe, yan li · 5 s", ["zoe", "yan li"])
    assert missed["BuiltInCall"]["Declined"] == ["yan li"]
    assert reminder["Message"] == "Reminder of a message by yan li in #yan\nyan"
    assert (outsider["Message"], outsider.get("Mentions")) == ("@rob is not here", None)


def test_rename_updates_mentions_in_notes_and_scheduled_messages(team):
    assert team.ask("PUT", "/rooms/vault/note", team.zoe, {"Text": "ask @yan", "Base": ""}).is_success
    later = {"RoomName": "vault", "Message": "thanks, @yan", "At": "2023-12-01T00:00:00Z"}
    assert team.ask("POST", "/me/scheduled", team.zoe, later).is_success
    team.renamed("yan", "noor")
    team.finish()
    assert team.ask("GET", "/rooms/vault/note", team.zoe).json()["Text"] == "ask @noor"
    (found,) = team.ask("GET", "/search?q=noor&notes=true", team.zoe).json()
    assert found["Post"]["Message"] == "ask @noor"
    with zipfile.ZipFile(io.BytesIO(team.ask("GET", "/rooms/vault/transcript", team.zoe).content)) as transcript:
        assert b"ask @noor" in transcript.read("index.html")
    zoe = SimpleNamespace(state=team.state, account=team.state.accounts.named("zoe"), may_read=bool, room=lambda _: {})
    own = team.worker.call(lambda: [*writings.notes(zoe), *writings.scheduled(zoe)])
    assert [row["Message"] for row in own] == ["ask @noor", "thanks, @noor"]
    assert [each["Message"] for each in team.ask("GET", "/me/scheduled", team.zoe).json()] == ["thanks, @noor"]


def test_personal_data_has_the_audit_records_of_former_names_and_none_of_a_namesake(team):
    member(team.worker, "noor")
    for method, path in (("POST", "/users/noor/disable"), ("DELETE", "/users/noor"), ("POST", "/users/yan/enable")):
        assert team.ask(method, path, team.zoe).is_success
    team.renamed("yan", "noor")
    subject = SimpleNamespace(state=team.state, account=team.state.accounts.named("noor"), may_read=bool)
    acts = {row["What"] for row in audit.records(subject) if row}
    assert acts & {"disable", "delete", "enable", "rename account"} == {"enable", "rename account"}


def test_former_name_stays_reserved_for_its_account_until_that_is_deleted(team):
    team.renamed("yan", "noor")
    team.write(team.yan, "from a program", User="yan")
    team.write(team.bob, "@yan")
    assert [(each["User"], each.get("Mentions")) for each in team.page()] == [("noor", None), ("bob", ["noor"])]
    assert team.ask("GET", "/users/YAN", team.zoe).json()["FormerNames"] == ["yan"]
    assert team.ask("POST", "/login", body={"User": "yan", "Password": PASSWORD}).json()["User"] == "noor"
    assert team.rename("bob", "Yan").json()["code"] == "name_taken"
    assert team.ask("POST", "/users", team.zoe, {"User": "yan", "Password": PASSWORD}).json()["code"] == "name_taken"
    team.worker.client.cookies.clear()
    assert team.ask("POST", "/rooms/a", body={"User": "yan", "Message": "x"}).json()["code"] == "name_registered"
    assert team.ask("DELETE", "/users/noor", team.zoe).json()["code"] == "account_busy"
    team.finish()
    assert team.ask("DELETE", "/users/noor", team.zoe).status_code == 204
    team.renamed("bob", "yan")


def test_only_an_administrator_renames_and_only_to_a_valid_free_name(team):
    assert team.ask("POST", "/users/yan/rename", team.yan, {"Name": "noor"}).json()["code"] == "admin_only"
    assert team.ask("PUT", "/team/groups/crew", team.zoe, {"Users": ["yan"]}).is_success
    refused = [team.rename(*names).json()["code"] for names in (("yan", "crew"), ("yan", " x"), ("kim", "x"))]
    assert refused == ["name_taken", "user_space", "account_not_found"]
    team.commit(
        *(
            rename(team.account("yan"), f"yan-{letter}", ADMIN)
            for letter in "abcdefghjkmnopqrstuvwxyz"[:FORMER_NAMES_MAX]
        )
    )
    assert team.rename("yan", "noor").json()["code"] == "too_many_names"
    team.renamed("yan", "yan")


def test_sockets_get_the_new_name_and_no_edit_and_the_person_is_told(team):
    id = team.write(team.yan, "hello")
    assert team.ask("PUT", "/team/groups/crew", team.zoe, {"Users": ["yan"]}).is_success
    assert team.ask("GET", "/team/groups", team.zoe).json()[0]["Users"] == ["yan"]
    with team.socket(team.yan, "?me=true") as socket:
        team.wait_subscribed(1)
        team.renamed("yan", "noor")
        assert team.ask("GET", "/users/noor", team.zoe).json()["Renaming"] == {"Amended": 0}
        team.finish()
        frames = {}
        while not frames.keys() >= {"Account", "Changed", "Post"}:
            frames |= json.loads(socket.recv(timeout=20))
    assert (frames["Account"]["User"], frames["Changed"]["ID"], frames["Changed"]["User"]) == ("noor", id, "noor")
    assert "Edited" not in frames
    assert frames["Post"]["Message"].startswith("An administrator renamed your account to @noor.")
    assert team.ask("GET", "/team/groups", team.zoe).json()[0]["Users"] == ["noor"]


def test_a_purge_waits_for_a_rename_and_spares_a_namesakes_messages(team):
    team.write(team.yan, "spam")
    team.write(member(team.worker, "noor"), "kept")
    assert team.ask("DELETE", "/users/noor", team.zoe).status_code == 204
    team.renamed("yan", "noor")
    assert team.ask("DELETE", "/users/noor/messages", team.zoe).status_code == 204
    assert team.rename("noor", "ines").json()["code"] == "account_busy"
    team.finish()
    wait_for("the purge has ended", lambda: not team.state.purges)
    assert team.texts(team.zoe, "a") == ["kept"]


def test_a_deleted_accounts_name_is_given_to_nobody_until_its_messages_are_purged(team, monkeypatch):
    team.write(member(team.worker, "noor"), "spam")
    team.write(team.yan, "kept")
    with monkeypatch.context() as paused:
        paused.setattr(purging, "leads", lambda _: False)
        for path in ("/users/noor/messages", "/users/noor"):
            assert team.ask("DELETE", path, team.zoe).status_code == 204
        assert team.rename("yan", "noor").json()["code"] == "account_busy"
    wait_for("the purge has ended", lambda: not team.state.purges)
    team.renamed("yan", "noor")
    assert [(each["User"], each["Message"]) for each in team.page()] == [("noor", "kept")]


def test_only_real_mentions_in_a_text_are_renamed(team):
    member(team.worker, "yan li")
    team.renamed("yan", "o'neil")
    team.renamed("yan", "new*name")
    account = team.state.accounts.named("yan")
    examples = {
        "@yan, *@YAN* and @o’neil!": r"@new\*name, *@new\*name* and @new\*name!",
        "> @yan\n@yanさん": "> @new\\*name\n@new\\*nameさん",
    }
    kept = ["@yan li", "@yannick @yan.li", "a@yan", "`@yan`", "```\n@yan\n```", r"\@yan", "https://x.example/@yan"]
    for text, wanted in (examples | {text: text for text in kept}).items():
        assert with_mentions_renamed(team.state, text, account, list(account.former)) == wanted


def test_new_posts_and_edits_that_mention_a_former_name_get_the_present_one(team):
    team.renamed("yan", "noor")
    team.finish()
    for _ in range(3):  # The later ones could take the fast path.
        team.write(team.bob, "ask @Yan, not yan")
    id = team.write(team.bob, "soon edited")
    assert team.ask("PATCH", f"/rooms/a/messages/{id}", team.bob, {"Message": "ask @yan, not yan"}).is_success
    assert [(each["Message"], each["Mentions"]) for each in team.page()] == [("ask @noor, not yan", ["noor"])] * 4


def test_a_post_keeps_a_former_name_if_the_present_one_would_make_it_too_long(team):
    team.renamed("yan", "noor")
    team.finish()
    team.write(team.bob, text := "@yan ".ljust(FAST.message_size_max_bytes, "x"))
    assert [(each["Message"], each["Mentions"]) for each in team.page()] == [(text, ["noor"])]


def test_rename_updates_the_mentions_and_preset_people_of_a_bots_layout(team):
    def layout(name):
        chosen = {"Type": "people", "Name": "who", "Initial": [name]}
        return [{"Type": "text", "Text": f"@{name} asks, says yan"}, {"Type": "controls", "Controls": [chosen]}]

    bot = make_bot(team.worker.client, token=team.zoe)
    team.write(team.zoe, "hello")
    team.write(bot.token, "a request", Layout=layout("yan"))
    team.renamed("yan", "noor")
    team.page_before_and_after()
    team.write(bot.token, "a later one", Layout=layout("yan"))
    assert [each["Layout"] for each in team.page()[1:]] == [layout("noor")] * 2


def test_the_audit_log_has_present_names_except_for_a_namesake_and_the_rename_itself(team):
    def acts(query=""):
        return [(each["By"], each["What"], each["Of"]) for each in team.ask("GET", f"/audit?{query}", team.zoe).json()]

    member(team.worker, "kim")
    assert team.ask("DELETE", "/users/kim", team.zoe).is_success
    team.commit(set_role(team.account("yan"), Role.ADMIN, ADMIN))
    team.stored("bob", "hello", "yan")
    assert team.ask("PUT", "/rooms/yan/settings", team.yan, {"Archived": True}).is_success
    for name in ("kim", "noor"):
        team.renamed("yan", name)
    assert [(what, of) for _, what, of in acts()[-5:]] == [
        ("delete", "kim"),
        ("role admin", "noor"),
        ("archive room", "yan"),
        ("rename account", "yan"),
        ("rename account", "kim"),
    ]
    assert acts("by=noor") == acts("by=yan") == [("noor", "archive room", "yan")]


def test_no_answer_has_the_former_name_but_the_record_of_the_rename(team):
    """quentin takes part in everything, and then each route that lists something is read."""

    def do(token, method, path, **body):
        answer = team.ask(method, path, token, body or None)
        assert answer.is_success, (path, answer.text)
        return answer.json() if answer.content else None

    def notices():
        return [each["Post"]["Message"] for each in do(team.yan, "GET", "/search?q=from:raft-chat")]

    own = member(team.worker, "quentin")
    team.commit(set_role(team.account("quentin"), Role.ADMIN, ADMIN))
    first = team.write(own, "my first words")
    team.reply(team.yan, first, "welcome, @quentin")
    poll = team.write(own, "lunch?", Poll={"Options": ["soup", "salad"]})
    for path in (f"{first}/reactions/👍", f"{poll}/reactions/1️⃣"):
        do(own, "PUT", f"/rooms/a/messages/{path}")
    do(own, "PUT", f"/rooms/a/messages/{first}/task", Assignee="quentin")
    do(own, "PUT", f"/rooms/a/pins/{first}")
    do(own, "PUT", "/rooms/a/topic", Topic="plans")
    do(own, "PUT", "/rooms/a/note", Text="ask @quentin", Base="")
    do(own, "PUT", "/team/groups/crew", Users=["quentin"])
    do(own, "PUT", "/rooms/vault/members/quentin", Role="member")
    do(own, "POST", "/rooms/a/hooks", Label="alarms")
    do(own, "POST", "/invites", Uses=1)
    do(own, "POST", "/users/yan/tokens", Label="script")
    make_bot(team.worker.client, token=own)
    direct = do(own, "POST", "/direct", Users=["yan"])["Name"]
    team.write(own, "hello", direct)
    wait_for("yan is told of the token", lambda: any("quentin" in text for text in notices()))
    team.renamed("quentin", "noor")
    team.finish()

    rooms = ["a", "vault", *(key.decode() for key in team.state.directs.people)]
    values = {"{room}": rooms, "{id}": [first, poll], "{user}": ["noor", "yan"]}
    paths = [path for path, methods in do(team.zoe, "GET", "/openapi.json")["paths"].items() if "get" in methods]
    for name, choices in values.items():
        paths = [path.replace(name, str(each)) for path in paths for each in (choices if name in path else [""])]
    paths = [path for path in paths if "{" not in path and path.startswith(_LISTS) and not path.endswith(_FILES)]
    found, read = set(), 0
    for path, token in product([*paths, "/search?q=from:noor", "/search?q=welcome"], (team.zoe, team.yan, own)):
        if (answer := team.ask("GET", path, token)).is_success and "json" in answer.headers.get("content-type", ""):
            read += 1
            for each in body if isinstance(body := answer.json(), list) else [body]:
                if "quentin" in (text := re.sub(r'"FormerNames": \[.*?\]', "", json.dumps(each))):
                    found.add(each["What"] if "rename account" in text else f"{path} {text}")
    assert found == {"rename account"}
    assert read > 100


def test_a_notice_follows_the_rename_in_every_language(team):
    news = News(1, ("a",))
    team.renamed("yan", "noor")

    def notices(name, words):
        return [
            *(account_duties._way_in_text(alert, name, words) for alert in (Alert.TOKEN_MADE, Alert.PASSWORD_SET)),
            account_duties._way_in_text(Alert.RESET_LINK_MADE, name, words),
            account_duties._entry_text(name, "vault", words),
            account_duties._suspension_text(name, words),
            account_duties._rename_text(name, words),
            heir_text(name, news, words, has_stopped_hooks=True),
            left_behind_text(name, news, words, has_suspended=True),
        ]

    for words in (Markdown(catalog_of(language)) for language in offered()):
        assert [with_present_mentions(team.state, text, 0) for text in notices("yan", words)] == notices("noor", words)
