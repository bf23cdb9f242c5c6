"""Health tells of options that do not fit the accounts or the other members."""

from contextlib import ExitStack
from dataclasses import replace

import pytest

from raftchat.chat.accounts import account_commands, sign_on
from raftchat.chat.team.commands import set_closed
from raftchat.config import Config
from raftchat.maintenance.interfaces import Counters
from raftchat.node.replaced_code import replaced_code
from raftchat.node.vitals import Vitals, _sign_on_digest
from raftchat.peers.member_fields import decode_members, encode_members
from tests.support.server.health import DAY_MS, Watched
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN
from tests.support.server.worker import running

OLD, NEW, GOOGLE = "https://old.example.org", "https://new.example.org", "https://accounts.google.com"


@pytest.fixture
def team_with(tmp_path):
    def start(**options):
        config = replace(FAST, health_interval_ms=DAY_MS, **options)
        return Watched(stack.enter_context(running(tmp_path, config=config)))

    with ExitStack() as stack:
        yield start


def sign_on_at(issuer, **more):
    return {"oidc_issuer": issuer, "oidc_client_id": "chat", "oidc_client_secret_file": "unused", **more}


def hint(team, code):
    return next((each["Detail"] for each in team.health()["Hints"] if each["Code"] == code), "")


@pytest.mark.parametrize(("former", "problems"), [("", [("sign_on_issuer_changed", None)]), (OLD, [])])
def test_changed_oidc_issuer_is_a_problem_unless_former_issuer_is_set_or_few_use_it(team_with, former, problems):
    team = team_with(**sign_on_at(NEW, oidc_former_issuer=former))
    for name, issuer in (("zoe", OLD), ("yan", OLD), ("bob", NEW)):
        team.commit(sign_on.Import(team.account(name), issuer, name).command())
    assert team.problems() == problems
    team.commit(account_commands.disable(team.account("yan"), ADMIN))
    assert team.problems() == []


@pytest.mark.parametrize(
    ("options", "is_told"),
    [
        (sign_on_at(GOOGLE, oidc_allow_everybody=True), True),
        (sign_on_at(GOOGLE), False),
        (sign_on_at(GOOGLE, oidc_allowed_domains=["example.org"]), False),
        (sign_on_at(NEW, oidc_allow_everybody=True), False),
    ],
)
def test_closed_team_reports_a_public_provider_that_admits_everybody(team_with, options, is_told):
    team = team_with(**options)
    assert team.problems() == []
    team.commit(set_closed(ADMIN, closed=True))
    assert team.problems() == [("sign_on_admits_all", None)] * is_told


def test_linked_account_with_a_password_and_no_refresh_token_is_reported_if_leavers_are_to_be_disabled(team_with):
    team = team_with(**sign_on_at(NEW, oidc_disable_leavers=True))
    team.commit(sign_on.Import(team.account("zoe"), NEW, "zoe").command())
    assert team.problems() == [("sign_on_unchecked", None)]
    team.commit(account_commands.disable(team.account("zoe"), ADMIN))
    assert team.problems() == []


def test_digest_of_sign_on_options_is_that_of_0_5_0_until_a_newer_option_is_set():
    config = Config(**sign_on_at(NEW))
    assert _sign_on_digest(config) == "8932593c" != _sign_on_digest(replace(config, oidc_disable_leavers=True))


def test_hint_names_the_options_that_differ(team_with, tmp_path):
    def report(**options):
        fields = Vitals(Config(**options), str(tmp_path), [], {}, Counters()).fields()
        return {"Options": decode_members(memoryview(encode_members({"1": fields})))["1"]["Options"]}

    team = team_with()
    team.reports |= {1: report(public_urls=[OLD, NEW]), 3: report(public_urls=[NEW, OLD])}
    assert hint(team, "options_differ") == ""
    team.reports[3] = report(public_urls=[NEW, OLD], login_attempts_max=3, upload_max_bytes=1000)
    assert hint(team, "options_differ").startswith("Nodes 1 and 3 differ in --login-attempts, --max-upload,")
    assert team.health()["Verdict"] == "ok"


def test_hint_names_the_node_that_runs_a_replaced_openssl_or_python(team_with, tmp_path):
    files = ["/usr/bin/python3.11", "/lib/libssl.so.3", "/lib/libz.so.1", "/chat/log/00000001-1.log"]
    lines = [f"7f00-7f01 r-xp 0 fe:00 1 {each} (deleted)" for each in files] + ["7f02-7f03 r-xp 0 /lib/libcrypto.so.3"]
    (tmp_path / "maps").write_text("\n".join(lines))
    assert replaced_code(tmp_path / "maps") == ["libssl", "python3.11"]
    team = team_with()
    assert hint(team, "restart_needed") == ""
    team.reports[2] = {"ReplacedCode": "libssl"}
    assert (hint(team, "restart_needed"), team.health()["Verdict"]) == ("Node 2 still runs the old libssl.", "ok")
