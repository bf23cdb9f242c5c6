"""OAuth for assistants, on a worker in process. The official clients are in `tests/browser/test_assistants.py`."""

import re
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from click.testing import CliRunner
from websockets.exceptions import InvalidStatus

from raftchat.backup.restore_effects import ended_by_restore
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.cluster.domain import Certificate, Name
from raftchat.cli.assistants import assistants
from raftchat.client import SyncClient
from raftchat.import_export.left_out import left_out_of
from raftchat.server.drivers.oauth.clients import Client
from raftchat.server.drivers.oauth.endpoints import ENDPOINTS
from tests.support.server.oauth import CALLBACK, Assistant, parameters_of
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, NAME, TEXT
from tests.support.waiting import wait_for
from tests.unit.server.drivers.assistants import office_in
from tests.unit.server.drivers.oauth.steps import DAY_S, entries, listed, turn, wait


@pytest.fixture
def office(tmp_path, request):
    with office_in(tmp_path, replace(FAST, **getattr(request, "param", {}))) as office:
        assert turn(office, True).json()["OAuth"]
        yield office


@pytest.fixture
def helper(office):
    return Assistant(office.worker.client)


@pytest.mark.slow
@pytest.mark.parametrize("is_closed", [False, True])
def test_while_off_the_endpoints_answer_like_unknown_paths(office, is_closed):
    office.ask("PUT", "/team/profile", office.root, {"Closed": is_closed}).raise_for_status()
    turn(office, False)

    def answer(method, path, token):
        got = office.ask(method, path, token)
        return got.status_code, got.text, {k: v for k, v in got.headers.items() if k not in ("date", "x-raft-index")}

    for _, path in ENDPOINTS:
        for method in ("GET", "POST", "PUT", "OPTIONS"):
            for token in ("", office.zoe, "wrong"):
                assert answer(method, path.decode(), token) == answer(method, f"{path.decode()}x", token)
    assert office.ask("POST", "/mcp").headers["www-authenticate"] == "Bearer"
    assert office.ask("POST", "/me/assistants", office.zoe, {"Request": ""}).json()["code"] == "oauth_off"


@pytest.mark.slow
def test_only_the_page_for_popups_lacks_an_opener_policy_and_only_while_oauth_is_on(office):
    def policies():
        return [office.ask("GET", path).headers["cross-origin-opener-policy"] for path in ("/", "/?connect")]

    assert policies() == ["same-origin", "unsafe-none"]
    turn(office, False)
    assert policies() == ["same-origin", "same-origin"]


def test_oauth_is_off_at_first_and_only_an_administrator_turns_it_on(tmp_path):
    with office_in(tmp_path) as office:
        assert turn(office, True, office.zoe).json()["code"] == "admin_only"
        assert office.ask("GET", "/team/assistants", office.root).json()["OAuth"] is False


def test_discovery_in_a_closed_team_names_the_address_that_the_proxy_reports(office):
    office.ask("PUT", "/team/profile", office.root, {"Closed": True}).raise_for_status()
    proxy = {"Host": "Chat.example:443", "X-Forwarded-Proto": "https", "X-Forwarded-Prefix": "/team"}
    issuer, path = "https://chat.example/team", "/.well-known/oauth-protected-resource/mcp"
    assert f'resource_metadata="{issuer}{path}"' in office.ask("POST", "/mcp", **proxy).headers["www-authenticate"]
    resource = office.ask("GET", path, "an ended token", **proxy).json()
    assert (resource["resource"], resource["authorization_servers"]) == (f"{issuer}/mcp", [issuer])
    for name in ("oauth-authorization-server", "openid-configuration"):
        assert office.ask("GET", f"/.well-known/{name}", **proxy).json()["issuer"] == issuer
    assert office.ask("GET", "/.well-known/openid-configuration").status_code == 404


