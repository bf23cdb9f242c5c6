"""Who gets in when nobody has chosen: before the setup, after it, and after an upgrade."""

import asyncio
import re
from contextlib import ExitStack
from dataclasses import replace
from itertools import count

import pytest
from websockets.sync.client import connect

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, LOCAL_ADMIN, LOOPBACK, By, Role
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import set_retention
from raftchat.chat.retention.policy import Policy
from raftchat.chat.team.commands import set_closed, set_up
from raftchat.server.jobs.health import news
from tests.support.rest import bearer
from tests.support.server.operator import Operator
from tests.support.server.people import FAST, PASSWORD, login, register
from tests.support.server.sockets import frames_until_closed, watching
from tests.support.server.team import PROXY
from tests.support.server.worker import running
from tests.support.waiting import wait_for

ROOT = By(LOCAL_ADMIN, "root")
CODE = "the-setup-code"
HELLO = {"User": "guest", "Message": "hello"}
ADA = account_commands.register("ada", "hash", Role.ADMIN, By(LOOPBACK, "root"))
NOT_LOCAL = {
    "a proxy's visitor": PROXY,
    "a tunnel's visitor": {"Host": "chat.example.org:8000"},
    "a page with a rebound name": {"Host": "evil.example", "Origin": "http://evil.example"},
}


class Chat:
    """A worker with default options."""

    def __init__(self, worker):
        self.worker, self.client, self.services = worker, worker.client, worker.server._services
        self.state = self.services.replica.state

    def commit(self, *commands):
        for command in commands:
            self.worker.call(lambda command=command: self.worker.raft.append(self.services.pack(*command)))
        self.worker.call(lambda: self.worker.raft.commit())
        wait_for("applied", lambda: self.state.applied_index == self.worker.raft.log.last_index)
        self.worker.check_snapshot()

    def guest(self, headers=None):
        """The statuses of a read, a post and a registration."""
        name = f"eve{self.state.applied_index}"
        return (
            self.client.get("/rooms", headers=headers).status_code,
            self.client.post("/rooms/general", json=HELLO, headers=headers).status_code,
            self.client.post("/users", json={"User": name, "Password": PASSWORD}, headers=headers).status_code,
        )

    def notices(self, token):
        asyncio.run_coroutine_threadsafe(news.deliver_due(self.services), self.worker._loop).result(30)
        return [item["Post"]["Message"] for item in self.client.get("/me/inbox", headers=bearer(token)).json()]


ADMITTED, REFUSED = (200, 201, 201), (401, 401, 403)


@pytest.fixture
def new_chat(tmp_path):
    numbers = count()
    with ExitStack() as stack:

        def start(level=KNOWN, closed=None, **options):
            (folder := tmp_path / str(next(numbers))).mkdir()
            chat = Chat(
                stack.enter_context(running(folder, config=replace(FAST, **options), is_lenient=False, level=6))
            )
            chat.commit(raise_level(level, CODE, closed=closed))
            return chat

        yield start


def test_command_of_a_guest_names_its_own_way_to_log_in_and_the_step_that_opens_the_team(new_chat, tmp_path):
    chat = new_chat()
    chat.commit(ADA)
    said = Operator(chat.worker, tmp_path).run("room", "list").stderr
    assert "closed to guests, so this needs a token: `raft-chat token login NAME" in said
    assert "`raft-chat team open`" in said
    assert "POST /login" not in said


