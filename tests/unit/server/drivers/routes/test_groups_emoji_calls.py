"""Groups, the team's emoji, calls and quiet days, on one worker."""

import json
import re
from datetime import datetime
from hashlib import sha256

import pytest
from click.testing import CliRunner
from emoji import EMOJI_DATA

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.state import ChatState
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.team.groups import set_group
from raftchat.cli.emoji import emoji
from raftchat.server.drivers.slack.ids import channel_id
from tests.support.nodes.files import PNG
from tests.support.rest import bearer, problem
from tests.support.server.files import running_archive
from tests.support.server.people import PASSWORD
from tests.support.server.team import ADMIN, NAME


@pytest.fixture
def team(tmp_path):
    """bob is its administrator."""
    with running_archive(tmp_path) as team:
        team.commit(accounts.set_role(team.account("bob"), accounts.Role.ADMIN, ADMIN))
        yield team
        assert ChatState.decode(encoded := team.worker.call(team.state.encode)).encode() == encoded


def refused(answer, status, code):
    problem(answer, status, code, retryable=False)


def put_group(team, name, *users):
    return team.ask("PUT", f"/team/groups/{name}", team.bob, {"Users": users})


def mentions(team, text, room="hall"):
    assert team.post(team.zoe, text, room).status_code == 201
    return team.ask("GET", f"/rooms/{room}", team.zoe).json()[-1].get("Mentions", [])


def test_a_group_mentions_those_of_its_people_who_may_read(team):
    assert put_group(team, "Design Team", "YAN", "bob", "yan").json() == {
        "Name": "Design Team",
        "Users": ["bob", "yan"],
        "Owners": ["bob"],
    }
    assert mentions(team, "@bob and @design team, look") == ["bob", "yan"]
    assert mentions(team, "@Design Team", NAME) == ["yan"]
    assert mentions(team, "`@design team` @design teams @design") == []
    assert put_group(team, "design team", "yan", "zoe").json()["Name"] == "Design Team"
    team.commit(accounts.disable(team.account("yan"), ADMIN))
    assert mentions(team, "@design team") == ["zoe"]
    team.commit(accounts.delete(team.account("yan"), ADMIN))
    assert team.ask("GET", "/team/groups", team.zoe).json() == [
        {"Name": "Design Team", "Users": ["zoe"], "Owners": ["bob"]}
    ]
    assert team.ask("DELETE", "/team/groups/design team", team.bob).status_code == 204
    assert mentions(team, "@design team") == []


def test_groups_and_accounts_share_their_names(team):
    put_group(team, "sales", "yan")
    for name in ("zoe", "ZOE", "z0e", "saIes", "all", "Channel"):
        refused(put_group(team, name), 409, "name_taken")
    assert "The account zoe has this name" in put_group(team, "zoe").json()["detail"]
    refused(put_group(team, "a@b"), 422, "user_slash")
    refused(put_group(team, "both", "sales"), 404, "account_not_found")
    refused(team.ask("PUT", "/team/groups/mine", team.zoe, {"Users": []}), 403, "admin_only")
    refused(team.ask("GET", "/team/groups"), 401, "login_required")
    refused(team.ask("POST", "/users", body={"User": "Sales", "Password": PASSWORD}), 409, "name_taken")
    # Other nodes did not know of them yet.
    team.commit(accounts.register("sales", "hash"), set_group("yan", []).command())
    assert (team.state.accounts.named("sales"), len(team.state.groups.all())) == (None, 1)
    team.ask("DELETE", "/team/groups/sales", team.bob)
    assert team.ask("POST", "/users", body={"User": "Sales", "Password": PASSWORD}).status_code == 201


@pytest.mark.parametrize(("length", "count"), [(8, 500), (250, 194)])
def test_the_largest_group_fits_beside_the_longest_text(team, length, count):
    names = [str(2000 + number).translate(str.maketrans("01", "ab")).ljust(length, "x") for number in range(500)]
    team.commit(*(accounts.register(name, "hash") for name in names))
    team.commit(set_group("many", map(team.account, names)).command())
    refused(put_group(team, "more", *["yan"] * 501), 422, "users_invalid")
    assert mentions(team, "@many " + "\x01" * 20_000) == mentions(team, "@many") == names[:count]


def put_emoji(team, name, picture=PNG, token=""):
    return team.worker.client.put(f"/team/emoji/{name}", content=picture, headers=bearer(token or team.bob))


