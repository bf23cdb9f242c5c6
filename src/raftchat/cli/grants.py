"""Tells what a change of an account stops, and what goes on working. It writes to stderr, since scripts read stdout."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Iterator
from typing import Any

from raftchat.chat.accounts.grant_kinds import PERSONAL_KINDS
from raftchat.cli import api, output

Grants = list[dict[str, Any]]
_ACCOUNTS_SHOWN = 10
"""Whoever founded the team has let everybody in."""


def fetch(url: str, name: str | None) -> Grants:
    """`name`: None for one's own. Raises RequestFailed."""
    path = f"{'/me' if name is None else api.user_path(name)}/grants"
    return api.require_objects(url, api.ask(url, path), "ID", "Kind", "Description", "CreatedAt", "StoppedBy")


def line(grant: dict[str, Any]) -> str:
    text = f"{grant['ID']!s:<16} {str(grant['CreatedAt'] or '-')[:10]:<10}  {grant['Description']}"
    return text + " (to be confirmed)" * bool(grant.get("Suspended"))


@contextlib.contextmanager
def reported(
    url: str, name: str | None, change: str, heading: str = "Stopped:", *, without_passkeys: bool = False
) -> Iterator[None]:
    """Report after the change that the block makes. A list that fails must not keep anybody from locking an account."""
    try:
        before = fetch(url, name)
    except api.RequestFailed as error:
        yield
        output.echo(f"What the account made may still work, and cannot be listed: {error}", err=True)
        return
    yield
    grants = before
    # A thief may have made more meanwhile. The list fails if the account is deleted, or our own token has ended.
    with contextlib.suppress(api.RequestFailed):
        now = {grant["ID"]: grant for grant in fetch(url, name)}
        grants = [*now.values(), *(grant for grant in before if grant["ID"] not in now)]
    if change in ("disable", "delete"):  # These commands list the hooks themselves.
        grants = [grant for grant in grants if grant["Kind"] != "hook"]
    if without_passkeys:  # The block has removed them, which the change alone would not.
        grants = [grant for grant in grants if grant["Kind"] != "passkey"]
    stopped = [grant for grant in grants if change in grant["StoppedBy"]]
    suspendable = [grant for grant in stopped if grant.get("SuspendedByReset")]
    suspended = [grant for grant in suspendable if change == "reset" or grant["Kind"] not in PERSONAL_KINDS]
    _show(heading, [grant for grant in stopped if grant not in suspended])
    if suspended and change != "reset":
        _show("Suspended, since the leaver may have kept these:", [g | {"Suspended": False} for g in suspended])
        output.echo("If you trust one, or after you have replaced its secret: raft-chat user confirm ID", err=True)
    elif suspended:
        _show(
            "The reset suspends these, until their owner confirms them:", [g | {"Suspended": False} for g in suspended]
        )
        output.echo("The next login asks about them. Or run: raft-chat user confirm ID", err=True)
        if any(grant["Kind"] == "sign-on" for grant in suspended):
            output.say("Somebody who may use no password needs a reset link to confirm a sign-on.", err=True)
    left = [grant for grant in grants if grant not in stopped and not grant.get("Suspended")]
    accounts = [grant for grant in left if grant["Kind"] == "account"]
    shown = accounts if change == "delete" else accounts[:_ACCOUNTS_SHOWN]
    _show("Accounts that were let in (`raft-chat user revoke ID` disables one):", shown)
    if more := len(accounts) - len(shown):
        # A name that begins with a dash must not become an option.
        words = [] if not name else ["--", name] if name.startswith("-") else [name]
        output.echo(f"  and {more} older: raft-chat user grants {shlex.join(words)}", err=True)
    orphans = [grant for grant in left if grant.get("Orphaned")]
    _show("Without a maker (`raft-chat user revoke ID` ends one):", orphans)
    if secrets := [grant for grant in left if grant["Kind"] != "account" and not grant.get("Orphaned")]:
        if change == "reset":  # From feature level 7 on, a reset leaves none of these.
            output.echo("A thief may still get in: a reset suspends nothing until all nodes are upgraded.", err=True)
            output.echo("Revoke what you do not trust, or reset once more after the upgrade.", err=True)
        _show("Still working:", secrets)
        output.echo("Programs may depend on these. To end them:", err=True)
        output.echo(f"  raft-chat user revoke {shlex.join(str(grant['ID']) for grant in secrets)}", err=True)


def _show(heading: str, grants: Grants) -> None:
    if grants:
        output.echo(heading, err=True)
    for grant in grants:
        output.echo(f"  {line(grant)}", err=True)
