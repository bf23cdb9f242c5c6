"""Mail from real nodes: through a failover, an outage and a restore, and with Debian's Postfix."""

import contextlib
import json
from collections import Counter
from urllib.parse import urlsplit

import httpx2
import pytest

from tests.support.nodes import postfix
from tests.support.nodes.cluster import Cluster, command, with_limits
from tests.support.nodes.notices import INBOX, notices_in
from tests.support.nodes.own_machine import own_machine
from tests.support.nodes.people import PASSWORD, asked, register, token_of
from tests.support.stand_ins import mail_server
from tests.support.waiting import wait_for

ADA, ANN = "ada@example.org", "ann@example.org"
QUICK = {"health_interval_ms": 100, "health_delay_ms": 1000, "alarm_delay_ms": 2000, "disk_free_min_percent": 0}
QUICK |= {"mail_delay_ms": 1000, "mail_retry_ms": 1000, "leader_wait_max_ms": 1000}


class Team:
    """ada administers, through `node`."""

    def __init__(self, cluster, **limits):
        for node in cluster:
            with_limits(node, **QUICK | limits)
        self.cluster = cluster.start()
        self.node = (cluster.followers() or [cluster[1]])[0]
        register(self.node, "ada", Role="admin")
        self.token = token_of(self.node, "ada")

    def ask(self, method, path, body=None, token=None):
        answer = asked(self.node, method, path, self.token if token is None else token, body)
        assert answer.is_success, answer.text
        return answer.json() if answer.content else None

    def confirm_own_address(self, server):
        self.ask("POST", "/me/mail/address", {"Email": ADA, "Password": PASSWORD})
        self.ask("PUT", "/me/mail/address", {"Code": arrived(server, ADA, "Confirm").code})

    def problem(self):
        problems = self.ask("GET", "/team/health")["Problems"]
        return next((each["Detail"] for each in problems if each["Code"] == "mail_failing"), "")

    def failure_of_test(self):
        return asked(self.node, "POST", "/team/mail/test", self.token, {"To": ADA}).json().get("detail", "")


def arrived(server, address, words):
    return wait_for(f"{words} for {address}", lambda: [m for m in server.to(address) if words in m.subject], 20)[0]


def test_mail_outlasts_the_leader_reports_an_outage_and_stays_off_in_a_restored_copy(new_cluster, tmp_path):
    with mail_server.MailServer() as server:
        team = Team(cluster := new_cluster(3, "--workers", "1"))
        team.ask("PUT", "/team/mail", server.settings() | {"PerMinute": 600})
        team.confirm_own_address(server)
        leader, addresses = (
            cluster[team.ask("GET", "/raft")["Leader"]],
            [f"person{number}@example.org" for number in range(20)],
        )
        team.ask("POST", "/invites", {"Mail": addresses})
        wait_for("some invites", lambda: len(server.mails) > 5)
        leader.kill()
        wait_for("all invites", lambda: {mail.to for mail in server.mails} >= set(addresses), 60)
        assert all(len({(mail.id, mail.code) for mail in server.to(each)}) == 1 for each in addresses)
        arrived(server, ADA, f"Node {leader.id}")

        command("backup", backup := tmp_path / "backup", "--data-dir", team.node.data_dir)
        next(node for node in cluster if node not in (leader, team.node)).kill()
        assert "cannot reach server" in arrived(server, ADA, "takes no posts").text
        assert team.node.stop() == 0
        files = [*(each for each in backup.rglob("*") if each.is_file()), *(node.output for node in cluster)]
        secrets = mail_server.PASSWORD.encode(), server.to(addresses[0])[0].code.encode()
        assert not [each for each in files for secret in secrets if secret in each.read_bytes()]

        (team.node,) = copy = new_cluster(1, "--workers", "1")
        said = command("restore", backup, "--cluster", copy.peers[0], "--data-dir", team.node.data_dir)
        assert "turned off: mail" in said
        copy.start()
        team.token, sent = token_of(team.node, "ada"), len(server.mails)
        assert asked(team.node, "POST", "/login/forgot", body={"User": "ada"}).json()["code"] == "mail_off"
        team.ask("PUT", "/team/mail", {"On": True, "Password": mail_server.PASSWORD})
        team.ask("POST", "/login/forgot", {"User": "ada"})
        assert [arrived(server, ADA, "Your password")] == server.mails[sent:]


@pytest.fixture
def cleanup():
    with contextlib.ExitStack() as stack:
        stack.enter_context(own_machine())
        yield stack


@pytest.fixture
def server(cleanup):
    return cleanup.enter_context(postfix.postfix())


def settings_for(team):
    url = f"smtp://{postfix.USER}:{postfix.PASSWORD}@{postfix.HOST}:{postfix.PORT}"
    return {"URL": url, "From": "chat@example.org", "Address": team.node.url, "PerMinute": 6000}


def not_sent(team):
    return [notice for notice in notices_in(team.ask("GET", INBOX)) if "Not sent" in notice]