class TestBeforeSetup:
    @pytest.mark.parametrize("headers", NOT_LOCAL.values(), ids=NOT_LOCAL)
    def test_only_a_local_guest_gets_in(self, new_chat, headers):
        chat = new_chat()
        assert chat.guest() == ADMITTED
        assert chat.guest(headers) == REFUSED
        assert "raft-chat team open" in chat.client.get("/rooms/general", headers=headers).json()["detail"]

    def test_another_user_of_the_machine_gains_nothing_from_cached_request_heads(self, new_chat, monkeypatch):
        chat = new_chat()
        for _ in range(3):
            assert chat.client.post("/rooms/general", json=HELLO).status_code == 201
            assert chat.client.get("/rooms/general").status_code == 200
        monkeypatch.setattr("raftchat.net.socket_owner.owner_of_peer", lambda sock: 4711)
        other = type(chat.client)(chat.worker.port)
        for _ in range(3):
            assert other.post("/rooms/general", json=HELLO).status_code == 401
            assert other.get("/rooms/general").status_code == 401
        other.close()

    def test_a_local_guests_socket_gets_messages(self, new_chat):
        chat = new_chat()
        with watching(chat.worker) as socket:
            chat.client.post("/rooms/general", json=HELLO)
            assert "hello" in socket.recv(10)

    def test_a_socket_from_elsewhere_must_log_in(self, new_chat):
        port = new_chat(socket_login_timeout_ms=1).worker.port
        with connect(f"ws://127.0.0.1:{port}/ws", additional_headers=PROXY) as socket:
            assert frames_until_closed(socket) == ([], "1008 login_required")

    @pytest.mark.parametrize("origin", ["https://evil.example", "http://localhost:3000"])
    def test_a_foreign_page_can_neither_read_nor_post(self, new_chat, origin):
        chat, headers = new_chat(), {"Origin": origin}
        assert "access-control-allow-origin" not in chat.client.get("/rooms", headers=headers).headers
        assert chat.client.post("/rooms/general", json=HELLO, headers=headers).json()["code"] == "origin_forbidden"

    def test_an_allowed_page_in_a_local_browser_gets_in(self, new_chat):
        assert new_chat(allow_origins=("https://app.example",)).guest({"Origin": "https://app.example"}) == ADMITTED

    def test_opening_the_team_admits_guests_from_elsewhere(self, new_chat):
        chat = new_chat()
        chat.commit(set_closed(ROOT, closed=False))
        assert chat.guest(PROXY) == ADMITTED

    def test_a_visitor_of_a_tunnel_cannot_administer(self, new_chat):
        chat = new_chat()
        refusals = [
            register(chat.worker, "eve", Role="admin"),
            chat.client.put("/team/profile", json={"Closed": False}),
            chat.client.put("/retention", json={"MaxMessages": 1}),
            chat.client.post("/invites", json={}),
            chat.client.get("/audit"),
            chat.client.post("/raft/2", content="http://10.0.0.2:12379"),
        ]
        assert {each.json()["code"] for each in refusals} == {"loopback_only"}
        assert "--local-setup" in refusals[0].json()["detail"]


class TestSetup:
    @pytest.mark.parametrize("way", [{"Setup": CODE}, {"Role": "admin"}], ids=["link", "local"])
    @pytest.mark.parametrize(("wish", "guest"), [({}, REFUSED), ({"Closed": False}, ADMITTED)])
    def test_the_first_administrator_closes_the_team_unless_asked_not_to(self, new_chat, way, wish, guest):
        chat = new_chat(local_setup=True)
        assert register(chat.worker, "ada", **way, **wish).status_code == 201
        assert chat.state.team.closed == (guest == REFUSED)
        assert chat.guest() == chat.guest(PROXY) == guest

    @pytest.mark.parametrize(("wish", "is_closed"), [({}, True), ({"Closed": False}, False)])
    def test_closing_disables_the_uninvited_and_names_them_once(self, new_chat, wish, is_closed):
        chat = new_chat()
        chat.commit(account_commands.register("bob", "hash", Role.MEMBER, ROOT))
        for name in ("ada", "eve"):
            assert register(chat.worker, name).status_code == 201
        ada, eve = login(chat.worker, "ada"), login(chat.worker, "eve")
        assert chat.client.post("/team/setup", json={"Setup": CODE} | wish, headers=bearer(ada)).status_code == 204
        assert chat.client.get("/rooms", headers=bearer(eve)).status_code == (401 if is_closed else 200)
        assert [each.name for each in chat.state.accounts.by_id.values() if each.disabled] == ["eve"] * is_closed
        assert ["disabled: eve." in each for each in chat.notices(ada)] == [True] * is_closed
        assert not chat.state.due_notices

    @pytest.mark.parametrize("way", ["new account", "existing account", "closed before"])
    def test_closing_keeps_the_accounts_of_a_team_that_was_opened_on_purpose(self, new_chat, way):
        chat = new_chat()
        assert register(chat.worker, "bob").status_code == 201
        chat.commit(set_closed(ROOT, closed=False))
        for name in ("ada", "eve"):
            assert register(chat.worker, name).status_code == 201
        if way == "closed before":
            chat.commit(set_closed(ROOT, closed=True))
        if way == "new account":
            assert register(chat.worker, "zoe", Setup=CODE, Closed=True).status_code == 201
        else:
            wish, ada = {"Setup": CODE, "Closed": True}, bearer(login(chat.worker, "ada"))
            assert chat.client.post("/team/setup", json=wish, headers=ada).status_code == 204
        assert chat.guest(PROXY) == REFUSED
        assert [each.name for each in chat.state.accounts.by_id.values() if each.disabled] == []

    def test_a_guests_refusal_names_the_command_that_opens_the_team(self, new_chat):
        chat = new_chat()
        chat.commit(ADA)
        for refusal in (chat.client.post("/rooms/general", json=HELLO), register(chat.worker, "eve")):
            assert "`raft-chat team open`" in refusal.json()["detail"]

    def test_a_cluster_that_began_with_auth_optional_stays_open(self, new_chat):
        chat = new_chat(closed=False)
        chat.commit(ADA)
        assert chat.guest(PROXY) == ADMITTED


