"""Real nodes and an authority that fails, limits and revokes as Let's Encrypt does: a proxy before `pebble`."""

import base64
import json
import os
import socket
import ssl
import time
from datetime import datetime

import pytest
from cryptography import x509

from tests.support.nodes.cluster import command, raft_chat
from tests.support.nodes.internet import DOMAIN, HUB, Internet, needs_internet
from tests.support.nodes.notices import INBOX, labels_in
from tests.support.nodes.starts import WITH_LIMITS, run_command
from tests.support.stand_ins import acme_proxy as acme
from tests.support.stand_ins.acme_proxy import problem
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(240), needs_internet]

QUICK = {"health_interval_ms": 200, "health_delay_ms": 2000, "disk_free_min_percent": 0}
ANSWERS = {
    "502": (acme.DIRECTORY, acme.bad_gateway),
    "lost login": (acme.LOGIN, acme.lost),
    "busy": (acme.NEW_ORDER, problem(503, "rateLimited", "Service busy; retry later.", 1)),
    "no authorization": (acme.AUTHORIZATION, problem(404, "malformed", "No such authorization")),
    "no order": (acme.ORDER, problem(404, "malformed", "No order for ID 1")),
    "bad nonce": (acme.CHALLENGE, problem(400, "badNonce", "JWS has an invalid anti-replay nonce")),
    "500": (acme.CHALLENGE, problem(500, "serverInternal", "Unable to update challenge")),
    "dropped": (acme.FINALIZE, acme.dropped),
    "lost finalization": (acme.FINALIZE, acme.lost),
    "no certificate": (acme.CERTIFICATE, problem(404, "malformed", "Certificate not found")),
}
MORE_ANSWERS = {
    "429": (acme.FINALIZE, problem(429, "rateLimited", "too many requests", 5)),
    "busy nonce": (acme.NONCE, problem(503, "rateLimited", "Service busy; retry later.", 5)),
    "lost order": (acme.NEW_ORDER, acme.lost),
    "lost challenge": (acme.CHALLENGE, acme.lost),
    "half a certificate": (acme.CERTIFICATE, acme.cut_short),
    "slow finalization": (acme.FINALIZE, acme.slow),
    "spoilt order": (acme.ORDER, acme.invalid("serverInternal", "Error finalizing order")),
}


class ProxiedInternet(Internet):
    """Its nodes reach the authority through `proxy`."""

    def __enter__(self):
        super().__enter__()
        with self.hub.entered():
            self.proxy = acme.AcmeProxy(HUB, self.directory / "acme.pem", self.directory / "acme-ca.pem")
        self._cleanup.callback(self.proxy.close)
        self.first = self.machines[0]
        self.dns.records[DOMAIN] = [self.first.address]
        return self

    def first_options(self):
        return [*super().first_options(), "--acme-directory", acme.DIRECTORY_URL]

    def install(self, *options, program=None):
        self.first.serve(*self.first_options(), *options, program=program or [*WITH_LIMITS, json.dumps(QUICK)])

    def wait_for_https(self):
        wait_for("HTTPS", lambda: self.is_served(self.first), 60)

    def served(self):
        trusting = ssl.create_default_context(cafile=self.roots)
        with (
            self.hub.entered(),
            socket.create_connection((self.first.address, 443), 15) as sock,
            trusting.wrap_socket(sock, server_hostname=DOMAIN) as tls,
        ):
            return x509.load_der_x509_certificate(tls.getpeercert(binary_form=True))

    def status_of(self, certificate):
        with self.hub.entered():
            answer = self.proxy.ask_pebble(
                "GET", f"/cert-status-by-serial/{certificate.serial_number:x}", {}, port=15000
            )
        return json.loads(answer.body)["Status"]

    def told(self, words):
        """The labels of the paragraphs in the administrator's notices that have these words, oldest first."""
        return labels_in(self.first.ask(INBOX), words)

    def refused(self, *arguments):
        """Run a command that must fail, and return its output on one line."""
        environment = os.environ | ({"RAFTCHAT_TOKEN": self.token} if self.token else {})
        line = [*self.first.inside, *raft_chat(), *arguments]
        done = run_command(line, env=environment, timeout=150)
        assert done.returncode == 1, done.stdout + done.stderr
        return " ".join((done.stdout + done.stderr).split())


