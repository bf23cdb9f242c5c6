"""The team's switches for members, and the choice of marks, on one worker."""

import logging
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from click.testing import CliRunner

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.accounts.factor_commands import Required, RequireFactor
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands, member_rights
from raftchat.chat.team import team as team_part
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.team.invite import MEMBER_INVITES_MAX
from raftchat.chat.team.member_rights import SetSwitches
from raftchat.cli import main
from raftchat.client import MemberRights, OwnRights, SyncClient
from raftchat.ipc.file_requests import Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.blocks import next_frame
from tests.support.rest import bearer
from tests.support.server import club as club_support
from tests.support.server.club import OK, outcome
from tests.support.server.people import FAST
from tests.support.server.waits import Wait, during
from tests.support.server.worker import running
from tests.support.stand_ins.website import png

ALL_ON, ALL_OFF = (dict.fromkeys(("Invites", "Emoji"), is_on) for is_on in (True, False))


class Club(club_support.Club):
    def add_emoji(self, token, name="pawn-up"):
        return outcome(self.worker.client.put(f"/team/emoji/{name}", content=png(2, 2), headers=bearer(token)))

    def attempts(self, token):
        """Return the outcomes of trying both rights."""
        invited = self.ask("POST", "/invites", token, {})
        return [outcome(invited), self.add_emoji(token)]


@pytest.fixture
def club(tmp_path, monkeypatch):
    monkeypatch.setattr(RaftLink, "files", AsyncMock(return_value=(Holding.STORED, b"")))
    with running(tmp_path, config=FAST) as worker:
        club = Club(worker)
        assert club.attempts(club.bob) == ["admin_only"] * 2, "all switches are off at first"
        assert club.switch(**ALL_ON) == ALL_ON
        yield club
        copy = ChatState.decode(encoded := worker.call(club.state.encode))
        assert (copy.encode(), copy.team.invites) == (encoded, club.state.team.invites)


@pytest.mark.slow
def test_each_switch_gives_only_its_own_right_and_its_use_is_audited(club):
    for name in ALL_ON:
        club.switch(**ALL_OFF | {name: True})
        assert club.attempts(club.bob) == [OK if each == name else "admin_only" for each in ALL_ON]
    acts = {act["What"] for act in club.administer("GET", "/audit").json() if act["By"] == "bob"}
    assert acts == {"create invite", "set own emoji"}
    assert outcome(club.ask("PUT", "/team/member-rights", club.bob, ALL_ON)) == "admin_only"


@pytest.mark.slow
def test_guests_bots_external_people_and_limited_tokens_get_no_right(club):
    bot = club.administer("POST", "/team/bots", {"Name": "robot"}).json()["Token"]
    limited, whole = (
        club.ask("POST", "/me/tokens", club.bob, {"Label": "a", **more}).json()["Token"]
        for more in ({"Rooms": ["chess"]}, {})
    )
    assert club.attempts(whole) == ["api_token", OK]
    assert club.attempts(bot) == club.attempts(limited) == ["admin_only"] * 2
    assert club.attempts("") == ["login_required"] * 2
    club.administer("PUT", "/users/bob/role", {"Role": "external"})
    club.administer("PUT", "/rooms/chess/people/bob")
    assert OK not in club.attempts(club.bob)
    assert club.ask("GET", "/me/rights", club.bob).json() == ALL_OFF | {"OwnRooms": [], "OwnEmoji": []}


def test_members_invite_creates_only_new_members(club):
    code = club.code(club.bob)
    assert club.register("dan", Invite=code, Role="admin") == "admin_only"
    assert club.register("ADA", Invite=code) == "name_taken"
    assert club.register("dan", Invite=code) == "member"


def test_members_invites_are_bounded(club, monkeypatch):
    for wish in ({"Uses": 26}, {"ExpiresIn": "31d"}, {"Role": "external"}):
        assert "at most 25 people" in club.wish(club.bob, **wish).json()["detail"]
    bob = By(club.account("bob"), "")
    club.commit(commands.invite("a", 10**6, 0, [], bob), commands.invite("b", 10**12, 1, [], bob))
    assert club.ask("GET", "/invites", club.bob).json() == []
    assert {club.wish(club.bob).json()["Uses"] for _ in range(MEMBER_INVITES_MAX)} == {25}
    assert outcome(club.wish(club.bob)) == "too_many_own_invites"
    monkeypatch.setattr(team_part, "INVITES_MAX", 20)
    assert [outcome(club.wish(token)) for token in (club.cat, club.ada)] == ["too_many_invites", OK]