@pytest.mark.deep
@pytest.mark.parametrize("step", ["RCPT", "DATA", "END"])
def test_sender_that_postfix_blocks_keeps_its_mails_and_a_bad_address_holds_up_nobody(cleanup, server, step):
    team = Team(cleanup.enter_context(Cluster(1, "--workers", "1", "--ca-file", str(server.authority.path))))
    team.ask("PUT", "/team/mail", settings_for(team))
    server.start(blocked_at=step)
    addresses = [f"person{number}@example.org" for number in range(6)]
    team.ask("POST", "/invites", {"Mail": addresses})
    assert "Account suspended" in wait_for("the problem", team.problem)
    wait_for("each is refused twice", lambda: all(server.log().count(f"to=<{each}>") > 1 for each in addresses), 60)
    assert (team.ask("GET", "/team/mail")["Waiting"], len(team.ask("GET", "/invites")), not_sent(team)) == (6, 6, [])

    server.stop()
    server.start()
    team.ask("POST", "/invites", {"Mail": ["nobody@example.org", ANN]})
    wait_for("all invites", lambda: {mail.to for mail in server.mails} == {*addresses, ANN}, 60)
    register(team.node, "person0", Invite=server.to(addresses[0])[0].code)
    (told,) = wait_for("ada is told", lambda: not_sent(team))
    assert ("nobody@example.org" in told, "User unknown" in told) == (True, True)
    wait_for("the problem ends", lambda: not team.problem())


@pytest.mark.deep
def test_postfix_without_tls_gets_mail_once_an_administrator_allows_it(cleanup, server):
    team, url = Team(cleanup.enter_context(Cluster(1, "--workers", "1"))), f"smtp://{postfix.HOST}:{postfix.RELAY_PORT}"
    server.start()
    team.ask("PUT", "/team/mail", settings_for(team) | {"URL": url})
    team.ask("POST", "/invites", {"Mail": [ANN]})
    assert "?tls=off" in wait_for("the problem", team.problem)
    team.ask("PUT", "/team/mail", {"URL": f"{url}?tls=off"})
    arrived(server, ANN, "invited")


@pytest.mark.deep
def test_postfix_delivers_each_kind_of_mail_and_its_refusals_reach_the_right_person(cleanup, server):
    team = Team(cleanup.enter_context(Cluster(1, "--ca-file", str(server.authority.path))))
    team.ask("PUT", "/team/mail", settings_for(team) | {"Password": "wrong"})
    assert "Connection refused" in team.failure_of_test()
    server.authority.issue("mail", "other.example.org")
    server.start()
    assert "certificate is not accepted: IP address mismatch" in team.failure_of_test()
    server.stop()
    server.authority.issue("mail", postfix.HOST)
    server.start("grey@example.org 450 4.2.0 Greylisted\n")
    addresses = ["grey@example.org", "nobody@example.org", ANN]
    team.ask("POST", "/invites", {"Mail": addresses, "Language": "de"})
    assert "535 5.7.8" in wait_for("the problem", team.problem)
    team.ask("PUT", "/team/mail", {"Password": postfix.PASSWORD})

    register(team.node, "ann", Invite=wait_for("the invite", lambda: server.to(ANN))[0].code)
    (told,) = wait_for("ada is told", lambda: not_sent(team))
    assert ("User unknown" in told, "Greylisted" in told) == (True, False)
    server.stop()
    server.start()
    wait_for("the greylisted invite", lambda: server.to("grey@example.org"), 60)

    team.ask("POST", "/login/forgot", {"User": ANN}, "")
    reset = {"Code": arrived(server, ANN, "Your password").code, "Password": "another long password"}
    ann = team.ask("POST", "/login/reset", reset, "")["Token"]
    message = team.ask("POST", "/rooms/general", {"Message": "@ann Grüße\n.\nMAIL FROM:<x@example.org>"})["ID"]
    missed = arrived(server, ANN, "unread")
    assert urlsplit(missed.links[0]).fragment == f"/general/{message}"
    assert "> @ann Grüße\n> .\n> MAIL FROM" in missed.text
    httpx2.post(missed.message["List-Unsubscribe"].strip("<>"), data={"List-Unsubscribe": "One-Click"})
    assert not team.ask("GET", "/me/mail", token=ann)["Missed"]
    assert not team.problem()


@pytest.mark.deep
@pytest.mark.timeout(400)
def test_mention_of_2000_people_costs_one_mail_each_and_few_wait_while_postfix_is_down(cleanup, server, tmp_path):
    cluster = cleanup.enter_context(Cluster(1, "--workers", "1", "--ca-file", str(server.authority.path)))
    people = [f"person{number}" for number in range(2000)]
    lines = [{"Account": name, "Mail": {"Confirmed": f"{name}@example.org", "Missed": True}} for name in people]
    members = [{"User": name, "Joined": True} for name in people]
    lines = [{"Export": 1, "Opened": True}, *lines, {"Room": "all", "Kind": "public", "Members": members}]
    (export := tmp_path / "team.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    command("import", "jsonl", export, "--data-dir", cluster[1].data_dir, "--cluster", cluster.peers[0])
    team = Team(cluster)
    team.ask("PUT", "/team/mail", settings_for(team))
    team.ask("POST", "/rooms/all", {"Message": "@all the first"})
    wait_for("the problem", team.problem)
    assert 0 < team.ask("GET", "/team/mail")["Waiting"] <= 200
    server.start()
    wait_for("all mails", lambda: len(server.mails) >= 2000 and not team.ask("GET", "/team/mail")["Waiting"], 300, 1)
    assert Counter(Counter(mail.to for mail in server.mails).values()) == {1: 2000}
