"""`service install` leaves no option that names a file which the service cannot read."""

import os
import tempfile
from pathlib import Path

import pytest

from raftchat.cli import service_files, systemd
from tests.support.service_command import commands, invoke, options_of_the_node

__all__ = ["commands"]

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
SIGN_ON = "--oidc-issuer https://id.example.org --oidc-client-id chat --oidc-allowed-groups staff"


@pytest.fixture
def home(monkeypatch):
    """A folder that all may enter, and that the unit shows."""
    monkeypatch.setattr(service_files, "_HIDDEN", ())
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Path(folder)


def file_in(folder, mode=0o600):
    (path := folder / "file").write_text("text\n")
    path.chmod(mode)
    return path


@pytest.mark.parametrize("why", ["its mode", "its folder", "the unit hides it", None])
def test_a_secret_is_copied_if_the_service_cannot_read_it(home, monkeypatch, why):
    secret = file_in(home, 0o600 if why == "its mode" else 0o644)
    home.chmod(0o700 if why == "its folder" else 0o755)
    monkeypatch.setattr(service_files, "_HIDDEN", [home] if why == "the unit hides it" else [])
    said = invoke(f"service install {SIGN_ON} --oidc-client-secret-file {secret}").output
    used = Path(options_of_the_node()["oidc_client_secret_file"])
    assert (used, used.read_text()) == (systemd.CONFIG.parent / "oidc-client-secret" if why else secret, "text\n")
    assert ("gets a copy" in " ".join(said.split())) == bool(why)


@pytest.mark.parametrize("option", ["tls-cert", "tls-key", "peer-cert", "peer-key", "peer-ca"])
def test_a_certificate_that_the_service_cannot_read_is_refused_before_anything_changes(home, commands, option):
    assert "cannot read" in invoke(f"service install --{option} {file_in(home)}", 2).output
    assert (systemd.CONFIG.parent.exists(), commands) == (False, [])


def test_a_missing_file_and_a_wrong_certificate_are_refused(home):
    assert "No such file" in invoke(f"service install --ca-file {home}/typo", 2).output
    path = file_in(home, 0o644)
    assert "holds no certificate" in invoke(f"service install --tls-cert {path} --tls-key {path}", 2).output


def test_a_secret_of_a_configuration_that_root_has_copied_is_given_to_the_service(home):
    systemd.CONFIG.parent.mkdir(parents=True)
    systemd.CONFIG.write_text(f'outgoing-proxy-login-file = "{(login := file_in(systemd.CONFIG.parent))}"\n')
    assert f"Wrote {login}" in invoke("service install --id 1").output
    assert options_of_the_node()["outgoing_proxy_login_file"] == str(login)


@pytest.mark.parametrize(
    ("flags", "said"),
    [
        ("--oidc-issuer https://id.example.org", "also needs"),
        ("--tls-cert FILE", "go together"),
        ("--peer-ca FILE", "are for https://"),
        ("--request-timeout 1s", "election timeouts"),
        ("--domain chat.example.org --port 443", "choose another --port"),
    ],
)
def test_options_with_which_the_node_would_not_start_are_refused(home, flags, said):
    invoke("service install")
    before = systemd.CONFIG.read_text()
    assert said in invoke(f"service install {flags.replace('FILE', str(file_in(home, 0o644)))}", 2).output
    assert systemd.CONFIG.read_text() == before