def test_members_invite_opens_a_private_room_only_while_they_own_it(club):
    missing = club.wish(club.bob, Rooms=["vault"]).json()
    club.put(club.cat)
    assert club.wish(club.bob, Rooms=["vault"]).json() == missing
    club.let_in("bob", token=club.cat)
    assert outcome(club.wish(club.bob, Rooms=["vault"])) == "room_not_found"
    club.let_in("bob", "owner", club.cat)
    code = club.code(club.bob, Rooms=["vault", "chess"], Uses=2)
    assert club.post(club.join("dan", code)).is_success
    club.let_in("bob", token=club.cat)
    assert club.ask("POST", "/team/check", body={"Invite": code}).json()["Rooms"] == ["chess"]
    assert outcome(club.post(club.join("eve", code))) == "room_private"


@pytest.mark.slow
def test_members_see_and_revoke_their_own_invites_and_administrators_all(club):
    first, second, third = (club.wish(club.bob).json()["ID"] for _ in range(3))
    assert club.ask("GET", "/invites", club.cat).json() == []
    assert outcome(club.ask("DELETE", f"/invites/{first}", club.cat)) == "invite_not_found"
    assert outcome(club.ask("DELETE", f"/team/grants/invite-{first}", club.cat)) == "admin_only"
    club.commit(commands.revoke(first, By(club.account("cat"), "")))
    assert [each["By"] for each in club.administer("GET", "/invites").json()].count("bob") == 3
    club.administer("DELETE", f"/invites/{first}")
    for path in (f"/invites/{second}", f"/team/grants/invite-{third}"):
        assert outcome(club.ask("DELETE", path, club.bob)) == OK
    assert club.ask("GET", "/invites", club.bob).json() == []


@pytest.mark.parametrize(
    "requests",
    [
        [("PUT", "/team/member-rights", {"Invites": is_on}) for is_on in (False, True)],
        [("POST", f"/users/bob/{act}") for act in ("disable", "enable")],
        [("PUT", "/users/bob/role", {"Role": role}) for role in ("external", "member")],
    ],
)
def test_members_invite_ends_with_their_right_and_does_not_return_with_it(club, requests):
    of_member, of_admin = club.code(club.bob), club.code()
    for request in requests:
        club.administer(*request)
        assert club.register("dan", Invite=of_member) == "invite_invalid"
    club.join("dan", of_admin)


def test_demotion_ends_an_administrators_invite_although_members_may_invite(club):
    club.administer("PUT", "/users/cat/role", {"Role": "admin"})
    of_member, of_admin = club.code(club.bob), club.code(club.cat, Uses=1)
    club.administer("PUT", "/users/cat/role", {"Role": "member"})
    assert [club.register("dan", Invite=code) for code in (of_admin, of_member)] == ["invite_invalid", "member"]


def test_members_invite_outlasts_their_promotion_and_demotion_but_not_a_restore(club):
    code = club.code(club.bob)
    for role, newcomer in ("admin", "dan"), ("member", "eve"):
        club.administer("PUT", "/users/bob/role", {"Role": role})
        assert club.register(newcomer, Invite=code) == "member"
    club.worker.call(lambda: club.state.tell(Restored(keeps_retention=True)))
    assert club.register("fay", Invite=code) == "invite_invalid"


@pytest.mark.parametrize(("is_closed", "second"), [(True, "member"), (False, "too_many_registrations")])
def test_members_invite_counts_against_the_registration_limit_of_an_open_team(tmp_path, is_closed, second):
    with running(tmp_path, config=replace(FAST, registrations_per_hour=1, trusted_proxies=["127.0.0.1"])) as worker:
        club = Club(worker)
        club.switch(Invites=True)
        club.administer("PUT", "/team/profile", {"Closed": is_closed})
        code = club.code(club.bob)
        assert [club.register(name, Invite=code) for name in ("dan", "eve")] == ["member", second]
        assert club.register("fay", Invite=club.code()) == "member"


def test_members_invite_spares_nobody_a_required_second_factor(club):
    code = club.code(club.bob)
    club.commit(RequireFactor(Required.EVERYBODY, LOCAL_ADMIN, "").command())
    assert outcome(club.wish(club.join("dan", code))) == "factor_required"