def test_an_emoji_is_a_picture_under_a_free_name_and_its_reactions_outlive_it(team):
    refused(put_emoji(team, "ship-it", b"<svg/>"), 422, "picture_invalid")
    assert put_emoji(team, "c%2B%2B").json()["Name"] == "c++"
    team.ask("DELETE", "/team/emoji/c%2B%2B", team.bob)
    refused(put_emoji(team, "Ship"), 422, "emoji_name_invalid")
    refused(put_emoji(team, "ship-it", token=team.zoe), 403, "admin_only")
    for standard in ("tada", "100", "thumbs-up", "flag-de"):
        refused(put_emoji(team, standard), 409, "name_taken")
    digest, reaction = sha256(PNG).hexdigest(), f"/rooms/{NAME}/messages/{team.message}/reactions/:ship-it:"
    refused(team.ask("PUT", reaction, team.yan), 422, "emoji_invalid")
    assert (
        [put_emoji(team, "ship-it").json()]
        == team.ask("GET", "/team/emoji").json()
        == [{"Name": "ship-it", "Hash": digest}]
    )
    assert team.ask("GET", f"/files/{digest}/ship-it").content == PNG
    assert team.ask("PUT", reaction, team.yan).status_code == 204
    assert team.ask("DELETE", "/team/emoji/ship-it", team.bob).status_code == 204
    assert team.state.files.kept_until_ms(digest) == 0
    assert team.ask("GET", f"/rooms/{NAME}", team.yan).json()[0]["Reactions"][0]["Emoji"] == ":ship-it:"
    assert team.ask("DELETE", reaction, team.yan).status_code == 204
    assert "Reactions" not in team.ask("GET", f"/rooms/{NAME}", team.yan).json()[0]


@pytest.mark.slow
def test_emoji_names_take_any_script_and_are_normalised(team):
    names = {name: name for name in ("承知", "okです", "شكرًا", "да_ok", "नमस्ते", "좋아요", "承" * 20)}
    for typed, name in (names | {"gru\u0308ße": "grüße", "ｻﾝｷｭｰ": "サンキュー"}).items():
        assert put_emoji(team, typed).json()["Name"] == name
        reactions = f"/rooms/{NAME}/messages/{team.message}/reactions"
        assert team.ask("PUT", f"{reactions}/:{typed}:", team.yan).status_code == 204
        assert team.ask("GET", f"/rooms/{NAME}", team.yan).json()[0]["Reactions"][0]["Emoji"] == f":{name}:"
        assert team.ask("DELETE", f"{reactions}/:{name}:", team.yan).status_code == 204
    for name in ("Да", "t\u0430da", "承" * 21, "a\u202eb", "\u3164", "a\u200db", "\u0301a", "承　知", "承：知", "🎉"):
        refused(put_emoji(team, name), 422, "emoji_name_invalid")
    refused(put_emoji(team, "ｔａｄａ"), 409, "name_taken")


def test_emoji_with_a_letter_of_a_later_unicode_version_can_be_used_and_removed(team):
    name = "\U0003fff0"
    team.commit(SetEmoji(name, (sha256(PNG).hexdigest(), len(PNG))).command())
    assert team.ask("PUT", f"/rooms/{NAME}/messages/{team.message}/reactions/:{name}:", team.yan).status_code == 204
    assert team.ask("DELETE", f"/team/emoji/{name}", team.bob).status_code == 204
    assert not team.state.emoji


def test_group_names_take_any_script_but_cannot_imitate_a_person(team):
    texts = {"開発": "明日は@開発の番", "فريق": "يا @فريق، هيا", "Отдел": "@отдел!", "Büro": "@bu\u0308ro"}
    for name, text in texts.items():
        assert put_group(team, name, "yan").json()["Name"] == name
        assert mentions(team, text) == ["yan"]
    team.commit(accounts.register("coco", "hash"))
    for name in ("ｚｏｅ", "\u0441\u043e\u0441\u043e"):
        refused(put_group(team, name), 409, "name_taken")
    refused(put_group(team, "z\u043ee"), 422, "user_mixed_scripts")


@pytest.mark.slow
def test_emoji_labels_are_served_without_loading_them_into_the_library(team):
    for code in ("ar", "es", "fr", "ja", "pt", "ru", "zh", "de"):
        labels = team.ask("GET", f"/web/emoji-labels/{code}.json").json()
        assert 1500 < len(labels) < 2500
        assert code not in EMOJI_DATA["👍"]
    assert labels["❤"] == "rotes herz"
    assert team.ask("GET", "/web/emoji-labels/xx.json").status_code == 404


@pytest.mark.parametrize("name", ["ship-it", "承知"])
def test_slacks_api_names_an_emoji_without_colons(team, name):
    put_emoji(team, name)
    team.post(team.zoe, "done", "hall")

    def slack(method, **given):
        return team.ask(
            "POST", f"/slack/api/{method}", team.yan, {"channel": channel_id(team.state, b"hall"), **given}
        ).json()

    assert slack("reactions.add", name=name, timestamp=slack("conversations.history")["messages"][0]["ts"])["ok"]
    assert slack("conversations.history")["messages"][0]["reactions"][0]["name"] == name


