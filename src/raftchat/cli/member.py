"""`raft-chat member …`: lists and changes the members of a cluster, over the REST API of any node."""

from __future__ import annotations

import contextlib
import json
from typing import Any

import click

from raftchat.cli import api
from raftchat.cli.api import example
from raftchat.cli.dns import echo_steps
from raftchat.cli.param_types import Number
from raftchat.cli.status import STATUS_FIELDS, table
from raftchat.console import terminal

EPILOG = f"""
\b
Examples:
  raft-chat member list
  raft-chat member invite
  raft-chat member invite --replace 3
  raft-chat member add 4 http://127.0.0.1:42379
  raft-chat member add 5 http://127.0.0.1:52379 --learner
  raft-chat member promote 5
  raft-chat member transfer 2
  raft-chat member remove 3 --json

Exit code 0 means that the change is committed. {api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""
INVITED = """
Run this on the new server, within an hour. Without systemd, write `serve` for
`service install`. Keep it secret: whoever uses it first gets all messages."""
NOT_TWO = "Do not stay at two servers: the chat stops if either fails."
ADDS = """
The new server becomes node {node}, unless another joins first. It copies all
messages and files, and then votes."""
REPLACES = """
The new server takes the place of node {node}, unless that is up again by then.
The old one is removed at that moment. The new one copies all messages and
files, and then votes."""
BUCKET = """
It leaves out the files in the bucket. The token lacks the bucket's keys.
Put them into a file there, and add --files-bucket-keys FILE to the command."""
NEW_ADDRESS = "If it has another address, correct your DNS records or your proxy afterwards."
DOWN = """
Node {node} is down. It still counts as a voter, so adding a server does not make
up for it. If it is lost, replace it instead:
  raft-chat member invite --replace {node}"""
STILL_DOWN = """
Node {node} is down. It still counts as a voter, so the new node does not make up
for it. If it is lost, remove it:
  raft-chat member remove {node}"""
KEEPS_SECRETS = """
Its disk still has all messages and the cluster's keys. Erase it. If you cannot,
change the cluster key, and with --domain run:
  raft-chat certificate order --force --revoke"""
LOCAL_ONLY = """
This cluster listens only on loopback, so the token works only on this machine:
  raft-chat serve --join-token TOKEN --port 22380
For other machines, a single node first needs a URL that they reach. Put this
machine's address in place of 10.0.0.1, restart the node, and invite again:
  raft-chat service install --cluster http://10.0.0.1:12379
  raft-chat restart
