"""`raft-chat dns`: shows the DNS records of `--domain`, and which to add, change or delete."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from typing import Any

import click

from raftchat.cli import api, health, output
from raftchat.console import terminal
from raftchat.console.exits import RUNTIME

EPILOG = """
\b
Examples:
  raft-chat dns
  raft-chat dns --json | jq '.Records[] | select(.Action != "keep")'

Exit codes: 0 no record is known to be wrong, 1 one is wrong, port 443 is blocked, or the check has failed, 2 wrong
usage.
"""
_TIMEOUT_S = 90.0
_NO_DOMAIN = "This node has no --domain, so it knows of no DNS records. Behind a proxy, point your name at the proxy."
_UNKNOWN_ADDRESS = (
    "The nodes cannot know the addresses in <…>: a peer URL may be private, and NAT or a floating address may be in "
    "between. Your hosting provider shows them. IPv4 takes an A record, and IPv6 an AAAA record."
)
_VERDICTS = {
    "ok": "No wrong or missing record was found.",
    "wrong": "Correct this at your DNS provider, and run `raft-chat dns` again.",
    "unknown": "Not all records could be checked.",
}


@click.command(epilog=EPILOG, short_help="Show which DNS records to add, change or delete.")
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the node's answer as JSON.")
def dns(url: str, as_json: bool) -> None:
    """Show the DNS records that --domain needs, and those that exist. It changes nothing, and needs no leader."""
    if not as_json:
        output.echo("Looking up the names, and asking each address which node it is.", err=True)
    with api.exit_on_error():
        answer = api.ask(url, "/team/dns", timeout_s=_TIMEOUT_S)
        report = api.require_object(url, answer, "Domain", "Verdict", "Records", "Problems", "Notes", "PublicAccess")
    if as_json:
        click.echo(terminal.as_json(report))
    elif report["Domain"] is None:
        output.say(_NO_DOMAIN)
    else:
        _show(report)
    if report["Verdict"] != "ok":
        raise SystemExit(RUNTIME)


def echo_steps(steps: Sequence[str], *, err: bool = True) -> None:
    """Print the sentences of `net/dns_steps.py` as a list, if there are any."""
    if steps:
        from raftchat.net import dns_steps  # Imported late, because it loads asyncio, which is slow.

        output.say("", *dns_steps.as_list(steps), err=err)


def _show(report: dict[str, Any]) -> None:
    records = report["Records"]
    for name, group in groupby(records, lambda record: record["Name"]):
        output.echo(name)
        for record in group:
            line = f"  {record['Action']:8}{record['Type'] or '':6}{_addresses(record)}"
            output.echo(line.rstrip(), is_bad=record["Action"] != "keep")
            if record["Note"]:
                output.say(" " * 10 + record["Note"])
    to_write = [record for record in records if record["Action"] in ("add", "change")]
    # Where records are marked, the problems would only repeat them.
    paragraphs = [] if to_write or any(record["Action"] == "delete" for record in records) else report["Problems"]
    if not all(record["NewAddress"] for record in to_write):
        paragraphs = [_UNKNOWN_ADDRESS]
    access, verdict = report["PublicAccess"], _VERDICTS.get(report["Verdict"], "")
    if access["State"] == "blocked":
        *of_records, blocked = report["Problems"]
        paragraphs = [each for each in paragraphs if each != blocked]
        ending = [verdict, blocked] if of_records else [blocked]
    else:
        ending = [verdict, health.access_text(access)]
    for text in (*paragraphs, *report["Notes"], *ending):
        output.say("", text)


def _addresses(record: dict[str, Any]) -> str:
    """Format the address that a record has, the one that it should get, and whose that is."""
    old, node = record["Address"] or "", record["Node"]
    if record["Action"] not in ("add", "change"):
        return f"{old} (node {node})" if old and node else old
    new = f"{record['NewAddress']} (node {node})" if record["NewAddress"] else f"<public address of node {node}>"
    return f"{old} to {new}" if old else new