def test_a_consent_gives_a_listed_token_with_the_chosen_limits(office, helper):
    office.say("hall", "hello")
    sent = office.ask("GET", f"/login/oauth/authorize?{helper.query()}")
    assert (sent.status_code, sent.headers["location"]) == (303, f"/?connect#//connect/{helper.query()}")
    answer = parameters_of(helper.consent(office.zoe, Rooms=[NAME], ReadOnly=True).json()["URL"])
    assert (answer["state"], answer["iss"]) == ("a b&ü", helper.issuer)
    token = helper.refresh(helper.redeem(answer["code"]))["access_token"]
    assert office.found(token, "read_room", RoomName=NAME) == [TEXT]
    assert office.refusal(token, "read_room", RoomName="hall").startswith("room_forbidden")
    assert office.refusal(token, "post", RoomName=NAME, Message="hi").startswith("token_read_only")
    (session,) = listed(office, office.zoe)
    assert (session["Label"], session["Rooms"], session["ReadOnly"]) == ("Helper (assistant.example)", [NAME], True)


def test_an_administrators_access_token_works_only_at_mcp(office, helper):
    tokens = helper.connect(office.root)
    token = tokens["access_token"]
    assert helper.works(tokens)
    assert office.ask("GET", "/mcp", token, Accept="text/event-stream").status_code == 405
    for request in ("GET /me", "GET /audit", "GET /rooms/hall", "POST /rooms/hall", "DELETE /mcp"):
        assert office.ask(*request.split(), token).status_code == 401, request
    assert "only at /mcp" in office.ask("GET", "/rooms", token).json()["detail"]
    assert office.ask("POST", "/slack/api/auth.test", token).json()["error"] == "invalid_auth"
    with pytest.raises(InvalidStatus, match="401"):
        office.socket(token)


def test_code_access_token_and_refresh_token_do_not_stand_in_for_each_other(office, helper):
    code = helper.code(office.zoe)
    assert not helper.works({"access_token": code})
    assert helper.refresh({"refresh_token": code}) == "invalid_grant"
    tokens = helper.redeem(code)
    assert not helper.works({"access_token": tokens["refresh_token"]})
    assert helper.refresh({"refresh_token": tokens["access_token"]}) == "invalid_grant"
    assert helper.redeem(tokens["refresh_token"]) == "invalid_grant"
    assert helper.works(tokens)


def test_wrong_token_requests_get_nothing_end_nothing_and_write_nothing(office, helper):
    code, tokens = helper.code(office.zoe), helper.connect(office.yan)
    before, other = entries(office), Assistant(office.worker.client, "Other")
    for change, error in (
        ({"code_verifier": "w" * 43}, "invalid_grant"),
        ({"code_verifier": ""}, "invalid_request"),
        ({"redirect_uri": f"{CALLBACK}2"}, "invalid_grant"),
        ({"client_id": other.id}, "invalid_grant"),
        ({"client_id": [helper.id, other.id]}, "invalid_request"),
        ({"resource": "https://other.example/mcp"}, "invalid_target"),
        ({"grant_type": "client_credentials"}, "unsupported_grant_type"),
        ({"scope": "x" * 20_000}, "invalid_request"),
    ):
        assert helper.redeem(code, **change) == error, change
    guessed = f"{tokens['refresh_token'].rsplit('.', 2)[0]}.{'a' * 43}.{'a' * 43}"
    assert helper.refresh({"refresh_token": guessed}) == other.refresh(tokens) == "invalid_grant"
    assert helper.refresh(tokens, resource="https://other.example/mcp") == "invalid_target"
    assert helper.http.post("/login/oauth/revoke", data={"token": guessed, "client_id": helper.id}).is_success
    assert office.ask("GET", f"/login/oauth/authorize?{other.query()}").status_code == 303
    assert other.consent("").json()["code"] == "login_required"
    assert entries(office) == before
    assert helper.works(helper.redeem(code, resource=f"{helper.issuer.upper()}/mcp/"))
    assert helper.works(helper.refresh(tokens))