Without systemd, start it with that --cluster."""
NODE = Number(1, 2**62 - 1)


@click.group(epilog=EPILOG)
def member() -> None:
    """List and change the members of the cluster."""


json_option = click.option("--json", "as_json", is_flag=True, help="Print the change as a JSON object.")
force_option = click.option(
    "--force", is_flag=True, help="Go ahead although the other voters lack files. Those that only ID has may be lost."
)


def _change(url: str, path: str, method: str = "POST", body: bytes = b"") -> None:
    with api.exit_on_error():
        api.ask(url, path, method, body, api.CHANGE_TIMEOUT_S)


def _report(as_json: bool, text: str, done: dict[str, Any]) -> None:
    """Print the result. `done` uses the field names of `GET /raft`; its role is the requested one."""
    click.echo(json.dumps(done) if as_json else text)


@member.command("list", epilog=example("raft-chat member list", "raft-chat member list --json | jq '.[] | {ID, Lag}'"))
@api.url_option
@api.json_array_option
def list_members(url: str, as_json: bool) -> None:
    """List all members and their replication progress."""
    with api.exit_on_error():
        info = api.require_object(url, api.ask(url, "/raft"), *STATUS_FIELDS)
    click.echo(terminal.as_json(info["Members"]) if as_json else table(info))


@member.command(
    epilog=example(
        "raft-chat member invite",
        "raft-chat member invite --replace 3",
        "raft-chat member invite --json | jq -r .Token >join.token",
    ),
    short_help="Print the command with which one more server joins.",
)
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print the token as a JSON object.")
@click.option(
    "--replace",
    metavar="ID",
    type=NODE,
    help="The server takes the place of this member, which is down. That is removed only when the server joins.",
)
def invite(url: str, as_json: bool, replace: int | None) -> None:
    """Print the command with which one more server joins. Its token works once, within an hour."""
    with api.exit_on_error():
        path = "/raft/join-tokens" + (f"?replace={replace}" if replace else "")
        made = api.require_object(url, api.send(url, path, "POST"), "Token", "LocalOnly", "Voters", "Down", "DnsSteps")
    click.echo(json.dumps(made) if as_json else f"raft-chat service install --join-token {made['Token']}")
    click.echo(LOCAL_ONLY if made["LocalOnly"] else INVITED, err=True)
    if replace:
        click.echo(REPLACES.format(node=replace), err=True)
        if not made["DnsSteps"]:
            click.echo(NEW_ADDRESS, err=True)
    elif "Node" in made:
        click.echo(ADDS.format(node=int(made["Node"])), err=True)
    if _has_bucket(url):
        click.echo(BUCKET, err=True)
    if not replace and made["Voters"] == 1 and not made["LocalOnly"]:
        click.echo(NOT_TWO, err=True)
    for node in () if replace else made["Down"]:
        click.echo(DOWN.format(node=int(node)), err=True)
    echo_steps(made["DnsSteps"])


def _has_bucket(url: str) -> bool:
    """Whether the node has --files-bucket, which a join passes on. False if it cannot tell."""
    with contextlib.suppress(api.RequestFailed):
        found = api.require_object(url, api.ask(url, "/team/bucket"), "Node", "Members")
        return any(each["Bucket"] for each in found["Members"] if each["ID"] == found["Node"])
    return False


@member.command(
    epilog=example(
        "raft-chat member add 4 http://127.0.0.1:42379",
        "raft-chat --id 4 --join --port 42380 --cluster URL1,URL2,URL3,URL4",
        "raft-chat member add 5 http://127.0.0.1:52379 --learner",
        "raft-chat --id 5 --join --port 52380 --cluster URL1,URL2,,URL4,URL5",
        "",
        "URL1 to URL5 are the nodes' peer URLs; node 3 is gone in the last line.",
    )
)
@api.url_option
@json_option
@click.argument("node", metavar="ID", type=NODE)
@click.argument("peer_url", metavar="PEER_URL")
@click.option("--learner", is_flag=True, help="Add it as a non-voting member that is not promoted automatically.")
def add(url: str, node: int, peer_url: str, learner: bool, as_json: bool) -> None:
    """Add node ID, whose peers reach it at PEER_URL. Then start it with --join.

    The ID is the node's position in --cluster, so use the lowest free one. The ID of a removed node may be reused.
    """
    down = [] if learner or as_json else [other for other in _voters_down(url) if other != node]
    _change(url, f"/raft/{node}" + ("?role=learner" if learner else ""), body=peer_url.encode())
    later = "" if learner else "; it votes once it has caught up"
    done = {"Change": "add", "ID": node, "URL": peer_url, "Role": "learner" if learner else "voter"}
    _report(as_json, f"Node {node} is a member. Start it with --id {node} --join{later}.", done)
    if not as_json:
        click.echo("Give it the other nodes' options too.", err=True)
    for other in down:
        click.echo(STILL_DOWN.format(node=other), err=True)


def _voters_down(url: str) -> list[int]:
    """Return the voters to which the node has no connection. Empty if the request fails."""
    with contextlib.suppress(api.RequestFailed):
        members = api.require_objects(url, api.require_object(url, api.ask(url, "/raft"), "Members")["Members"], "ID")
        return [int(each["ID"]) for each in members if each.get("Role") == "voter" and each.get("Connected") is False]
    return []


@member.command(epilog=example("raft-chat member remove 3"), short_help="Remove node ID permanently.")
@api.url_option
@json_option
@force_option
@click.argument("node", metavar="ID", type=NODE)
def remove(url: str, node: int, force: bool, as_json: bool) -> None:
    """Remove node ID. The node stops, and cannot start again as that member."""
    from raftchat.net import dns_steps  # Imported late, because it loads asyncio, which is slow.

    # Asked first, because the node that answers may be the one that stops.
    domain, members = ("", set()) if as_json else _domain_and_members(url)
    _change(url, f"/raft/{node}" + ("?force=true" if force else ""), "DELETE")
    _report(as_json, f"Node {node} is no member any more.", {"Change": "remove", "ID": node})
    echo_steps(dns_steps.for_leaving(domain, [node], members - {node}))
    if not as_json:
        click.echo(KEEPS_SECRETS, err=True)


def _domain_and_members(url: str) -> tuple[str, set[int]]:
    """Return the cluster's --domain and its members' ids. Both are empty if the node does not tell them."""
    with contextlib.suppress(api.RequestFailed):
        members = api.require_objects(url, api.require_object(url, api.ask(url, "/raft"), "Members")["Members"], "ID")
        # The URL of the certificate authority may follow the name.
        domains = ((each.get("Options") or {}).get("Domain", "").partition(" ")[0] for each in members)
        return next(filter(None, domains), ""), {each["ID"] for each in members}
    return "", set()


@member.command(epilog=example("raft-chat member promote 5"))
@api.url_option
@json_option
@click.argument("node", metavar="ID", type=NODE)
def promote(url: str, node: int, as_json: bool) -> None:
    """Make learner ID a voter, once it has caught up."""
    _change(url, f"/raft/{node}/promote")
    _report(as_json, f"Node {node} is a voter.", {"Change": "promote", "ID": node, "Role": "voter"})


@member.command(epilog=example("raft-chat member demote 5"))
@api.url_option
@json_option
@force_option
@click.argument("node", metavar="ID", type=NODE)
def demote(url: str, node: int, force: bool, as_json: bool) -> None:
    """Make voter ID a learner."""
    _change(url, f"/raft/{node}/demote" + ("?force=true" if force else ""))
    _report(as_json, f"Node {node} is a learner.", {"Change": "demote", "ID": node, "Role": "learner"})


@member.command(
    epilog=example("raft-chat member transfer", "raft-chat member transfer 2"), short_help="Hand leadership over."
)
@api.url_option
@json_option
@click.argument("to", metavar="[ID]", type=NODE, required=False)
def transfer(url: str, to: int | None, as_json: bool) -> None:
    """Hand leadership over to node ID, or to the most up-to-date voter."""
    _change(url, "/raft/transfer", body=json.dumps({"To": to or 0}).encode())
    # The answer does not name the new leader, which may already have changed again.
    _report(as_json, f"Node {to} leads." if to else "Another node leads.", {"Change": "transfer", "Leader": to})
