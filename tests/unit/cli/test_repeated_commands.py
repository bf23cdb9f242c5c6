"""Commands warn of an unfinished replacement or a dead voter. A table of answers stands in for the node."""

import pytest
from click.testing import CliRunner

from raftchat.cli import api, certificate, member


def name(text, *, replacing):
    return {
        "Name": text,
        "ExpiresAt": "2030-01-01T00:00:00Z",
        "NextAttemptAt": None,
        "Error": "no",
        "Replacing": replacing,
    }


def invoke(monkeypatch, command, arguments, answer, typed=None):
    """Run a command against a node that always gives `answer`. Return the result, and the paths of its writes."""
    sent = []
    monkeypatch.setattr(
        api, "ask", lambda url, path, method="GET", *_: answer if method == "GET" else sent.append(path)
    )
    monkeypatch.setattr(api, "send", lambda url, path, *_: sent.append(path))
    return CliRunner().invoke(command, [*arguments, "--url", "http://127.0.0.1:1"], input=typed), sent


@pytest.mark.parametrize(
    ("flags", "revoking", "typed", "path"),
    [
        ([], [], "\n", "order"),
        ([], [], "n\n", "replace"),
        ([], [], None, "replace"),
        (["--revoke"], [], "\n", "replace"),
        (["--revoke"], [{"Name": "chat", "Error": "no"}], "\n", "order"),
    ],
    ids=["continued", "begun anew", "in a script", "now with revocation", "revocation continued"],
)
def test_repeated_force_offers_to_continue_the_certificate_replacement(monkeypatch, flags, revoking, typed, path):
    monkeypatch.setattr(certificate, "is_interactive", lambda: typed is not None)
    monkeypatch.setattr(certificate, "_POLL_S", 0)
    names = [name("chat", replacing=False), name("n2.chat", replacing=True)]
    answer = {"Paused": False, "Names": names, "Revoking": revoking}
    result, sent = invoke(monkeypatch, certificate.order, ["--force", *flags], answer, typed)
    assert (result.exit_code, sent) == (1, [f"/team/certificates/{path}"])


def test_certificate_list_keeps_a_path_on_one_line(monkeypatch):
    path = "/var/lib/raft-chat/dns-command-output.present"
    names = [name("chat", replacing=False) | {"Error": f"{'word ' * 10}{path}"}]
    result, _ = invoke(
        monkeypatch, certificate.list_certificates, [], {"Paused": False, "Names": names, "Revoking": []}
    )
    assert f"\n  {path}\n" in result.output


def test_member_add_names_a_dead_voter(monkeypatch):
    roles = {1: ("voter", True), 2: ("voter", False), 3: ("learner", False)}
    members = [{"ID": id, "Role": role, "Connected": is_up} for id, (role, is_up) in roles.items()]
    result, sent = invoke(monkeypatch, member.add, ["4", "http://127.0.0.1:2"], {"Members": members})
    assert (result.exit_code, sent) == (0, ["/raft/4"])
    assert ("member remove 2" in result.stderr, result.stderr.count("is down")) == (True, 1)
