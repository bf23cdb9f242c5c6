"""The options of `raft-chat serve` for HTTPS by ACME, and their checks. Their names are fields of `Config`."""

from __future__ import annotations

import errno
import re
from collections.abc import Callable, Container
from typing import Any

import click

from raftchat.cli.dns_command_options import COMMAND, dns_command_options
from raftchat.cli.settings import option
from raftchat.config import Config
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.net.public_ports import HTTP_PORT, HTTPS_PORT, listening

_NAME = re.compile(r"([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?")
_NAME_MAX = 240
"""DNS allows 253 characters, and each node's name is longer than the shared one."""
PORT_TAKEN = "is in use by another program. Stop that; behind a proxy, use --public-urls instead"


class _DomainName(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    name = "name"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        name = str(value).strip().lower().removesuffix(".")
        if not name.isascii():
            self.fail(f"write {value!r} as DNS has it, with xn-- for each part that has other letters", param, ctx)
        if name and (not _NAME.fullmatch(name) or len(name) > _NAME_MAX):
            self.fail(f"{value!r} is not a name like chat.example.org, without https:// and port", param, ctx)
        return name


class _DirectoryUrl(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    name = "url"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if not re.fullmatch(r"https://[\w.:\[\]-]+(/\S*)?", url := str(value).strip(), re.ASCII):
            self.fail(f"{value!r} is not a URL like https://ca.example.org/acme/directory", param, ctx)
        return url


def domain_options[F: Callable[..., Any]](function: F) -> F:
    domain = option(
        "--domain",
        type=_DomainName(),
        default="",
        show_default=False,
        help="Serve HTTPS under this name on port 443, with certificates that the cluster gets and renews itself. Port "
        "80 redirects. It makes --auth required the default, and accepts the authority's terms of service. In a "
        "cluster, DNS also needs n1.NAME, n2.NAME and so on.",
    )
    directory = option(
        "--acme-directory",
        type=_DirectoryUrl(),
        default=Config().acme_directory,
        show_default=False,
        help="The directory URL of the ACME server for --domain. A private one may also need --ca-file.  [default: "
        "Let's Encrypt]",
    )
    return domain(directory(dns_command_options(function)))


def with_domain(options: dict[str, Any], typed: Container[str]) -> dict[str, Any]:
    """The options of `serve` with what --domain implies. `typed`: the names that were set. Raises UsageError."""
    if not (domain := options["domain"]):
        if "acme-directory" in typed:
            raise click.UsageError("--acme-directory needs --domain")
        if options["acme_dns_command"]:
            raise click.UsageError(f"--{COMMAND} needs --domain")
        return options
    if options["port"] in (HTTP_PORT, HTTPS_PORT):
        raise click.UsageError(f"--domain serves port {options['port']} itself: choose another --port, or leave it out")
    urls = tuple(dict.fromkeys((f"https://{domain}", *options["public_urls"])))
    return options | {"public_urls": urls, "auth": options["auth"] if "auth" in typed else "required"}


def check_ports(config: Config) -> None:
    """Workers bind them later. Raises NodeFailed with the remedy."""
    for port in (HTTP_PORT, HTTPS_PORT) if config.domain else ():
        try:
            for sock in listening(port, is_shared=False):
                sock.close()
        except OSError as error:
            why = {
                errno.EADDRINUSE: PORT_TAKEN,
                errno.EACCES: "needs root, or CAP_NET_BIND_SERVICE, which `raft-chat service install` provides. "
                "Start a container with --sysctl net.ipv4.ip_unprivileged_port_start=0",
            }.get(error.errno or 0, f"cannot be used: {error.strerror}")
            raise NodeFailed(CANNOT_START, f"--domain: port {port} {why}") from None