def test_an_invalid_authorization_request_is_shown_to_the_person_and_redirects_nowhere(office, helper):
    for change in (
        {"redirect_uri": "https://other.example/callback"},
        {"redirect_uri": f"{CALLBACK}/more"},
        {"redirect_uri": "https://assistant.example:8443/callback"},
        {"client_id": "https://assistant.example/client.json"},
        {"client_id": "ü"},
        {"client_id": Client.parse(helper.id)._replace(name="a\u202eb").id},
        {"code_challenge_method": "plain"},
        {"code_challenge": ""},
        {"response_type": "token"},
        {"resource": "https://other.example/mcp"},
        {"resource": f"{helper.issuer}/other/mcp"},
        {"resource": ""},
    ):
        answer = office.ask("GET", f"/login/oauth/authorize?{helper.query(**change)}")
        assert (answer.status_code, answer.headers["content-type"]) == (400, "text/plain; charset=utf-8"), change
        assert helper.consent(office.zoe, helper.query(**change)).json()["code"] == "oauth_request_invalid"


@pytest.mark.parametrize("office", [{"public_urls": ("https://n2.example",)}], indirect=True)
def test_the_resource_may_be_another_address_of_the_chat(office, helper):
    given = helper.consent(office.zoe, helper.query(resource="https://n2.example/mcp"))
    assert parameters_of(given.json()["URL"])["iss"] == "https://n2.example"
    helper.http.headers["X-Forwarded-Prefix"] = "/chat"  # Then the rest of that host is another application's.
    for path, status in (("/mcp", 422), ("/chat/mcp", 201)):
        assert helper.consent(office.zoe, helper.query(resource=f"https://n2.example{path}")).status_code == status


@pytest.mark.parametrize("office", [{"domain": "new.example"}], indirect=True)
def test_a_former_domain_is_a_resource_only_until_its_certificate_ends(office, helper):
    services = office.worker.server._services
    for left_ms, status in ((60_000, 201), (-1, 422)):
        certificate = Certificate("chain", "key", 0, services.time_ms() + left_ms, "https://ca.example")
        services.replica.state.domain.names["old.example"] = Name(certificate)
        assert helper.consent(office.zoe, helper.query(resource="https://old.example/mcp")).status_code == status


def test_unsafe_redirect_uris_are_not_registered_and_loopback_may_change_its_port(office):
    def register(*uris):
        return office.ask("POST", "/login/oauth/register", body={"redirect_uris": uris}).json()

    refused = ["javascript:alert(1)", "http://a.example/", "http://localhost.example/", f"{CALLBACK}#x"]
    refused += ["https://good.example@a.example/", "https://a.example\\@good.example/", "https://gооd.example/"]
    refused += [
        "JavaScript://x/%0aalert(1)",
        "data:/text/html,x",
        "file:///etc/passwd",
        "blob://x/y",
        "ws://a.example/",
    ]
    refused += ["web+app://x/y", "microsoft-edge:https://a.example/", "x-safari-https://a.example/", "c:/x", "http:/x"]
    refused += [" javascript://x/y", "java\tscript://x/y", "editor://good@x/y", "editor://x/y#z", "smb://a.example/x"]
    assert register(*refused)["error"] == register(*[CALLBACK] * 11)["error"] == "invalid_redirect_uri"
    assert register(*refused, CALLBACK)["redirect_uris"] == [CALLBACK]
    for body in (b"", b"[]", b'{"redirect_uris":["\xff"]}', b'{"x":' + b"[" * 15_000):
        answer = office.worker.client.post("/login/oauth/register", content=body)
        assert answer.json()["error"] == "invalid_client_metadata"
    local = Assistant(office.worker.client, callback="http://127.0.0.1:1/back?x=1")
    local.callback = "http://127.0.0.1:2/back?x=1"
    assert local.works(local.connect(office.zoe))


