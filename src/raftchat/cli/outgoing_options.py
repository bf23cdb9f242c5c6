"""The options of `raft-chat serve` for calls to other servers. Their names are fields of `Config`."""

from __future__ import annotations

import os
import re
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import click

from raftchat.cli.param_types import GivenPath
from raftchat.cli.settings import option
from raftchat.common import text_files
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.net.certificates import outgoing_context


class ProxyUrl(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    name = "url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if value == "":
            return ""
        # Imported late: it is rarely needed, and would delay every start.
        from raftchat.chat.addresses import target_of

        if "@" in str(value):
            self.fail("other users could read a password here; put it into --outgoing-proxy-login-file", param, ctx)
        with suppress(ValueError):
            if (proxy := target_of(str(value))).scheme == "http" and proxy.path == "/":
                return str(value)
        self.fail("write it like http://proxy.example.org:3128", param, ctx)


class _PingUrl(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    name = "url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if value == "":
            return ""
        from raftchat.chat.addresses import target_of  # Imported late, as above.

        with suppress(ValueError):
            target_of(str(value)).host.encode("idna")  # This refuses a name with an empty or overlong part.
            return str(value)
        # The value is a secret, so the error does not quote it.
        self.fail("write it like https://monitor.example.org/ping/KEY, without spaces, password or #", param, ctx)


def _absolute(ctx: click.Context, param: click.Parameter, path: str | None) -> str:
    return os.path.abspath(path) if path else ""


def outgoing_options[F: Callable[..., Any]](function: F) -> F:
    for add in reversed(
        [
            option(
                "--ca-file",
                type=GivenPath(dir_okay=False),
                callback=_absolute,
                help="PEM file of further authorities for hooks, pushes, mail, pings, previews, sign-on, ACME "
                "and the bucket.",
            ),
            option(
                "--outgoing-proxy",
                type=ProxyUrl(),
                default="",
                show_default=False,
                help="HTTP proxy by which hooks, pushes, pings, previews, sign-on, ACME and requests to the bucket "
                "reach public addresses.",
            ),
            option(
                "--outgoing-proxy-login-file",
                type=GivenPath(dir_okay=False),
                callback=_absolute,
                help="File with user:password for that proxy.",
            ),
            option(
                "--outgoing-proxy-resolves",
                is_flag=True,
                help="For HTTPS, give that proxy the host's name instead of the address that the node has checked. The "
                "proxy must then refuse internal addresses itself.",
            ),
            option(
                "--ping-url",
                type=_PingUrl(),
                default="",
                show_default=False,
                help="Secret URL of a monitor such as Healthchecks or Uptime Kuma. The node requests it each minute "
                "while it takes posts, unless its public address is known to be blocked.",
            ),
        ]
    ):
        function = add(function)
    return function


def check_outgoing(config: Config) -> None:
    """Find at the start what would make every call fail. Raises UsageError, BadCertificate or NodeFailed."""
    login_file = config.outgoing_proxy_login_file
    if not config.outgoing_proxy and (login_file or config.outgoing_proxy_resolves):
        raise click.UsageError("--outgoing-proxy-login-file and --outgoing-proxy-resolves need --outgoing-proxy")
    if config.ca_file:
        outgoing_context(config.ca_file)
    try:
        if login_file and not re.fullmatch(".+:.*", text_files.read(login_file).strip()):
            raise text_files.Unreadable(f"{login_file} must have one line, user:password")
    except text_files.Unreadable as error:
        raise NodeFailed(CANNOT_START, f"--outgoing-proxy-login-file: {error}") from None
