"""The options for single sign-on, as flags, in the environment and in the settings file."""

from __future__ import annotations

import tempfile
from pathlib import Path

import click
import pytest

from raftchat.cli.serve import serve
from raftchat.cli.sign_on_options import check_sign_on, settings_of
from raftchat.config import Config
from raftchat.console.exits import NodeFailed

NEEDED = ["--oidc-issuer", "https://login.example.org/", "--oidc-client-id", "chat", "--oidc-client-secret-file", "s"]


def config_of(*arguments: str) -> Config:
    options = settings_of(serve.make_context("serve", list(arguments)).params)
    return Config(**{name: value for name, value in options.items() if name.startswith("oidc_")})


def test_flags_environment_and_file_set_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert config_of() == Config()
    (tmp_path / "node.toml").write_text('oidc-allowed-groups = ["cn=staff,dc=example"]\noidc-only = true\n')
    monkeypatch.setenv("RAFTCHAT_OIDC_ALLOWED_DOMAINS", "@example.org, example.com")
    config = config_of("--config", str(tmp_path / "node.toml"), *NEEDED, "--oidc-login-age", "8h")
    assert config == Config(
        oidc_issuer="https://login.example.org/",
        oidc_client_id="chat",
        oidc_client_secret_file=str(Path("s").absolute()),
        oidc_allowed_groups=("cn=staff,dc=example",),
        oidc_allowed_domains=("example.org", "example.com"),
        oidc_only=True,
        oidc_login_age_ms=8 * 3_600_000,
    )


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--oidc-only"], "also needs --oidc-issuer"),
        (NEEDED[:4], "also needs --oidc-client-secret-file"),
        ([*NEEDED, "--oidc-issuer", "http://login.example.org"], "must begin with https://"),
        ([*NEEDED, "--oidc-issuer", "https://example.org/.well-known/openid-configuration"], "is not an issuer"),
        ([*NEEDED, "--oidc-allowed-groups", ""], "has an empty name"),
        ([*NEEDED, "--oidc-login-age", "0"], "at least 1m"),
        ([*NEEDED, "--oidc-token-age", "0"], "at least 1m"),
        ([*NEEDED, "--oidc-allow-everybody", "--oidc-allowed-groups", "staff"], "give either"),
        ([*NEEDED, "--oidc-disable-leavers", "--oidc-no-offline-access"], "needs refresh tokens"),
    ],
)
def test_incomplete_or_unsafe_options_are_refused(arguments: list[str], message: str) -> None:
    with pytest.raises(click.UsageError, match=message):
        config_of(*arguments)


def test_node_needs_its_secret(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    config = config_of(*NEEDED, "--oidc-client-secret-file", str(tmp_path / "secret"))
    with pytest.raises(NodeFailed, match="--oidc-client-secret-file"):
        check_sign_on(config)
    (tmp_path / "secret").write_text("secret\n")
    check_sign_on(config)
    assert not caplog.text


@pytest.mark.parametrize(("mode", "is_told"), [(0o644, True), (0o640, False)])
def test_node_warns_of_a_world_readable_client_secret(
    mode: int, is_told: bool, caplog: pytest.LogCaptureFixture
) -> None:
    with tempfile.NamedTemporaryFile(dir="/tmp", buffering=0) as secret:  # Others may not enter `tmp_path`.
        secret.write(b"secret")
        Path(secret.name).chmod(mode)
        check_sign_on(config_of(*NEEDED, "--oidc-client-secret-file", secret.name))
    assert ("chmod 600" in caplog.text) == is_told