@pytest.mark.parametrize(
    ("callback", "shown"),
    [
        ("editor://maker.editor-mcp/oauth/back", "editor://maker.editor-mcp"),
        ("org.example.app:/back", "org.example.app:"),
    ],
)
def test_a_client_with_only_a_private_scheme_logs_in_and_the_person_sees_the_scheme(office, callback, shown):
    editor = Assistant(office.worker.client, callback=callback)
    asking = office.ask("POST", "/me/assistants/check", office.zoe, {"Request": editor.query()}).json()
    assert (asking["Host"], asking["Local"]) == (shown, True)
    assert editor.consent(office.zoe).json()["URL"].startswith(f"{callback}?code=")
    assert editor.consent(office.zoe, editor.query(redirect_uri=f"other.{callback}")).status_code == 422
    assert editor.works(editor.connect(office.zoe))


def test_a_clients_name_becomes_one_short_visible_line(office):
    for name, shown in (
        ("<b>a</b>\n\x1b[2J\u202e b", "<b>a</b> [2J b"),
        ("語" * 99, "語" * 26),
        (None, "Unnamed assistant"),
    ):
        question = {"Request": Assistant(office.worker.client, name).query()}
        assert office.ask("POST", "/me/assistants/check", office.zoe, question).json()["Name"] == shown


def test_a_code_that_is_used_twice_ends_its_tokens_and_the_person_is_told(office, helper):
    tokens = helper.redeem(code := helper.code(office.zoe))
    assert helper.redeem(code) == helper.refresh(tokens) == "invalid_grant"
    assert not helper.works(tokens)
    (item,) = wait_for("the alert", lambda: office.ask("GET", "/me/inbox", office.zoe).json())
    assert re.search("Helper.* was disconnected", item["Post"]["Message"])


@pytest.mark.parametrize("office", [{"allow_origins": ("https://page.example",)}], indirect=True)
def test_a_client_in_an_allowed_page_can_read_the_challenge_and_ask_for_the_metadata(office):
    page = {"Origin": "https://page.example"}
    assert "WWW-Authenticate" in office.ask("POST", "/mcp", **page).headers["access-control-expose-headers"]
    preflight = office.ask("OPTIONS", "/.well-known/oauth-authorization-server", **page)
    assert "MCP-Protocol-Version" in preflight.headers["access-control-allow-headers"]


@pytest.mark.parametrize("office", [{"request_timeout_ms": 2000, "leader_wait_max_ms": 0}], indirect=True)
def test_a_refresh_outlasts_an_election_and_a_commit_whose_outcome_was_unknown(office, helper):
    tokens, raft, before = helper.connect(office.zoe), office.worker.raft, entries(office)
    raft.commit_at_once, raft.leaderless_reads, reads = False, True, raft.reads
    with ThreadPoolExecutor() as threads:
        answer = threads.submit(helper.refresh, tokens)
        wait_for("the read is repeated", lambda: raft.reads > reads + 1)
        raft.leaderless_reads = False
        wait_for("it is proposed", lambda: entries(office) > before)
        raft.commit_at_once = True
    assert entries(office) == before + 2
    (consent,) = office.state.assistants.by_account[office.account("zoe")].values()
    assert len(consent.live.unused) == 1
    assert helper.works(helper.refresh(answer.result()))


def test_codes_last_minutes_access_tokens_an_hour_and_refreshing_extends_no_consent(office, helper):
    code, tokens = helper.code(office.zoe), helper.connect(office.zoe, ExpiresIn="2d")
    wait(office, 301)
    assert (helper.redeem(code), helper.works(tokens), len(listed(office, office.zoe))) == ("invalid_grant", True, 1)
    wait(office, DAY_S)
    assert (tokens["expires_in"], helper.works(tokens)) == (3600, False)
    assert helper.works(tokens := helper.refresh(tokens))
    wait(office, DAY_S)
    assert helper.refresh(tokens) == "invalid_grant"


