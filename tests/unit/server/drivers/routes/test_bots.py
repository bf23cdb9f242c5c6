"""Bot accounts over REST, sockets and the command line, on one worker."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx2
import pytest
from click.testing import CliRunner
from websockets.exceptions import ConnectionClosed

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.apply import apply_command
from raftchat.chat.bots import bots
from raftchat.chat.bots.subscriptions import EVENT_NAMES
from raftchat.chat.events import Restored
from raftchat.chat.state import ChatState
from raftchat.cli import main
from raftchat.cli.api import with_remedy
from raftchat.client import SyncClient
from raftchat.server.core.access.identity import digest_of
from tests.support.bots import MadeBot, make_bot
from tests.support.reference_log.log import Entry
from tests.support.rest import problem
from tests.support.server.people import FAST, PASSWORD, login, register
from tests.support.server.team import NAME, Team
from tests.support.server.worker import running


class Workshop(Team):
    admin: str
    bot: MadeBot

    def manage(self, method: str, path: str = "/team/bots/robot", **body: Any) -> httpx2.Response:
        return self.ask(method, path, self.admin, body or None)

    def works(self, bot: MadeBot) -> bool:
        """Both tokens, or neither."""
        answer = self.ask("GET", "/me", bot.token)
        assert answer.is_success == (self.state.bots.by_app_token(digest_of(bot.app_token.encode())) is not None)
        return answer.is_success


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[Workshop]:
    with running(tmp_path, config=FAST) as worker:
        register(worker, "ada", Role="admin")
        admin = login(worker, "ada")
        shop = Workshop(worker)
        shop.admin = admin
        shop.bot = make_bot(worker.client, "robot", "/deploy", token=admin)
        yield shop
        assert ChatState.decode(encoded := shop.worker.call(shop.state.encode)).encode() == encoded


def test_a_bot_posts_with_its_token_and_enters_private_rooms_like_anybody(shop: Workshop) -> None:
    bot = shop.bot
    assert (bot.token[:5], bot.app_token[:5]) == ("xoxb-", "xapp-")
    assert shop.post(bot.token, "hello", "hall").status_code == 201
    problem(shop.post(bot.app_token, "hello", "hall"), 401, "token_invalid", retryable=False)
    problem(shop.post(bot.token), 403, "room_private", retryable=False)
    assert shop.let_in("robot").is_success
    assert shop.post(bot.token, "inside").is_success
    assert shop.texts(bot.token, NAME)[-1] == "inside"

    people = shop.ask("GET", "/team/people", shop.yan).json()["People"]
    assert [each["User"] for each in people if "Bot" in each] == ["robot"]
    assert [each["User"] for each in shop.manage("GET", "/users").json() if "Bot" in each] == ["robot"]
    stored = shop.state.encode() + shop.manage("GET", "/team/bots").content
    assert bot.token[5:].encode() not in stored
    assert bot.app_token[5:].encode() not in stored


def test_a_bot_has_no_password_role_further_token_invite_or_device(shop: Workshop) -> None:
    for method, path, body in (
        ("PUT", "password", {"Password": PASSWORD}),
        ("PUT", "role", {"Role": "admin"}),
        ("POST", "tokens", {"Label": "second"}),
        ("POST", "reset-link", {"ExpiresIn": "1d"}),
    ):
        problem(shop.manage(method, f"/users/robot/{path}", **body), 403, "not_for_bots", retryable=False)
    for path, code in (("/me/tokens", "api_token"), ("/invites", "admin_only"), ("/me/devices", "not_for_bots")):
        problem(shop.ask("POST", path, shop.bot.token, {}), 403, code, retryable=False)
    assert shop.ask("POST", "/login", "", {"User": "robot", "Password": PASSWORD}).json()["code"] == "login_failed"


def test_only_administrators_manage_bots_and_only_a_login_gets_tokens(shop: Workshop) -> None:
    routes = [("POST", ""), ("POST", "/robot/tokens"), ("GET", ""), ("PATCH", "/robot"), ("DELETE", "/robot")]
    for method, path in routes:
        for token in (shop.zoe, shop.bot.token):
            problem(shop.ask(method, f"/team/bots{path}", token), 403, "admin_only", retryable=False)
    token = shop.manage("POST", "/me/tokens", Label="script").json()["Token"]
    for method, path in routes[:2]:
        problem(
            shop.ask(method, f"/team/bots{path}", token, {} if path else {"Name": "new"}),
            403,
            "api_token",
            retryable=False,
        )
    problem(shop.manage("DELETE", "/team/bots/zoe"), 404, "bot_not_found", retryable=False)


def test_a_disabled_bot_is_cut_off_until_it_is_enabled(shop: Workshop) -> None:
    for disable, enable in (
        (lambda: shop.manage("PATCH", Disabled=True), lambda: shop.manage("POST", "/users/robot/enable")),
        (lambda: shop.manage("POST", "/users/robot/disable"), lambda: shop.manage("PATCH", Disabled=False)),
    ):
        with shop.socket(shop.bot.token) as socket:
            shop.wait_subscribed(1)
            assert disable().is_success
            with pytest.raises(ConnectionClosed, match="token_invalid"):
                list(iter(lambda: socket.recv(10), None))
        assert (shop.works(shop.bot), shop.state.bots.by_command("/deploy")) == (False, None)
        assert enable().is_success
        assert shop.works(shop.bot)
    acts = [each["What"] for each in shop.manage("GET", "/audit").json() if each["Of"] == "robot"]
    assert acts == ["create bot", "disable", "enable", "disable", "enable"]


@pytest.mark.parametrize("is_disabled", [False, True])
@pytest.mark.parametrize("how", ["new tokens", "revoked", "restored"])
def test_ended_tokens_do_not_return_when_the_bot_is_enabled(shop: Workshop, how: str, is_disabled: bool) -> None:
    shop.manage("PATCH", Disabled=is_disabled)
    if how == "restored":
        state = ChatState.decode(shop.state.encode())
        state.tell(Restored(keeps_retention=True))
        bot = state.bots.by_id[shop.bot.id]
        assert (bot.tokens, bot.session, bot.commands, bot.account.is_bot) == (None, None, ("/deploy",), True)
        return
    ending = ("POST", "/team/bots/robot/tokens") if how == "new tokens" else ("DELETE", "/users/robot/sessions")
    ended = shop.manage(*ending)
    assert shop.manage("PATCH", Disabled=False).json()["HasTokens"] == (how == "new tokens")
    assert not shop.works(shop.bot)
    if how == "new tokens":
        assert shop.works(shop.bot._replace(token=ended.json()["Token"], app_token=ended.json()["AppToken"]))


def test_the_token_of_a_bot_outlasts_a_century(shop: Workshop) -> None:
    state = ChatState.decode(shop.state.encode())
    entry = Entry(state.applied_index + 1, 1, state.applied_time_ms + 100 * 366 * 86_400_000, 0, b"", b"", b"")
    command = account_commands.begin_session(shop.account("zoe"), b"d" * 32, SessionKind.API, lifetime_ms=1)
    apply_command(state, entry._replace(kind=command.kind, value=command.value))
    assert sorted(each.account.name for each in state.accounts.sessions.values()) == ["robot", "zoe"]


def test_a_command_belongs_to_one_bot_and_is_free_when_that_is_deleted(
    shop: Workshop, monkeypatch: pytest.MonkeyPatch
) -> None:
    def create(name: str, *commands: str) -> str:
        return str(shop.manage("POST", "/team/bots", Name=name, Commands=commands).json().get("code"))

    for wrong in ("deploy", "/", "/Deploy", "/a b", "/a/b", "/a\n", "/" + "a" * 33):
        assert create("other", wrong) == "commands_invalid"
    assert create("other", *(f"/c{n}" for n in range(bots.COMMANDS_MAX + 1))) == "commands_invalid"
    assert (create("other", "/deploy"), create("ZOE")) == ("command_taken", "name_taken")
    other = make_bot(shop.worker.client, "other", "/grüßen", token=shop.admin)
    assert shop.manage("PATCH", Commands=["/grüßen"], Disabled=True).json()["code"] == "command_taken"
    assert shop.works(shop.bot), "a refused change is not carried out in part"
    monkeypatch.setattr(bots, "BOTS_MAX", 2)
    assert create("third") == "too_many_bots"
    assert shop.manage("DELETE", "/team/bots/other").status_code == 204
    assert not shop.works(other)
    assert shop.manage("PATCH", Commands=["/grüßen", "/b", "/b"]).json()["Commands"] == ["/b", "/grüßen"]
    assert create("other", "/deploy") == "None"


def test_a_bot_alone_does_not_set_up_a_team(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        make_bot(worker.client)
        assert register(worker, "ada", Role="admin").status_code == 201


@pytest.mark.slow
def test_the_command_line_prints_the_variables_of_a_bolt_program(shop: Workshop, tmp_path: Path) -> None:
    url = f"http://127.0.0.1:{shop.worker.port}"

    def run(*arguments: str, code: int = 0) -> str:
        result = CliRunner().invoke(main, ["bot", *arguments, "--url", url], env={"RAFTCHAT_TOKEN": shop.admin})
        assert result.exit_code == code, result.output
        return result.stdout

    def made(text: str) -> MadeBot:
        variables = dict(line.split("=") for line in text.splitlines())
        assert variables.pop("SLACK_API_URL") == f"{url}/slack/api/"
        return MadeBot(0, "dice", variables["SLACK_BOT_TOKEN"], variables["SLACK_APP_TOKEN"])

    first = made(run("create", "dice", "--command", "roll"))
    assert shop.works(first)
    file = tmp_path / "dice.env"
    assert run("new-tokens", "dice", "--out", str(file)) == ""
    second = made(file.read_text())
    assert (shop.works(first), shop.works(second), file.stat().st_mode & 0o777) == (False, True, 0o600)
    run("commands", "dice", code=2)
    run("commands", "robot", "--none")
    run("disable", "dice")
    assert [line.split() for line in run("list").splitlines()[1:]] == [
        ["dice", "disabled", "/roll"],
        ["robot", "active"],
    ]
    run("enable", "dice")
    run("delete", "robot")
    assert [(each["Name"], each["Disabled"]) for each in json.loads(run("list", "--json"))] == [("dice", False)]

    features = {"shortcuts": [{"name": "Roll again", "callback_id": "again"}]}
    (manifest := tmp_path / "manifest.json").write_text(json.dumps({"display_information": {}, "features": features}))
    changed = run("options", "dice", "--invited-only", "--manifest", str(manifest))
    assert {"must be invited yes", "shortcuts Roll again"} <= {" ".join(line.split()) for line in changed.splitlines()}
    assert run("options", "dice") == changed
    shop.ask("POST", "/slack/api/stars.add", second.token, {})
    assert re.match(r"dice is not connected. .*\n.* stars.add: unknown_method\n", run("status", "dice"))


def test_the_python_client_manages_bots(shop: Workshop) -> None:
    with SyncClient(f"http://127.0.0.1:{shop.worker.port}", token=shop.admin) as chat:
        made = chat.create_bot("dice", commands=["/roll"])
        renewed = chat.renew_bot_tokens("dice")
        assert [shop.ask("GET", "/me", str(bot.token)).status_code for bot in (made, renewed)] == [401, 200]
        assert str(made.token) not in repr(made)
        assert [each.bot for each in chat.find_people("dice")] == [True]
        assert chat.set_bot("dice", disabled=True).commands == ("/roll",)
        chat.delete_bot("robot")
        assert [(bot.name, bot.disabled, bot.token) for bot in chat.bots()] == [("dice", True, None)]


def bot_command(shop: Workshop, *arguments: str, code: int = 0) -> str:
    words = ["bot", *arguments, "--url", f"http://127.0.0.1:{shop.worker.port}"]
    result = CliRunner().invoke(main, words, env={"RAFTCHAT_TOKEN": shop.admin})
    assert result.exit_code == code, result.output
    return result.output


@pytest.mark.slow
def test_new_tokens_keep_the_address_of_a_bot_without_request_urls(shop: Workshop) -> None:
    bot_command(shop, "create", "dice", "--address", "https://chat.example")
    assert "SLACK_API_URL=https://chat.example/slack/api/" in bot_command(shop, "new-tokens", "dice")
    bot_command(shop, "new-tokens", "dice", "--address", "https://new.example")
    token = shop.manage("POST", "/me/tokens", Label="script").json()["Token"]
    assert shop.ask("PATCH", "/team/bots/dice", token, {"Address": "https://other.example"}).is_success
    for urls in ({"Events": "https://bot.example"}, {}):
        assert shop.manage("PATCH", "/team/bots/dice", RequestURLs=urls).json()["Address"] == "https://new.example"
    assert "SLACK_API_URL=https://new.example/slack/api/" in bot_command(shop, "new-tokens", "dice")
    assert "SLACK_API_URL=http://127.0.0.1:" in bot_command(shop, "new-tokens", "robot")
    copy = ChatState.decode(shop.worker.call(shop.state.encode))
    assert copy.bot_endpoints.address_of(shop.account("dice")) == "https://new.example"


@pytest.mark.slow
def test_the_command_and_the_python_client_show_and_change_subscriptions(shop: Workshop) -> None:
    def gets(*arguments: str) -> list[str]:
        lines = bot_command(shop, "events", "robot", *arguments).splitlines()
        return [line.split()[0] for line in lines if line.endswith(" yes")]

    assert gets() == list(EVENT_NAMES)
    assert gets("message.im", "app_mention") == gets() == ["app_mention", "message.im"]
    assert "'app_mention'" in bot_command(shop, "events", "robot", "mention", code=2)
    assert (gets("--none"), gets("--all")) == ([], list(EVENT_NAMES))
    with SyncClient(f"http://127.0.0.1:{shop.worker.port}", token=shop.admin) as chat:
        assert chat.create_bot("dice", subscriptions=["team_join"]).subscriptions == ("team_join",)
        assert chat.set_bot("dice", invited_only=True).subscriptions == ("team_join",)
        assert chat.set_bot("dice", subscriptions="all").subscriptions is None


def test_a_dead_token_of_a_bot_is_told_to_get_new_tokens_and_not_to_log_in(shop: Workshop) -> None:
    said = {prefix: shop.ask("GET", "/me", prefix + "0" * 64).json() for prefix in ("xoxb-", "rct_")}
    assert said["rct_"]["detail"].endswith("Log in.")
    advice = with_remedy(said["xoxb-"]["detail"], said["xoxb-"]["code"], said["xoxb-"]["values"])
    assert (said["xoxb-"]["code"], "bot new-tokens" in advice, "login" in advice) == ("token_invalid", True, False)