def problem_with(machine, words):
    def found():
        return next((each for each in machine.ask("/team/health")["Problems"] if words in each["Detail"]), None)

    return wait_for(words, found, 60)


def serial_of(renewal_id):
    return int.from_bytes(base64.urlsafe_b64decode(renewal_id.partition(".")[2] + "=="), signed=True)


def past(renewal_id):
    return time.time() - 3600, time.time() - 1800


def test_first_certificate_arrives_through_ten_passing_errors_and_is_issued_once():
    with ProxiedInternet() as net:
        net.proxy.once = list(ANSWERS.values())
        net.install()
        net.wait_for_https()
        assert (net.proxy.once, net.issued()) == ([], 1)
        busy, again, *_ = net.proxy.requests(acme.NEW_ORDER)
        assert again.time_s - busy.time_s >= 1
        assert "Cannot get a certificate" not in net.first.node.said()


@pytest.mark.deep
@pytest.mark.parametrize("answer", MORE_ANSWERS)
def test_certificate_is_issued_once_within_a_minute_despite_an_acme_error(answer):
    with ProxiedInternet() as net:
        net.proxy.once = [MORE_ANSWERS[answer]]
        net.install()
        net.wait_for_https()
        assert (net.proxy.once, net.issued()) == ([], 1)
        assert "port 80" not in net.first.node.said().lower().partition("cannot get")[2]


@pytest.mark.deep
def test_order_that_is_processing_for_long_is_polled_at_the_authoritys_pace():
    with ProxiedInternet() as net:
        polls = []

        def processing(forward):
            answer = forward()
            if json.loads(answer.body)["status"] != "valid" or len(polls) == 4:
                return answer
            polls.append(time.time())
            return answer.changed(status="processing")._replace(headers=answer.headers | {"Retry-After": "3"})

        net.proxy.always[acme.ORDER] = processing
        net.install()
        net.wait_for_https()
        assert (polls[3] - polls[0] >= 9, net.issued()) == (True, 1)


@pytest.mark.deep
def test_issued_certificate_is_still_fetched_after_a_failed_attempt_a_crash_and_the_order_command():
    with ProxiedInternet() as net:
        net.proxy.always[acme.CERTIFICATE] = ANSWERS["no certificate"][1]
        net.install()
        found = problem_with(net.first, "not delivered it. Details: Certificate not found")
        assert "80" not in found["Remedy"]
        net.first.node.kill()
        net.proxy.always.clear()
        net.first.start()
        net.first.run("certificate", "order")
        net.wait_for_https()
        assert net.issued() == 1


@pytest.mark.deep
def test_rate_limit_of_four_names_is_one_problem_and_its_pause_outlasts_the_leader():
    with ProxiedInternet() as net:
        net.three()
        net.proxy.always[acme.NEW_ORDER] = problem(429, "rateLimited", "too many certificates (5)", 100_000)
        assert net.refused("certificate", "order", "--force").count("not replaced yet") == 4
        asked = net.proxy.requests(acme.NEW_ORDER)
        with net.fault("killed", old := net.leader()):
            other = net.machines[old.number % 3]
            wait_for("another leader", lambda: other.ask("/raft")["Leader"] not in (None, 0, old.number))
        found = problem_with(other, f"Also affected: n1.{DOMAIN}, n2.{DOMAIN}, n3.{DOMAIN}. A rate limit")
        next_at = other.ask("/team/certificates")["Names"][0]["NextAttemptAt"]
        assert datetime.fromisoformat(next_at).timestamp() >= asked[-4].time_s + 100_000
        assert f"The next attempt is on {next_at[:16].replace('T', ' ')} UTC" in found["Detail"]
        assert [code for code, _ in other.problems()].count("certificate_failing") == 1
        assert net.proxy.requests(acme.NEW_ORDER) == asked