@pytest.mark.parametrize(
    "ending",
    [
        lambda id: [accounts.revoke(id, None)],
        lambda id: [accounts.disable(id, ADMIN), accounts.enable(id, ADMIN)],
        lambda id: [accounts.delete(id, ADMIN)],
        lambda id: [accounts.set_password(id, "hash", if_password=None, by=ADMIN)],
        lambda id: [SetOAuth(ADMIN.account, is_on).command() for is_on in (False, True)],
    ],
    ids=["revoked", "disabled", "deleted", "reset", "turned off"],
)
def test_what_ends_a_consent_ends_its_code_and_tokens_for_good(office, helper, ending):
    code, tokens = helper.code(office.bob), helper.connect(office.bob)
    office.commit(*ending(office.account("bob")))
    assert not helper.works(tokens)
    assert helper.redeem(code) == helper.refresh(tokens) == "invalid_grant"


def test_a_client_revokes_its_consent_by_either_token_and_a_logout_does_not(office, helper):
    kept = helper.connect(office.zoe)
    for which in ("access_token", "refresh_token"):
        form = {"token": helper.connect(office.zoe)[which], "client_id": helper.id}
        assert helper.http.post("/login/oauth/revoke", data=form).status_code == 200
        assert len(listed(office, office.zoe)) == 1
    office.ask("POST", "/logout", office.zoe).raise_for_status()
    assert helper.works(helper.refresh(kept))


def test_neither_an_api_token_nor_another_site_can_consent(office, helper):
    assert helper.consent(office.token(office.zoe)).json()["code"] == "api_token"
    foreign = office.ask("POST", "/me/assistants", office.zoe, {"Request": helper.query()}, Origin="https://a.example")
    assert foreign.json()["code"] == "origin_forbidden"


def test_an_external_persons_assistant_sees_only_their_rooms_until_their_access_ends(office, helper):
    office.say("hall", "hello")
    office.ask("PUT", "/team/profile", office.root, {"Closed": True}).raise_for_status()
    until_ms = office.worker.raft.time_ms + 600_000
    office.commit(accounts.set_role(office.account("yan"), accounts.Role.EXTERNAL, ADMIN, until_ms))
    tokens = helper.connect(office.yan, Rooms=["hall", NAME])
    assert [room["Name"] for room in office.call(tokens["access_token"], "list_rooms")["Rooms"]] == [NAME]
    assert tokens["expires_in"] == 600
    wait(office, 601)
    assert (helper.works(tokens), helper.refresh(tokens)) == (False, "invalid_grant")


def test_the_log_has_no_secret_and_restore_and_export_name_the_assistants(office, helper):
    tokens = helper.redeem(code := helper.code(office.zoe))
    stored = b"".join(path.read_bytes() for path in office.worker.raft.directory.iterdir() if path.is_file())
    assert b"assistant.example" in stored
    for text in (code, tokens["access_token"], tokens["refresh_token"]):
        assert not any(secret.encode() in stored for secret in text.split(".")[3:])
    assert "ended: assistants' logins (1); people connect them again" in ended_by_restore(office.state)
    left_out = office.worker.call(lambda: left_out_of(office.state))
    assert (left_out["Assistants"], left_out.get("Tokens")) == (["zoe: Helper (assistant.example)"], None)


@pytest.mark.slow
def test_the_command_and_the_client_switch_oauth_and_count_the_assistants(office, helper):
    def command(*options):
        return CliRunner().invoke(assistants, ["--url", helper.issuer, *options], env={"RAFTCHAT_TOKEN": office.root})

    helper.connect(office.zoe)
    assert command().output.startswith("OAuth is on. Connected assistants: 1\n")
    assert command("--no-oauth").output.endswith("Disconnected assistants: 1\n")
    assert listed(office, office.zoe) == []
    with SyncClient(helper.issuer, token=office.root) as chat:
        chat.set_assistant_settings(oauth=True)
        settings = chat.assistant_settings()
    assert (settings.oauth, settings.url, settings.connected) == (True, f"{helper.issuer}/mcp", 0)