class TestAuthRequired:
    def test_a_node_with_auth_required_closes_the_team_in_the_log(self, new_chat):
        chat = new_chat(closed=False, auth="required")
        wait_for("the team is closed", lambda: chat.state.team.closed)
        assert not chat.state.openness.opened

    def test_a_node_with_auth_required_does_not_open_the_team(self, new_chat):
        chat = new_chat(closed=True, auth="required")
        assert register(chat.worker, "ada", Setup=CODE, Closed=False).status_code == 201
        answer = chat.client.put("/team/profile", json={"Closed": False}, headers=bearer(login(chat.worker, "ada")))
        assert (answer.json()["code"], chat.state.team.closed) == ("auth_required", True)


class TestUpgrade:
    @pytest.mark.parametrize(
        ("past", "stays_open"),
        [
            ([ADA], False),
            ([account_commands.register("bob", "", Role.MEMBER, By(LOCAL_ADMIN, IMPORT_ADDRESS))], False),
            ([ADA, set_closed(ROOT, closed=False)], True),
            ([ADA, set_closed(ROOT, closed=False, name="Acme")], True),
            ([set_up("ada", "hash", ROOT, closed=False)], True),
            ([set_up("ada", "hash", ROOT, closed=False), set_closed(ROOT, closed=True)], False),
        ],
        ids=["never chose", "imported", "opened", "named and opened", "set up as open", "closed again"],
    )
    def test_an_older_team_stays_open_only_if_it_chose_to(self, new_chat, past, stays_open):
        chat = new_chat(level=6)
        chat.commit(*past)
        assert b"Openness" not in chat.state.encode()
        assert chat.guest(PROXY) == (ADMITTED if stays_open else REFUSED), "before the level rises"
        chat.commit(raise_level(KNOWN))
        assert chat.state.team.closed != stays_open
        assert chat.guest(PROXY) == (ADMITTED if stays_open else REFUSED)

    def test_administrators_are_told_once_and_accounts_stay(self, new_chat):
        chat = new_chat(level=6)
        assert register(chat.worker, "bob").status_code == register(chat.worker, "ada", Setup=CODE).status_code == 201
        ada, bob = login(chat.worker, "ada"), login(chat.worker, "bob")
        chat.commit(raise_level(KNOWN))
        (notice,) = chat.notices(ada)
        assert "The team is closed now" in notice
        assert "no longer creates that room" in notice
        assert not re.search("hook|invite|sign-on|reset", notice), "the team has none of these"
        assert chat.notices(ada) == [notice]
        assert chat.client.post("/rooms/general", json={"Message": "hi"}, headers=bearer(bob)).status_code == 201

    def test_a_team_that_nothing_concerns_gets_no_notice(self, new_chat):
        chat = new_chat(level=6)
        assert register(chat.worker, "ada", Setup=CODE, Closed=False).status_code == 201
        chat.commit(raise_level(KNOWN))
        assert chat.notices(login(chat.worker, "ada")) == []
        assert not chat.state.due_notices


def test_the_upgrades_notice_names_public_rooms_that_have_a_persons_name(new_chat):
    chat = new_chat(level=6)
    for room in ("bob", "ops"):
        chat.client.post(f"/rooms/{room}", json=HELLO).raise_for_status()
    register(chat.worker, "bob").raise_for_status()
    register(chat.worker, "ada").raise_for_status()
    chat.commit(account_commands.set_role(chat.state.accounts.resolve("ada").id, Role.ADMIN, ROOT))
    chat.commit(set_retention(b"", Policy(max_messages=1000)), raise_level(KNOWN))
    (notice,) = chat.notices(login(chat.worker, "ada"))
    assert "meant as direct messages: bob." in notice
    assert "If retention removed a room before the upgrade" in notice