@pytest.mark.slow
def test_a_command_adds_a_folder_and_names_each_file_that_it_leaves_out(team, tmp_path):
    (folder := tmp_path / "emoji").mkdir()
    files = {"Ship It.png": PNG, "ship-it.png": PNG, "tada.png": PNG, "notes.txt": b"x", "€.png": PNG, ".DS_Store": b""}
    (folder / "more").mkdir()
    for name, content in (files | {"huge.png": PNG + bytes(600_000)}).items():
        (folder / name).write_bytes(content)

    def run(*arguments):
        environment = {"RAFTCHAT_TOKEN": team.bob, "RAFTCHAT_URL": f"http://127.0.0.1:{team.worker.port}"}
        return CliRunner().invoke(emoji, [*map(str, arguments)], env=environment)

    for _ in range(2):
        added = run("add", folder)
        assert (added.exit_code, added.stdout) == (1, ":ship-it:\n")
        assert re.findall(r"/emoji/(\S+): ", added.stderr) == [
            "huge.png",
            "more",
            "notes.txt",
            "ship-it.png",
            "tada.png",
            "€.png",
        ]
    assert "notes.txt: it is not a PNG" in added.stderr
    (folder / "ship-it.png").write_bytes(PNG + b"2")
    assert "--replace" in run("add", folder / "ship-it.png").stderr
    assert run("add", "--replace", folder / "ship-it.png").exit_code == 0
    assert [run("list").stdout, *(run("remove", ":ship-it:").exit_code for _ in range(2))] == [":ship-it:\n", 0, 1]
    (split := folder / "Gru\u0308ße.png").write_bytes(PNG)
    assert (run("add", split).stdout, run("remove", "gru\u0308ße").exit_code) == (":grüße:\n", 0)


@pytest.mark.parametrize(
    "url",
    [
        "http://meet.example.org/{id}",
        "javascript:alert(1)//{id}",
        "https://meet.example.org/daily",
        "https://me:secret@meet.example.org/{id}",
        "https://meet.example.org/{id} [x](y)",
        "https://meet.example.org/{id}" + "x" * 500,
    ],
)
def test_a_meeting_service_needs_https_and_a_place_for_the_name(team, url):
    refused(team.ask("PUT", "/team/calls", team.bob, {"URL": url}), 422, "call_url_invalid")


def test_a_call_is_a_message_with_a_new_link_each_time(team):
    def call(token=team.yan, **headers):
        return team.ask("POST", f"/rooms/{NAME}/calls", token, **headers)

    refused(call(), 409, "calls_off")
    service = {"URL": "https://meet.example.org/acme-{id}#config.x=1"}
    refused(team.ask("PUT", "/team/calls", team.yan, service), 403, "admin_only")
    assert team.ask("PUT", "/team/calls", team.bob, service).json() == team.ask("GET", "/team/calls", team.bob).json()
    team.worker.call(team.worker.raft.know_keys)
    refused(call(team.bob), 403, "room_private")
    key = {"Idempotency-Key": "1"}
    first, keyed, again = call().json(), call(**key).json(), call(**key).json()
    assert re.fullmatch(r"https://meet\.example\.org/acme-[0-9a-f]{32}#config\.x=1", first["URL"])
    assert first["URL"] != keyed["URL"] == again["URL"]
    team.ask("PATCH", f"/rooms/{NAME}/messages/{first['ID']}", team.yan, {"Message": "over"})
    _, edited, posted = team.ask("GET", f"/rooms/{NAME}", team.zoe).json()
    assert ("Call" in edited, posted["Call"], posted["Message"]) == (False, keyed["URL"], f"📞 Call: {keyed['URL']}")


def test_sockets_hear_when_a_list_changes(team):
    with team.socket(team.yan, "?room=none&groups=true&emoji=true&calls=true") as socket:
        first = [json.loads(socket.recv(5)) for _ in range(3)]
        assert first == [{"Calls": {"On": False}}, {"TeamEmoji": {"Version": ""}}, {"Groups": {"Version": ""}}]
        put_group(team, "sales", "yan")
        put_emoji(team, "ship-it")
        for _ in range(2):
            team.worker.call(team.worker.server.tick)
        changes = [json.loads(socket.recv(5)) for _ in range(2)]
        assert {name for frame in changes for name in frame if frame[name]["Version"]} == {"Groups", "TeamEmoji"}


def test_quiet_days_are_those_of_the_accounts_time_zone(team):
    def change(**settings):
        return team.ask("PUT", "/me/settings", team.yan, settings)

    def quiet(time):
        return is_quiet(team.state, team.account("yan"), int(datetime.fromisoformat(time).timestamp() * 1000))

    refused(change(QuietDays=["Sat"]), 422, "quiet_days_invalid")
    assert change(TimeZone="Asia/Tokyo", QuietDays=["sunday", "saturday"]).json()["QuietDays"] == ["saturday", "sunday"]
    times = "2027-01-01T14:59Z", "2027-01-01T15:00Z", "2027-01-03T14:59Z", "2027-01-03T15:00Z"
    assert [*map(quiet, times)] == [False, True, True, False]
    change(QuietFrom="23:00", QuietTo="00:00")
    assert [*map(quiet, times)] == [True, True, True, False]
    assert "QuietDays" not in change(QuietDays=[]).json()