def test_administrator_sees_and_disables_the_accounts_that_a_leaver_invited(club):
    dan = club.join("dan", club.code(club.bob))
    club.administer("POST", "/users/bob/disable")
    (grant,) = club.administer("GET", "/users/bob/grants").json()
    assert grant["Description"] == "Account dan: invited"
    club.administer("DELETE", f"/team/grants/{grant['ID']}")
    assert outcome(club.post(dan, room="chess")) == "token_invalid"


def test_nodes_log_calls_the_maker_of_a_members_invite_no_administrator(club, caplog):
    with caplog.at_level(logging.INFO):
        club.join("dan", club.code(club.bob))
    lines = [record.message for record in caplog.records if getattr(record, "by", "") == "bob"]
    assert [line.partition(":")[0] for line in lines] == ["An owner acts"] * 2


def test_member_changes_only_their_own_emoji(club, monkeypatch):
    monkeypatch.setattr(member_rights, "OWN_EMOJI_MAX", 1)
    assert [club.add_emoji(club.bob, name) for name in ("pawn-up", "pawn-up", "queen")] == [
        OK,
        OK,
        "too_many_own_emoji",
    ]
    assert club.add_emoji(club.cat) == outcome(club.ask("DELETE", "/team/emoji/pawn-up", club.cat)) == "emoji_not_yours"
    assert outcome(club.ask("DELETE", "/team/emoji/pawn-up", club.bob)) == OK
    assert [club.add_emoji(token) for token in (club.cat, club.ada, club.cat)] == [OK, OK, "emoji_not_yours"]


def test_administrators_change_during_a_members_upload_wins(club):
    with during(club.worker, Wait.STORING, SetEmoji("pawn-up", ("a" * 64, 1)).command()):
        assert club.add_emoji(club.bob) == "emoji_not_yours"
    with during(club.worker, Wait.STORING, SetSwitches(LOCAL_ADMIN, emoji=False).command()):
        assert club.add_emoji(club.bob, "queen") == "admin_only"


def test_socket_follows_the_switches_and_the_accounts_role(club):
    with club.socket(club.bob, "?rights=true") as socket:
        assert next_frame(socket, "MemberRights") == ALL_ON
        club.administer("PUT", "/users/bob/role", {"Role": "external"})
        assert next_frame(socket, "MemberRights") == ALL_OFF
        club.switch(Emoji=False)
        club.administer("PUT", "/users/bob/role", {"Role": "member"})
        assert next_frame(socket, "MemberRights") == ALL_ON | {"Emoji": False}


@pytest.mark.slow
def test_python_client_and_command_set_and_read_the_switches(club):
    url = f"http://127.0.0.1:{club.worker.port}"
    club.add_emoji(club.bob)
    with SyncClient(url, token=club.ada) as ada, SyncClient(url, token=club.bob) as bob:
        ada.set_member_rights(invites=False)
        assert bob.my_rights() == OwnRights(False, True, ("chess",), ("pawn-up",))
        done = CliRunner().invoke(main, ["rights", "--no-emoji", "--url", url], env={"RAFTCHAT_TOKEN": club.ada})
        assert "Members may not add emoji." in done.output
        assert ada.member_rights() == MemberRights(invites=False, emoji=False)
        bob.set_writing_marks("slack")
        assert (bob.writing_marks(), ada.writing_marks()) == ("slack", "markdown")


def test_command_draws_a_qr_code_only_for_a_link_that_a_phone_can_open(club):
    create = ["invite", "create", "--qr", "--url", f"http://127.0.0.1:{club.worker.port}"]
    for more in ([], ["--address", "https://chat.example.org"]):
        printed = CliRunner().invoke(main, create + more, env={"RAFTCHAT_TOKEN": club.bob}).stderr
        assert ("█" in printed, "has no QR code" in printed) == (bool(more), not more)


def test_deleted_account_leaves_no_invite_ownership_or_marks(club):
    assert club.attempts(club.bob) == [OK] * 2
    assert club.ask("PUT", "/me/writing", club.bob, {"Marks": "slack"}).is_success
    club.administer("DELETE", "/users/bob")
    rights, invites = club.state.member_rights, club.state.team.invites.values()
    assert not any((club.state.owners, rights.emoji_owners, club.state.markup, *(each.by_member for each in invites)))