@pytest.mark.sampled(2, group="certificates")
def test_revoked_certificate_is_told_once_while_caa_forbids_its_renewal_and_is_then_replaced():
    with ProxiedInternet(lifetime_s=1000) as net:
        revoked, usual = [], (time.time() + 700, time.time() + 760)
        net.proxy.window = lambda id: past(id) if serial_of(id) in revoked else usual
        net.install()
        net.wait_for_https()
        net.set_up()
        wait_for("a second request for advice", lambda: len(net.proxy.requests(acme.ADVICE)) > 1)
        next_at = net.first.ask("/team/certificates")["Names"][0]["NextAttemptAt"]
        assert usual[0] - 1 <= datetime.fromisoformat(next_at).timestamp() <= usual[1]

        net.proxy.always[acme.ORDER] = acme.invalid("caa", "CAA record for example.org prevents issuance")
        revoked.append(net.served().serial_number)
        found = problem_with(net.first, "Details: CAA record for example.org prevents issuance")
        assert ("CAA records" in found["Remedy"], "port 80" in str(found).lower()) == (True, False)
        assert serial_of(net.proxy.requests(acme.NEW_ORDER)[-1].payload["replaces"]) == revoked[0]
        wait_for("a notice", lambda: net.told("may be revoked"))

        net.proxy.once = [(acme.NEW_ORDER, problem(409, "alreadyReplaced", "it already has a replacement order"))]
        net.proxy.always.clear()
        net.first.run("certificate", "order")
        wait_for("its end", lambda: net.told("may be revoked") == ["Critical:", "Resolved."])
        assert (net.served().serial_number in revoked, net.issued(), net.first.problems()) == (False, 2, {})


@pytest.mark.deep
def test_ari_window_always_in_the_past_renews_once_and_not_after_a_restore():
    with ProxiedInternet() as net:
        net.proxy.window = past
        net.install()
        problem_with(net.first, "It is still new, so the cluster waits")
        assert net.issued() == 2
        command("backup", backup := net.directory / "backup", "--data-dir", net.first.node.data_dir)
        assert net.first.node.stop() == 0
        place = ["--data-dir", net.directory / "restored"]
        command("restore", backup, *place, "--cluster", "http://10.0.0.1:12379")
        net.proxy.seen.clear()
        net.install(*place)
        net.wait_for_https()
        assert "a drill must not revoke" in net.refused("certificate", "order", "--force", "--revoke")
        net.set_up()
        wait_for("a notice", lambda: net.told("renews no certificates"))
        assert net.proxy.seen == []
        net.first.run("certificate", "order")
        wait_for("a renewal", lambda: net.issued() == 3)


@pytest.mark.sampled(2, group="certificates")
def test_force_replaces_the_key_and_revoke_also_ends_all_older_certificates_and_the_account():
    with ProxiedInternet() as net:
        net.install()
        net.wait_for_https()
        net.set_up()
        first = net.served()
        assert "are not revoked" in net.first.run("certificate", "order", "--force")
        second = net.served()
        assert (second.public_key() != first.public_key(), net.status_of(first)) == (True, "Valid")

        net.proxy.once = [(acme.REVOKE, acme.lost), (acme.ACCOUNT, acme.lost)]
        assert "are revoked" in net.first.run("certificate", "order", "--force", "--revoke")
        assert [net.status_of(each) for each in (first, second, net.served())] == ["Revoked", "Revoked", "Valid"]
        assert net.proxy.requests(acme.ACCOUNT)[-1].payload["status"] == "deactivated"
        assert {each["What"] for each in net.first.ask("/audit")} >= {"replace certificates", "revoke certificates"}
        assert net.issued() == 3


@pytest.mark.deep
def test_revoke_also_ends_the_certificate_of_a_dropped_domain():
    with ProxiedInternet() as net:
        net.install()
        net.wait_for_https()
        old = net.served()
        assert net.first.node.stop() == 0
        net.dns.records["talk.example.org"] = [net.first.address]
        net.install("--domain", "talk.example.org")
        problem_with(net.first, "is not finished")
        net.first.run("domain", "drop", DOMAIN)
        assert net.status_of(old) == "Valid"
        net.first.run("certificate", "order", "--force", "--revoke")
        assert (net.status_of(old), net.issued()) == ("Revoked", 3)


@pytest.mark.deep
def test_revocation_that_fails_is_told_by_the_command_and_by_health():
    with ProxiedInternet() as net:
        net.install()
        net.wait_for_https()
        old = net.served()
        net.proxy.always[acme.REVOKE] = problem(503, "serverInternal", "down for maintenance", 600)
        assert f"{DOMAIN} not revoked yet" in net.refused("certificate", "order", "--force", "--revoke")
        assert problem_with(net.first, "down for maintenance")["Code"] == "revocation_failing"
        net.proxy.always.clear()
        net.first.run("certificate", "order")
        wait_for("health", lambda: not net.first.problems())
        assert net.status_of(old) == "Revoked"
