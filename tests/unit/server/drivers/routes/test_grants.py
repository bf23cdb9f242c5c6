"""What an account made that gives access either ends with a change of the account, or is listed and can be revoked."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from click.testing import CliRunner, Result

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, record
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.audit.audit import LISTED_MAX
from raftchat.chat.events import Restored
from raftchat.chat.hooks.commands import AllowTargets
from raftchat.chat.state import ChatState
from raftchat.cli import main
from raftchat.config import FEATURE_LEVEL
from tests.support.server.sign_on import Office, code_of, opened
from tests.support.server.upgrades import before_upgrade

PASSWORD = "correct horse"
RECEIVER = "http://127.0.0.1:9"


def ok(answer: httpx2.Response) -> Any:
    assert answer.is_success, answer.text
    return answer.json() if answer.content else None


class Team:
    """The administrators root and ann, and the member bob."""

    def __init__(self, office: Office) -> None:
        self.office, self.guest = office, office.browser()
        self.root = self.add(self.guest, "root", Role="admin")
        self.ann, self.bob = self.add(self.root, "ann", Role="admin"), self.add(self.root, "bob")

    def add(self, by: httpx2.Client, name: str, **more: str) -> httpx2.Client:
        ok(by.post("/users", json={"User": name, "Password": PASSWORD, **more}))
        browser = self.office.browser()
        ok(browser.post("/login", json={"User": name, "Password": PASSWORD}))
        return browser

    def program(self, path: str, **body: Any) -> httpx2.Client:
        """With a token that ann creates."""
        client = self.office.browser()
        client.headers["Authorization"] = f"Bearer {ok(self.ann.post(path, json=body))['Token']}"
        return client

    def code(self, by: httpx2.Client, path: str) -> str:
        return str(ok(by.post(path, json={}))["URL"]).rpartition("/")[2]

    def grants(self, user: str = "ann") -> list[dict[str, Any]]:
        return list(ok(self.root.get(f"/users/{user}/grants")))

    def cli(self, *arguments: str, stdin: str = "", exit_code: int = 0) -> Result:
        token = ok(self.office.browser().post("/login", json={"User": "root", "Password": PASSWORD}))["Token"]
        runner = CliRunner(env={"RAFTCHAT_URL": self.office.url, "RAFTCHAT_TOKEN": token})
        result = runner.invoke(main, arguments, input=stdin)
        assert result.exit_code == exit_code, result.output
        return result

    def make_everything(self) -> Callable[[], set[str]]:
        """Ann makes one of each. Returns a function that tries which of them work."""
        office, ann, guest = self.office, self.ann, self.guest
        clients = {
            "own": self.program("/me/tokens"),
            "root's": self.program("/users/root/tokens"),
            "limited": self.program("/users/bob/tokens", Rooms=["ops"]),
            "bot": self.program("/team/bots", Name="deploy"),
        }
        clients["account"] = self.add(clients["root's"], "eve")
        invite, link = self.code(ann, "/invites"), self.code(ann, "/users/bob/reset-link")
        office.commit(AllowTargets(LOCAL_ADMIN, [RECEIVER]).command())
        incoming = ok(ann.post("/rooms/ops/hooks", json={}))["URL"]
        ok(ann.post("/rooms/quiet/hooks", json={"Target": RECEIVER}))
        assert office.sign_on(ann, "thief", {"Purpose": "link"}).status_code == 303

        def working() -> set[str]:
            state = office.state
            works = {name: client.get("/me").is_success for name, client in clients.items()} | {
                "invite": guest.post("/team/check", json={"Invite": invite}).is_success,
                "link": guest.post("/login/reset/check", json={"Code": link}).is_success,
                "incoming": guest.post(incoming, json={"text": "alert"}).is_success,
                "outgoing": any(hook["Status"] != "suspended" for hook in ok(self.root.get("/rooms/quiet/hooks"))),
                "sign-on": any(
                    not (state.accounts.by_id[id].disabled or state.suspensions.has(GrantKind.SIGN_ON, id))
                    for id in state.sign_on.identities
                ),
            }
            return {name for name in works if works[name]}

        return working


BEFORE_RESETS_SUSPEND = pytest.mark.parametrize("team", [6], indirect=True)


@pytest.fixture
def team(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Team]:
    with opened(tmp_path, level=getattr(request, "param", FEATURE_LEVEL), leader_wait_max_ms=500) as office:
        yield Team(office)


def reset_by_link(team: Team) -> httpx2.Response:
    body = {"Code": team.code(team.root, "/users/ann/reset-link"), "Password": PASSWORD}
    return team.office.browser().post("/login/reset", json=body)


OF_TEAM = {"limited", "bot", "account"}
OF_PERSON = OF_TEAM | {"incoming", "outgoing", "sign-on"}
ALL = OF_PERSON | {"own", "root's", "invite", "link"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("team", "change", "act", "left"),
    [
        (7, "password", lambda t: t.ann.put("/me/password", json={"Password": PASSWORD, "NewPassword": PASSWORD}), ALL),
        (6, "reset", lambda t: t.root.put("/users/ann/password", json={"Password": PASSWORD}), OF_PERSON),
        (6, "reset", reset_by_link, OF_PERSON),
        (7, "demote", lambda t: t.root.put("/users/ann/role", json={"Role": "member"}), OF_PERSON | {"own"}),
        (6, "disable", lambda t: t.root.post("/users/ann/disable"), OF_TEAM),
        (7, "disable", lambda t: t.root.post("/users/ann/disable"), {"account"}),
        (7, "disable", lambda t: t.root.delete("/users/ann/messages"), {"account"}),
        (7, "delete", lambda t: t.root.delete("/users/ann"), {"account"}),
    ],
    indirect=["team"],
)
def test_each_grant_ends_or_is_listed(team: Team, change: str, act: Any, left: set[str]) -> None:
    working = team.make_everything()
    assert working() == ALL
    before = team.root.get("/users/ann/grants")
    ok(act(team))
    assert working() == left
    listed = [grant["ID"] for grant in ok(before) if change not in grant["StoppedBy"]]
    assert len(listed) == len(left)
    for id in listed:
        ok(team.root.delete(f"/team/grants/{id}"))
    assert working() == set()


@pytest.mark.slow
@pytest.mark.parametrize(
    "act", [lambda t: t.root.put("/users/ann/password", json={"Password": PASSWORD}), reset_by_link]
)
def test_reset_suspends_all_but_accounts_until_the_owner_confirms(team: Team, act: Any) -> None:
    working = team.make_everything()
    foreseen = {grant["ID"] for grant in team.grants() if grant["SuspendedByReset"]}
    ok(act(team))
    assert working() == {"account"}
    assert ok(team.ann.post("/login", json={"User": "ann", "Password": PASSWORD}))["SuspendedGrants"] == 5
    assert {grant["ID"] for grant in ok(team.ann.get("/me/grants")) if grant["Suspended"]} == foreseen
    for id in foreseen:
        assert code_of(team.bob.post(f"/team/grants/{id}/confirm")) == "admin_only"
        ok(team.ann.post(f"/team/grants/{id}/confirm"))
    assert working() == OF_PERSON
    assert "SuspendedGrants" not in ok(team.ann.get("/me"))


@pytest.mark.slow
def test_reset_command_lists_what_it_suspends_and_confirm_resumes_it(team: Team, tmp_path: Path) -> None:
    working = team.make_everything()
    (tmp_path / "new").write_text(PASSWORD)
    told = team.cli("user", "reset", "ann", "--password-file", str(tmp_path / "new")).stderr
    assert "Outgoing hook in quiet" in told.partition("The reset suspends")[2]
    assert "Still working" not in told
    assert "A thief may" not in told
    lines = team.cli("user", "grants", "ann").stdout.splitlines()
    team.cli("user", "confirm", *(line.split()[0] for line in lines if line.endswith("(to be confirmed)")))
    assert working() == OF_PERSON


@pytest.mark.slow
def test_deleting_a_reset_account_leaves_its_bot_suspended_until_new_tokens(team: Team) -> None:
    working = team.make_everything()
    ok(team.root.put("/users/ann/password", json={"Password": PASSWORD}))
    ok(team.root.delete("/users/ann"))
    ok(team.root.post("/users/deploy/enable"))
    assert working() == {"account"}
    token = ok(team.root.post("/team/bots/deploy/tokens"))["Token"]
    ok(team.guest.get("/me", headers={"Authorization": f"Bearer {token}"}))


def test_token_for_another_shows_to_them_and_in_the_audit_log(team: Team) -> None:
    team.program("/users/bob/tokens")
    login, token = ok(team.bob.get("/me/sessions"))
    assert (login.get("CreatedBy"), token.get("CreatedBy")) == (None, "ann")
    assert "(created by ann)" in team.cli("token", "list", "--user", "bob").stdout
    ok(team.root.post("/users/ann/disable"))
    made, ended = ok(team.root.get("/audit"))[-2:]
    assert (made["By"], made["Detail"]) == ("ann", f"Created the API token {token['ID']}, which acts as bob.")
    assert (ended["What"], ended["Detail"]) == ("disable", f"Also ended the API token {token['ID']} of bob.")


def test_every_way_into_another_account_is_listed(team: Team) -> None:
    eve = team.add(team.guest, "eve", Invite=team.code(team.ann, "/invites"))
    ok(eve.put("/me/password", json={"Password": PASSWORD, "NewPassword": "covers no tracks"}))
    ok(team.ann.put("/users/eve/role", json={"Role": "admin"}))
    ok(team.ann.put("/users/bob/password", json={"Password": PASSWORD}))
    link = team.code(team.ann, "/users/bob/reset-link")
    ok(team.guest.post("/login/reset", json={"Code": link, "Password": PASSWORD}))
    team.program("/team/bots", Name="renewed")
    ok(team.root.post("/team/bots/renewed/tokens"))
    assert [grant["Description"] for grant in team.grants() if grant["Kind"] != "invite"] == [
        "Account bob: password set, reset link used",
        "Administrator eve: invited, made administrator",
    ]


def test_demotion_by_the_provider_ends_tokens_and_says_so(tmp_path: Path) -> None:
    with opened(tmp_path, oidc_admin_group="admins") as office:
        team = Team(office)
        program = team.program("/users/root/tokens")
        id = ok(program.get("/me"))["Session"]["ID"]
        office.sign_on(team.ann, "ann", {"Purpose": "link"}, groups=["staff"])
        assert code_of(program.get("/me")) == "token_invalid"
        act = ok(team.root.get("/audit"))[-1]
        assert (act["What"], act["Of"]) == ("link sign-on and role member by sign-on", "ann")
        assert f"token {id} of root" in act["Detail"]


@pytest.mark.slow
def test_descriptions_are_translated_only_for_a_request_that_names_a_language(team: Team) -> None:
    team.make_everything()
    for client, path in ((team.root, "/users/ann/grants"), (team.ann, "/me/grants")):
        assert {grant["Description"][0] for grant in ok(client.get(f"{path}?language=en-XA"))} == {"⟦"}
        assert "⟦" not in client.get(path, headers={"Accept-Language": "en-XA"}).text


@pytest.mark.slow
def test_members_revoke_only_their_own(team: Team) -> None:
    working = team.make_everything()
    ok(team.root.put("/users/ann/role", json={"Role": "member"}))
    assert code_of(team.bob.get("/users/ann/grants")) == "admin_only"
    zoe = team.add(team.root, "zoe")
    program, own = team.program("/me/tokens"), ok(team.ann.get("/me/grants"))
    for grant in team.grants():
        path = f"/team/grants/{grant['ID']}"
        assert [client.delete(path).status_code for client in (team.guest, zoe, program)] == [401, 403, 403]
        assert grant in own or code_of(team.ann.delete(path)) == "admin_only"
    for grant in own:
        ok(team.ann.delete(f"/team/grants/{grant['ID']}"))
    assert working() == OF_TEAM
    for id in ("x", "token-", "bot-2", "hook-" + "9" * 30, own[0]["ID"]):
        assert code_of(team.root.delete(f"/team/grants/{id}")) == "grant_not_found"


def test_upgrade_ends_only_the_tokens_with_which_a_leaver_administers(team: Team) -> None:
    with before_upgrade(team.office.worker, 3):
        admin, alerts = team.program("/users/root/tokens"), team.program("/users/bob/tokens")
        ok(team.root.delete("/users/ann"))
        team.add(team.root, "ann", Role="admin")
    assert code_of(admin.get("/me")) == "token_invalid"
    ok(team.root.post("/users/ann/disable"))
    assert alerts.get("/me").is_success
    assert team.grants("root")[0]["Description"] == "API token of bob (maker deleted)"


@pytest.mark.slow
def test_what_is_older_than_the_audit_log_is_listed_without_a_maker(team: Team) -> None:
    with before_upgrade(team.office.worker, 3):
        team.program("/users/root/tokens")
        team.program("/team/bots", Name="deploy")
        worker = team.office.worker
        records = worker.server._services.pack(*record("remove room", "a", By(LOCAL_ADMIN, ""))) * LISTED_MAX
        worker.call(lambda: worker.raft.append(records))
        known = team.program("/users/bob/tokens")
    ok(team.root.post("/users/ann/disable"))
    assert code_of(known.get("/me")) == "token_invalid"
    assert {grant["Description"] for grant in team.grants()} == {
        "API token of root (maker unknown)",
        "Tokens of the bot deploy (maker unknown)",
    }


@pytest.mark.slow
@BEFORE_RESETS_SUSPEND
def test_reset_command_prints_the_line_that_ends_the_rest(team: Team, tmp_path: Path) -> None:
    working = team.make_everything()
    (tmp_path / "new").write_text(PASSWORD)
    result = team.cli("user", "reset", "ann", "--password-file", str(tmp_path / "new"))
    assert result.stdout == "ann has another password.\n"
    assert "API token of root" in result.stderr.partition("Still working")[0]
    assert "A thief may still get in" in result.stderr
    team.cli(*result.stderr.splitlines()[-1].split()[1:])
    assert working() == {"account"}
    assert "Account eve: created" in team.cli("user", "grants", "ann").stdout


@pytest.mark.slow
@BEFORE_RESETS_SUSPEND
def test_one_step_spares_what_a_deleted_administrator_made(team: Team) -> None:
    bot = team.program("/team/bots", Name="deploy")
    ok(team.root.delete("/users/ann"))
    ok(team.add(team.root, "zoe", Role="admin").post("/team/bots", json={"Name": "hers"}))
    advice = team.cli("user", "disable", "zoe").stderr
    team.cli(*advice.splitlines()[-1].split()[1:])
    assert bot.get("/me").is_success
    assert "deploy (maker deleted)" in advice


@pytest.mark.slow
@BEFORE_RESETS_SUSPEND
def test_enable_command_lists_the_sign_on_that_comes_back(team: Team) -> None:
    """A stolen account is disabled first, and a reset does not list the sign-on of a disabled one."""
    working = team.make_everything()
    ok(team.root.post("/users/ann/disable"))
    ok(team.root.put("/users/ann/password", json={"Password": PASSWORD}))
    advice = team.cli("user", "enable", "ann").stderr
    assert working() == OF_PERSON
    assert "Sign-on as thief" in advice
    assert "(suspended)" not in advice
    team.cli(*advice.splitlines()[-1].split()[1:])
    assert working() == {"account"}


@pytest.mark.slow
def test_deleting_an_account_erases_its_rooms_only_with_consent(team: Team, monkeypatch: pytest.MonkeyPatch) -> None:
    for room in ("plans", "shared"):
        ok(team.bob.put(f"/rooms/{room}", json={"Private": True}))
        ok(team.bob.post(f"/rooms/{room}", json={"Message": "hello"}))
    ok(team.bob.put("/rooms/shared/members/ann", json={}))
    hook = ok(team.bob.post("/rooms/ops/hooks", json={"Label": "CI"}))["URL"]
    assert "(CI) in ops" in team.cli("user", "delete", "bob", "--dry-run").stderr
    with monkeypatch.context() as patch:
        patch.setattr("raftchat.cli.consent.is_interactive", lambda: True)
        team.cli("user", "delete", "bob", stdin="\n", exit_code=1)
    assert "add --yes" in team.cli("user", "delete", "bob", "--take-hooks", exit_code=1).stderr
    assert code_of(team.root.delete("/users/bob")) == "has_sole_rooms"
    result = team.cli("user", "delete", "bob", "--take-hooks", "--yes")
    assert "plans (1 message)" in result.stderr
    assert "shared" not in result.stderr
    assert team.guest.post(hook, json={"text": "alert"}).is_success


@pytest.mark.slow
@pytest.mark.parametrize("order", [("eve", "mal"), ("mal", "eve")])
def test_deleting_a_go_between_does_not_hide_whom_it_let_in(team: Team, order: tuple[str, str]) -> None:
    mal = team.add(team.add(team.ann, "eve", Role="admin"), "mal", Role="admin")
    team.add(mal, "zoe", Role="admin")
    for name in order:
        ok(team.ann.delete(f"/users/{name}"))
    assert [grant["Description"] for grant in team.grants()] == ["Administrator zoe: created by a deleted account"]
    state = ChatState.decode(team.office.worker.call(team.office.state.encode))
    state.tell(Restored(keeps_retention=True))
    rows = list(state.grantors.rows())
    assert rows == list(team.office.state.grantors.rows())
    assert all(made.by in state.accounts.by_id for made in rows), "the deleted makers' rows are gone"


@pytest.mark.slow
@BEFORE_RESETS_SUSPEND
def test_reset_link_lists_the_sign_on_of_an_account_without_a_password(team: Team) -> None:
    stolen = team.office.person("zoe", preferred_username="zoe")
    assert team.office.sign_on(stolen, "thief", {"Purpose": "link"}).status_code == 303
    assert team.grants("zoe") == []
    advice = team.cli("user", "reset-link", "zoe").stderr
    assert "Sign-on as thief" in advice
    assert ok(stolen.get("/me/grants")) == []
    team.cli(*advice.splitlines()[-1].split()[1:])
    assert not team.office.state.sign_on.identities


@pytest.mark.parametrize("by_provider", [False, True])
@pytest.mark.parametrize("has_left", [False, True])
def test_promotion_does_not_let_a_leaver_administer(tmp_path: Path, by_provider: bool, has_left: bool) -> None:
    """The upgrade spares a former administrator's token for a member."""
    with opened(tmp_path, oidc_admin_group="admins") as office:
        team = Team(office)
        with before_upgrade(office.worker, 3):
            program = team.program("/users/bob/tokens")
            ok(team.root.post("/users/ann/disable"))
        if not has_left:
            ok(team.root.post("/users/ann/enable"))
        if by_provider:
            office.sign_on(team.bob, "bob", {"Purpose": "link"}, groups=["admins"])
        else:
            ok(team.root.put("/users/bob/role", json={"Role": "admin"}))
        if not has_left:
            assert program.get("/users").is_success
            ok(team.root.post("/users/ann/disable"))
        assert code_of(program.get("/users")) == "token_invalid"
        assert "of bob" in ok(team.root.get("/audit"))[-1]["Detail"]


@pytest.mark.slow
def test_disable_command_lists_what_it_suspends_and_a_confirmed_bot_outlasts_the_deletion(team: Team) -> None:
    bot = team.program("/team/bots", Name="deploy")
    heading, listed, _ = team.cli("user", "disable", "ann").stderr.splitlines()
    assert (heading.split(",")[0], bot.get("/me").is_success) == ("Suspended", False)
    team.cli("user", "confirm", listed.split()[0])
    assert "Still working:" in team.cli("user", "delete", "ann").stderr
    assert bot.get("/me").is_success
