"""Root runs every administrative command without a token, in a closed team that has an administrator."""

from __future__ import annotations

import json
import shlex
from typing import Any

import click
import pytest

from raftchat.cli import main
from tests.support.command_line import every_command, invoke
from tests.support.nodes.cluster import Cluster, Node, free_port, raft_chat
from tests.support.nodes.files import PNG
from tests.support.nodes.own_machine import (
    PASSWORD,
    add_administrator,
    add_app,
    ask,
    fails,
    log_in,
    own_cluster,
    password_file,
    succeeds,
)
from tests.support.stand_ins import mail_server
from tests.support.waiting import wait_for


def commands_that_ask_a_node() -> set[str]:
    found = set()
    for words in every_command():
        command: Any = main
        for word in words.split():
            command = command.get_command(click.Context(command), word)
        if any("--url" in parameter.opts for parameter in command.params):
            found.add(words)
    return found


class Root:
    """Types commands without a token, and notes which ones are still untried. `PASSWORD` stands for its file."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.untried = commands_that_ask_a_node()
        add_administrator(node)
        self._token = log_in(node)

    def __call__(self, line: str) -> str:
        return succeeds(*self._words(line))

    def fails(self, line: str) -> str:
        return fails(*self._words(line))

    def first_id(self, line: str) -> Any:
        return json.loads(self(f"{line} --json"))[0]["ID"]

    def as_alice(self, method: str, path: str, body: object = None) -> Any:
        answer = ask(self.node, method, path, body, self._token)
        assert answer.is_success, answer.text
        return answer.content and answer.json()

    def status_of_post(self, token: str) -> int:
        return ask(self.node, "POST", "/rooms/ops", {"Message": "hello"}, token).status_code

    def _words(self, line: str) -> list[str]:
        words = shlex.split(line.replace("PASSWORD", str(password_file(self.node))))
        self.untried -= {words[0], " ".join(words[:2])}
        return words


def test_every_command_works_for_root_or_says_that_it_needs_a_person() -> None:
    with own_cluster(1) as cluster:
        root = Root(cluster.start()[1])
        root("user add bob --password-file PASSWORD")  # While the team is open, this could pass as a guest's act.
        root("room create ops")
        root.as_alice("POST", "/rooms/ops", {"Message": "hello"})
        for action, said in (("open", "is open"), ("status", "not closed"), ("close", "is closed")):
            assert said in root(f"team {action}")
        root.as_alice("PUT", "/rooms/board", {"Private": True})
        for step in (tokens, invites, rooms, hooks, bots, settings, mail, personal_commands, accounts):
            step(root)
        members(root, cluster)
        assert not root.untried, "add these commands to this test"
        acts = [act for act in root.as_alice("GET", "/audit?limit=1000") if not act["By"]]
        by_others = {act["What"].split()[0] for act in acts if act["From"] != "root on server 1"}
        assert by_others == {"register", "log", "admit"}, "only those who used root's invite, reset link and join token"
        assert (acts[1]["Of"], acts[1]["From"]) == ("bob", "root on server 1")


def tokens(root: Root) -> None:
    for revoke in ("token revoke --user bob {}", "user revoke token-{}"):
        token = root("token create --user bob")
        assert root.status_of_post(token) == 201
        assert "token-" in (listed := root("user grants bob"))
        assert "is confirmed" in root(f"user confirm {next(word for word in listed.split() if 'token-' in word)}")
        root(revoke.format(root.first_id("token list --user bob")))
        assert root.status_of_post(token) == 401
    assert root.status_of_post(root("token login bob --password-file PASSWORD")) == 201


def invites(root: Root) -> None:
    address, _, code = root("invite create --external --room board").partition("/#//invite/")
    assert address == root.node.url
    body = {"User": "eve", "Password": PASSWORD, "Invite": code}
    assert ask(root.node, "POST", "/users", body).status_code == 201
    root(f"invite revoke {root.first_id('invite list')}")
    assert ask(root.node, "POST", "/users", body | {"User": "zoe"}).status_code == 403


def rooms(root: Root) -> None:
    assert "ops" in root("room list")
    assert "Operations" in root("room set ops --title Operations")
    root("room add-member board bob")
    root("room remove-member board eve")
    assert [member["User"] for member in json.loads(root("room members board --json"))] == ["alice", "bob"]
    eve = root("token create --user eve")
    root("room add-person ops eve")
    assert root.status_of_post(eve) == 201
    root("room remove-person ops eve")
    assert root.status_of_post(eve) == 403
    root.as_alice("POST", "/rooms/ops/trash")
    assert "ops" in root("room deleted")
    root("room restore ops")
    root.as_alice("PUT", "/rooms/empty", {"Private": True})
    root("room public empty")
    root("room public empty")
    root("room defaults ops")
    assert "ops" in root("room defaults")
    root("room defaults --all")
    root("room set ops --title Running")
    root("room free-title ops Operations")
    root("room create annex")
    root("room merge annex ops")


def hooks(root: Root) -> None:
    path = root("hook create ops --label alerts").removeprefix(root.node.url)
    assert ask(root.node, "POST", path, {"text": "disk full"}).text == "ok"
    root(f"hook urgent ops {root.first_id('hook list ops')} --off")
    root(f"hook remove ops {root.first_id('hook list ops')}")
    assert ask(root.node, "POST", path, {"text": "disk full"}).status_code == 404
    root(f"hook outgoing --on --allow {root.node.url}")
    # The node is its own receiver, through an incoming hook of another room.
    assert "room create copies" in root.fails("hook create copies")
    root("room create copies")
    root(f"hook create ops --to {root('hook create copies')}")
    hook = root.first_id("hook list ops")
    root.as_alice("POST", "/rooms/ops", {"Message": "to be sent"})
    wait_for("the hook has sent", lambda: root.as_alice("GET", "/rooms/ops/hooks")[0]["Deliveries"], 30)
    for action in ("log", "retry", "remove"):
        root(f"hook {action} ops {hook}")


def bots(root: Root) -> None:
    old, new = (root(f"bot {action} robot").split()[0].partition("=")[2] for action in ("create", "new-tokens"))
    assert (root.status_of_post(old), root.status_of_post(new)) == (401, 201)
    root("bot commands robot /deploy")
    assert "/deploy" in root("bot list")
    assert "SLACK_SIGNING_SECRET=" in root("bot urls robot https://bot.example/events")
    root("bot urls robot --none")
    assert "only some events" in root("bot events robot app_mention")
    for action in ("options --emails", "status", "disable", "enable", "delete"):
        root(f"bot {action} robot")
    assert root.status_of_post(new) == 401


def settings(root: Root) -> None:
    (picture := root.node.directory / "our-logo.png").write_bytes(PNG + bytes(100))
    root(f"emoji add {picture}")
    assert "our-logo" in root("emoji list")
    root("emoji remove our-logo")
    assert "not far ahead" in root("set-time-back")
    root("rights --invites")
    assert root.as_alice("GET", "/team/member-rights")["Invites"]
    root("previews --on")
    (secret := root.node.directory / "turn-secret").write_text("the-secret-of-coturn\n")
    root(f"calls set --built-in --server turn:turn.example.org --secret-file {secret}")
    assert "turn:turn.example.org" in root("calls status")
    assert "No bucket is used" in root("bucket status")
    assert "has no --files-bucket" in root.fails("bucket claim")
    assert "never used a bucket" in root.fails("bucket move-out")
    assert "365" in root("audit-limit --max-days 365")
    root("assistants --oauth")
    assert root.as_alice("GET", "/team/assistants")["OAuth"]
    root("factor require nobody")
    for line in ("certificate list", "domain list", "dns"):
        root(line)
    # The node has no domain, so these pass the check of rights and get no further.
    assert "has no --domain" in root.fails("certificate order")
    assert "no such former domain" in root.fails("domain drop old.test")
    root("dismiss no_alarm")


def mail(root: Root) -> None:
    with mail_server.MailServer() as server:
        server.password = PASSWORD
        set_up = (
            f"mail set smtp://{mail_server.USER}@127.0.0.1:{server.port} --from a@example.org --password-file PASSWORD"
        )
        assert f"would lead to {root.node.url}" in root.fails(set_up)
        root(f"{set_up} --address https://chat.example.org")
        root("mail test ann@example.org")
        root("invite create --mail new@example.org")
        assert server.take("new@example.org").links[0].startswith("https://chat.example.org/#//invite/")
        for action in ("links", "status", "remove"):
            root(f"mail {action}")


def personal_commands(root: Root) -> None:
    for line in ("post ops hello", "tail ops --no-follow", "search hello", "note ops"):
        assert "closed to guests" in root.fails(line)
    for line in ("token create", "token list", "token revoke 1", "user grants"):
        assert "root has no account here. Name one" in root.fails(line)
    for line in (
        *("token logout", "factor list", "factor add-app --password-file PASSWORD", "room private secret"),
        *("room add-person ops bob", "hook list board", "hook create board"),
        "user password --password-file PASSWORD --new-password-file PASSWORD",
    ):
        assert "only a person can do this. Log in: `raft-chat token login" in root.fails(line), line


def accounts(root: Root) -> None:
    assert "Painter" in root("user profile bob --title Painter")
    hook = ask(root.node, "POST", "/rooms/ops/hooks", {"Label": "bob's"}, log_in(root.node, "bob")).json()["URL"]
    for line in ("role bob admin", "disable bob --take-hooks", "enable bob", "reset bob --password-file PASSWORD"):
        root(f"user {line}")
    root("factor remove bob")
    root("user unlink bob")
    code = root("user reset-link bob").rpartition("/")[2]
    assert ask(root.node, "POST", "/login/reset", {"Code": code, "Password": PASSWORD}).status_code == 200
    root("user delete bob --yes")
    root("user rename eve noor")
    assert "bob" not in root("user list")
    assert ask(root.node, "POST", hook.removeprefix(root.node.url), {"text": "still here"}).text == "ok"


def members(root: Root, cluster: Cluster) -> None:
    token, port = root("member invite").split()[-1], free_port()
    command = [*raft_chat(), "serve", "--join-token", token, "--port", str(port)]
    second = Node(2, command, f"http://127.0.0.1:{port}", cluster.directory)
    cluster.nodes.append(second)
    second.start()
    second.wait_ready()
    root("status --wait")
    for line in ("transfer 2", "transfer 1", "demote 2", "promote 2", "remove 2", f"add 3 {cluster.new_peer_url()}"):
        root(f"member {line}")
    assert cluster.peers[0] in root("member list")


def test_the_only_administrator_gets_back_in_where_factors_and_sign_on_are_required(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with own_cluster(1, "--auth", "required", "--oidc-only", "--oidc-client-id", "chat") as cluster:
        node = cluster[1]
        password_file(node).chmod(0o600)
        provider_that_is_down = f"http://127.0.0.1:{free_port()}"
        node.command = [*node.command, "--oidc-issuer", provider_that_is_down, "--oidc-client-secret-file", "password"]
        root = Root(cluster.start()[1])
        add_app(node, token := log_in(node), PASSWORD)
        root("factor require everybody")
        reset, login = "user reset alice --password-file PASSWORD", {"User": "alice", "Password": PASSWORD}

        with monkeypatch.context() as patch:
            patch.setenv("RAFTCHAT_TOKEN", token)
            assert "Run this as root on a server" in root.fails(f"{reset} --factors")
        assert "add --factors" in invoke("user", "reset", "alice", "--password-file", str(password_file(node))).stderr
        password_file(node).write_text("short")
        root.fails(f"{reset} --factors")
        assert ask(node, "POST", "/login", login).json()["code"] == "code_required"

        password_file(node).write_text("another horse")
        root(f"{reset} --factors")
        assert ask(node, "POST", "/login", login).status_code == 401
        add_app(node, token := log_in(node, password="another horse"), "another horse")
        assert ask(node, "GET", "/audit", token=token).status_code == 200
