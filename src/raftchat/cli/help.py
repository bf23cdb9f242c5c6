"""The layout of `--help`: commands and a node's options in groups, the usual ones first."""

from __future__ import annotations

from collections.abc import Iterator

import click

NODE_OPTION_GROUPS = {
    "Usual options": ("--id", "--cluster", "--port", "--host", "--data-dir", "--join", "--config"),
    "Joining": ("--join-token", "--join-token-file", "--peer-url"),
    "Access": ("--auth", "--local-setup", "--local-admin", "--allow-origins"),
    "Single sign-on": (
        *("--oidc-issuer", "--oidc-client-id", "--oidc-client-secret-file", "--oidc-allowed-groups"),
        *("--oidc-allowed-domains", "--oidc-admin-group", "--oidc-only", "--oidc-label", "--oidc-scopes"),
        *("--oidc-username-claim", "--oidc-name-claim", "--oidc-groups-claim", "--oidc-login-age"),
        *("--oidc-no-offline-access", "--oidc-disable-leavers", "--oidc-former-issuer"),
        *("--oidc-allow-everybody", "--oidc-token-age"),
    ),
    "HTTPS and proxies": (
        "--domain",
        "--acme-directory",
        *("--acme-dns-command", "--acme-dns-env-file", "--acme-dns-timeout"),
        "--tls-cert",
        "--tls-key",
        "--public-urls",
        "--trusted-proxies",
    ),
    "Outgoing calls": ("--ca-file", "--outgoing-proxy", "--outgoing-proxy-login-file", "--outgoing-proxy-resolves"),
    "Peer security": ("--cluster-key-file", "--peer-cert", "--peer-key", "--peer-ca"),
    "Limits": ("--max-upload", "--post-rate", "--connections-per-address", "--login-attempts", "--registrations"),
    "Retention": ("--max-age", "--max-messages", "--max-bytes", "--max-rooms", "--empty-room-age"),
    "Files in a bucket": ("--files-bucket", "--files-bucket-keys", "--files-cache", "--files-keep"),
    "Backups": ("--backup-dir", "--backup-keep", "--backup-overdue", "--after-backup", "--after-backup-timeout"),
    "Monitoring": ("--ping-url",),
    "Checking": ("--check",),
    "Logging": ("--log-format", "--log-level"),
    "Tuning": (
        *("--workers", "--election-timeout", "--heartbeat-interval", "--request-timeout"),
        *("--segment-size", "--delete-grace", "--leader-wait"),
    ),
}
_NAME_COLUMN_MAX = 18
"""A longer name gets a line of its own, so that 80 columns leave room for the text."""


class NodeCommand(click.Command):
    """A command whose help has its options in `NODE_OPTION_GROUPS`, and the rest after them."""

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        for title, records in self.groups(ctx):
            _write_section(formatter, title, records)

    def groups(self, ctx: click.Context) -> Iterator[tuple[str, list[tuple[str, str]]]]:
        """Yield the title of each group of options, with the name and the help text of each option in the group."""
        left = {option.opts[0]: record for option in self.get_params(ctx) if (record := option.get_help_record(ctx))}
        for title, flags in NODE_OPTION_GROUPS.items():
            yield title, [left.pop(flag) for flag in flags]
        yield "Other options", list(left.values())


def write_node_summary(formatter: click.HelpFormatter, usual_options: list[tuple[str, str]]) -> None:
    """Write a node's usual options in full, and only the names of the others."""
    (usual, _), *others = NODE_OPTION_GROUPS.items()
    _write_section(formatter, f"{usual} of a node", usual_options)
    with formatter.section("More options of a node (raft-chat serve --help explains them)"):
        for title, flags in others:
            _write_flags(formatter, title, flags)


def _write_section(formatter: click.HelpFormatter, title: str, records: list[tuple[str, str]]) -> None:
    with formatter.section(title):
        formatter.write_dl(records, col_max=_NAME_COLUMN_MAX)


def _write_flags(formatter: click.HelpFormatter, title: str, flags: tuple[str, ...]) -> None:
    """click would break a line at a hyphen inside a name."""
    line = f"  {title:{_NAME_COLUMN_MAX}} "
    margin = " " * len(line)
    for flag in flags:
        if len(f"{line} {flag}") > formatter.width:
            formatter.write(f"{line}\n")
            line = margin
        line += f" {flag}"
    formatter.write(f"{line}\n")
