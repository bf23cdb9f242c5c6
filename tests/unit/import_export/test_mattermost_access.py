"""After an import from Mattermost, nobody may read more than they could there."""

import random

import pytest

from tests.support.storage.exports import Outcome, lines
from tests.unit.import_export.mattermost import bulk, channel, line, member, posted, team, user
from tests.unit.import_export.outcomes import readable, reported

ORCHARD = [team(), channel("harvest"), user("zoe", "harvest"), posted(1, "prices")]


@pytest.mark.parametrize("teams", [None, [], member("deleted", "harvest")])
@pytest.mark.parametrize("roles", ["system_user", "system_guest"])
def test_person_in_no_team_is_disabled_and_reported(tmp_path, teams, roles):
    out = Outcome(tmp_path, bulk(tmp_path, user("rolf", teams=teams, roles=roles, delete_at=0), *ORCHARD))
    assert readable(tmp_path, out) == {"zoe": {"prices"}}
    assert (reported(out, "in no team"), out.rooms["harvest"]["Kind"]) == (["rolf"], "public")
    assert "rolf" not in (tmp_path / "data" / "import-people.csv").read_text()


def test_system_administrator_in_no_team_is_imported_as_an_enabled_admin(tmp_path):
    export = bulk(tmp_path, *ORCHARD, user("root", teams=None, roles="system_admin system_user"))
    out = Outcome(tmp_path, export, people=str(tmp_path / "people.csv"), address="https://chat.example.org")
    assert (out.accounts["root"]["Role"], out.accounts["root"].get("Disabled")) == ("admin", None)


@pytest.mark.parametrize("step", [1, -1])
def test_older_export_does_not_let_a_removed_person_back_in(tmp_path, step):
    old = bulk(tmp_path, *ORCHARD, user("rolf", "harvest"), name="old.jsonl")
    new = bulk(tmp_path, *ORCHARD, user("rolf", teams=None), name="new.jsonl")
    out = Outcome(tmp_path, *[old, new][::step])
    assert (readable(tmp_path, out), reported(out, "disabled in one")) == ({"zoe": {"prices"}}, ["rolf"])


def test_raft_chat_export_overrides_mattermost_on_who_is_disabled(tmp_path):
    own = lines(tmp_path / "own.jsonl", {"Export": 1}, {"Account": "zoe", "Disabled": True}, {"Account": "yan"})
    out = Outcome(tmp_path, bulk(tmp_path, *ORCHARD, user("yan", delete_at=1)), ("jsonl", own))
    assert list(readable(tmp_path, out)) == ["yan"]


def test_channels_of_one_name_in_two_teams_stay_apart(tmp_path):
    export = [
        *(team(name, allow_open_invite=True) for name in "ab"),
        *(channel("town-square", name, display_name="Town Square") for name in "ab"),
        user("zoe", "town-square"),
        user("eve", "town-square", roles="system_guest"),
        *(posted(1, f"in {name}", "town-square", name) for name in "ab"),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert readable(tmp_path, out) == {"zoe": {"in a", "in b"}, "eve": {"in a"}}
    assert [room["Title"] for room in out.rooms.values()] == ["Town Square (A)", "Town Square (B)"]
    assert reported(out, "outside a team that all could join") == ["zoe, b"]


def role(name, *permissions):
    return {"name": name, "permissions": permissions}


@pytest.mark.parametrize(
    "board",
    [
        [],
        [line("team", name="b", type="I", allow_open_invite=True)],
        [team("b", allow_open_invite=True), line("role", **role("system_user", "create_direct_channel"))],
    ],
    ids=["without a line", "by invitation", "nobody may join teams"],
)
def test_channels_of_a_closed_team_stay_hidden_from_other_teams(tmp_path, board):
    export = [*ORCHARD, *board, channel("pay", "b"), user("kim", team="b"), posted(2, "salaries", "pay", "b")]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert readable(tmp_path, out) == {"zoe": {"prices"}, "kim": {"salaries"}}


def test_permission_schemes_make_imported_channels_private_or_read_only(tmp_path):
    export = [
        line("scheme", name="walls", default_team_user_role=role("x", "view_team")),
        line("scheme", name="quiet", default_channel_user_role=role("y", "add_reaction")),
        team(scheme="walls"),
        channel("harvest", scheme="quiet"),
        channel("other", scheme="absent"),
        user("zoe", "harvest", "other"),
        user("yan", "other"),
        posted(1, "prices"),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert readable(tmp_path, out) == {"zoe": {"prices"}, "yan": set()}
    assert [room.get("Announcements") for room in out.rooms.values()] == [True, None]
    assert reported(out, "scheme that the export lacks") == ["a/other"]


def test_secrets_reach_neither_messages_nor_the_report(tmp_path):
    button = {"name": "Deploy", "integration": {"url": "https://ci.example.org/SECRET", "context": {"t": "SECRET"}}}
    export = [
        *ORCHARD,
        user("yan", auth_service="saml", auth_data="SECRET", password="SECRET"),
        posted(2, "ready", props={"attachments": [{"text": "Build 7", "actions": [button]}]}),
        posted(3, "SECRET", type="burn_on_read"),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert out.column("Message") == ["prices", "ready\n\n> Build 7"]
    assert "SECRET" not in out.report + out.path.read_text()
    assert (reported(out, "single sign-on"), reported(out, "user.password")) == (["yan: saml"], ["yan"])
    assert reported(out, "attachments.actions") == ["import.jsonl, line 6"]


@pytest.mark.parametrize("seed", [*range(3), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(3, 8))])
def test_random_servers_give_everybody_exactly_their_channels(tmp_path, seed):
    draw = random.Random(seed)
    is_open = {name: draw.random() < 0.3 for name in "abc"}
    channels = {(name, each): draw.choice("OOP") for name in is_open for each in ("town-square", "x", "y")}
    export = [team(name, allow_open_invite=opened) for name, opened in is_open.items()]
    export += [channel(each, name, kind) for (name, each), kind in channels.items()]
    export += [posted(1, f"{name}/{each}", each, name, user="hook") for name, each in channels]
    expected = {}
    for person in (f"p{number}" for number in range(8)):
        is_guest, is_deactivated = draw.random() < 0.3, draw.random() < 0.1
        own = [name for name in is_open if draw.random() < 0.6]
        joined = {place for place in channels if place[0] in own and draw.random() < 0.5}
        teams = [member(name, *sorted(each for its, each in joined if its == name))[0] for name in own]
        roles = "system_guest" if is_guest else "system_user"
        export.append(user(person, teams=teams, roles=roles, delete_at=int(is_deactivated)))
        public = {place for place, kind in channels.items() if kind == "O" and (place[0] in own or is_open[place[0]])}
        if own and not is_deactivated:
            expected[person] = {"/".join(place) for place in (joined if is_guest else joined | public)}
    draw.shuffle(export)
    assert readable(tmp_path, Outcome(tmp_path, bulk(tmp_path, *export))) == expected
