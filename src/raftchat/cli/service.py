"""`raft-chat service`: installs a node as a systemd service with nightly backups, and removes the service again."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import shutil
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import click

from raftchat.cli import (
    backed_up_options,
    bucket_install,
    dns_command_options,
    installed,
    output,
    service_files,
    systemd,
)
from raftchat.cli.installed import NODE_OPTIONS
from raftchat.cli.join_options import (
    JOIN_OPTIONS,
    needs_new_key,
    new_key,
    refuse_with_token,
    require_empty,
    require_same_url,
    token_of,
)
from raftchat.cli.joining import Join
from raftchat.cli.param_types import GivenPath
from raftchat.cli.serve import check_combination, check_id
from raftchat.cli.settings import SECRET_OPTION
from raftchat.common import text_files
from raftchat.console.exits import NodeFailed
from raftchat.datadir import identity, joined
from raftchat.datadir.errors import explain_os_error
from raftchat.datadir.ownership import as_node_failure
from raftchat.net.dialling import resolve_blocking
from raftchat.net.join_token import JoinToken
from raftchat.peers import key_file, nat, peer_port

START_WAIT_S = 20.0
"""A node that cannot start ends sooner. One that waits for the other members may take any time."""
SETUP_WAIT_S = 4.0
"""How long a node that is ready may take to log its setup link. A team with an administrator has none."""
ONLY_IF_NEW = {"leader-wait": "15s"}
"""The options that a new installation gets. Scripts around an older one may rely on their absence."""
_OF_BACKUP_UNIT = {"after-backup", "after-backup-timeout"}
"""The options that each nightly backup reads anew."""
CONFIG_HEAD = "# `raft-chat serve --help` explains the options. After a change: raft-chat restart\n"
EPILOG = f"""
\b
Examples:
  raft-chat service install --domain chat.example.org \\
    --cluster http://10.0.0.1:12379
  raft-chat service install --join-token rcjoin-…
  raft-chat service install --options-from best   replace a lost server
  raft-chat service install --workers 2           later: change one option

\b
Files:
  {systemd.CONFIG!s:32}the node's options
  {systemd.KEY!s:32}the cluster key
  {systemd.DNS_ENV!s:32}the copy of --acme-dns-env-file
  {systemd.BUCKET_KEYS!s:32}the copy of --files-bucket-keys
  {systemd.DATA!s:32}the default of --data-dir
  {systemd.BACKUPS!s:32}the backups of the last seven nights
"""


def _as_typed(option: click.Option) -> click.Option:
    """A node's option without default and conversion, so that the file gets `30d` and not milliseconds."""
    kind = option.type if isinstance(option.type, GivenPath) else None
    envvar = option.envvar if option.opts[0].removeprefix("--") in JOIN_OPTIONS else None
    # With is_flag=False, click would ignore an option whose value is missing.
    return click.Option(option.opts, type=kind, is_flag=option.is_flag or None, hidden=True, envvar=envvar)


@click.group(epilog=EPILOG)
def service() -> None:
    """Install or remove the systemd service."""


@service.command(
    epilog=EPILOG,
    short_help="Install and start a node, with nightly backups.",
    params=[_as_typed(option) for option in NODE_OPTIONS.values()],
)
@click.option(
    "--options-from",
    metavar="BACKUP",
    type=GivenPath(exists=True),
    help="Take the options that this backup records, unless they are given here. A new node then awaits its restore.",
)
@click.option("--dry-run", is_flag=True, help="Only print the files, without secrets. Not with a join token.")
def install(options_from: str | None, dry_run: bool, **given: str | bool | None) -> None:
    """Create the account raft-chat, the configuration and the units, and start the node. Needs root.

    Takes the options of a node (raft-chat serve --help). A later call keeps the options that it does not name, and
    does not restart a running node.
    """
    with _as_click_error():
        stored, named = installed.options(), _named(given)
        token, peer_url = token_of(*(named.pop(name, None) for name in JOIN_OPTIONS))
        if options_from is not None:
            if token is not None:
                raise click.UsageError("a join token brings the cluster's options: leave out --options-from")
            named = backed_up_options.take(options_from, named) | named
        options = {"data-dir": str(systemd.DATA)} | (stored if systemd.has_config() else ONLY_IF_NEW) | named
        _check(options)
        secrets, join = _dns_command_files(named, dry_run=dry_run), None
        secrets |= bucket_install.prepare(options, named, stored, joins=token is not None, dry_run=dry_run)
        options |= named
        if not dry_run:
            _require_installable()
            own_key = [Path(named["cluster-key-file"])] if "cluster-key-file" in named else []
            secrets |= service_files.make_readable(options, [*secrets, *own_key])
            named = {name: options[name] for name in named}
        if token is None:
            _refuse_new_conflict(stored, options)
        if token is not None:
            refuse_with_token(list(named))
            if (join := _join(token, peer_url, options["data-dir"], dry_run=dry_run)) is not None:
                output.echo(f"Asking the cluster at {token.urls[0]}.")
                options, secrets = options | join.run() | named, secrets | join.files
                _check(options)
                secrets |= bucket_install.after_join(options, secrets.get(systemd.BUCKET_KEYS))
                output.echo(f"This server is node {options['id']} of the cluster.")
        elif "cluster-key-file" in named:
            secrets[systemd.KEY], options["cluster-key-file"] = _key(named["cluster-key-file"]), str(systemd.KEY)
        elif key := _first_key(options):
            secrets[systemd.KEY], options["cluster-key-file"] = key, str(systemd.KEY)
        if options.get(dns_command_options.COMMAND) and not options.get("domain") and token is None:
            raise click.UsageError(f"--{dns_command_options.COMMAND} needs --domain")
        texts = systemd.units(options["data-dir"])
        if options != stored:
            texts[systemd.CONFIG] = _config_text(options, hides_secrets=dry_run)
        if dry_run:
            for path, text in texts.items():
                click.echo(f"==> {path}\n{text}")
        else:
            new = _install(texts, secrets, Path(options["data-dir"]), join)
            changed = {name for name in options if options[name] != stored.get(name)}
            if options_from is not None and not Path(options["data-dir"], identity.FILE_NAME).exists():
                _await_restore(new, options_from if os.path.isdir(options_from) else "BACKUP")
            else:
                _start(new, has_joined=token is not None, needs_restart=not changed or not changed <= _OF_BACKUP_UNIT)
            for note in _nat_notes(options) if join is None else join.notes:
                output.say("", *note.splitlines(), err=True)


@service.command(epilog="\b\nExamples:\n  raft-chat service uninstall", short_help="Remove the service; keep the data.")
def uninstall() -> None:
    """Stop the node and remove the units. Data, backups, configuration and account stay. Needs root."""
    _require_root_and_systemd()
    present = [name for name in systemd.UNITS if (systemd.UNIT_DIRECTORY / name).exists()]
    if not present:
        output.echo("The service is not installed.")
        return
    with _as_click_error():
        backups = systemd.backups_folder()
        if systemd.is_running():
            systemd.run("systemctl", "stop", *present)
        systemd.run("systemctl", "disable", *present)
        for name in present:
            (systemd.UNIT_DIRECTORY / name).unlink()
        if systemd.is_running():
            systemd.run("systemctl", "daemon-reload")
    output.echo(f"Removed the service. The data directory, {backups} and {systemd.CONFIG.parent} stay.")


@contextlib.contextmanager
def _as_click_error() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise click.ClickException(explain_os_error(error)) from None
    except NodeFailed as error:
        raise click.ClickException(str(error)) from None


def _config_text(options: dict[str, Any], *, hides_secrets: bool) -> str:
    """Write the configuration file. A hidden value is not valid TOML, so no node can start with it by mistake."""
    text = CONFIG_HEAD
    for name, value in options.items():
        is_hidden = hides_secrets and value and SECRET_OPTION.match(name)
        text += f"{name} = {'(hidden)' if is_hidden else json.dumps(value, ensure_ascii=False)}\n"
    return text


def _named(given: dict[str, str | bool | None]) -> dict[str, Any]:
    """The options of this command line, as the file has them."""
    named: dict[str, Any] = {}
    for name, option in NODE_OPTIONS.items():
        value = given[name.replace("-", "_")]
        if isinstance(value, str) and isinstance(option.type, GivenPath):
            named[name] = value and os.path.abspath(value)
        elif isinstance(value, str) and isinstance(option.type, click.IntRange) and re.fullmatch("[0-9]+", value):
            named[name] = int(value)
        elif value not in (None, False):
            named[name] = value
    return named


def _check(options: dict[str, Any]) -> None:
    """Raise UsageError for a value that the node would refuse."""
    context = click.get_current_context()
    defaults = {name: NODE_OPTIONS[name].default for name in ("id", "cluster")}
    values = {name: NODE_OPTIONS[name].type_cast_value(context, value) for name, value in (defaults | options).items()}
    check_id(values["id"], values["cluster"])


def _refuse_new_conflict(stored: dict[str, Any], options: dict[str, Any]) -> None:
    """Refuse options that do not go together. If the stored ones already do not, a drop-in may have the rest."""

    def check(values: dict[str, Any]) -> None:
        check_combination({str(NODE_OPTIONS[name].name): value for name, value in values.items()})

    try:
        check(stored)
    except click.UsageError:
        return
    try:
        check(options)
    except click.UsageError as error:
        raise click.UsageError(error.message) from None  # With this command's usage, not that of `serve`.


def _dns_command_files(named: dict[str, Any], *, dry_run: bool) -> dict[Path, bytes]:
    """Check the program for DNS-01. Return the service's copy of its variables, and make `named` refer to that."""
    files = {}
    if path := named.get(dns_command_options.ENV_FILE):
        files[systemd.DNS_ENV] = dns_command_options.env_file_content(path)
        named[dns_command_options.ENV_FILE] = str(systemd.DNS_ENV)
    if program := named.get(dns_command_options.COMMAND):
        dns_command_options.require_program(program)
        if not dry_run:
            _require_installable()
            user = systemd.account()
            dns_command_options.require_runnable_by(program, user.pw_name, user.pw_uid, user.pw_gid)
    return files


def _nat_notes(options: dict[str, Any]) -> list[str]:
    """Repeat the node's warning that it assumes NAT, because a mistyped public address looks the same."""
    if "cluster" not in options or options.get("join"):
        return []
    cluster = NODE_OPTIONS["cluster"].type_cast_value(click.get_current_context(), options["cluster"])
    url = cluster[int(options.get("id", 1)) - 1]
    with contextlib.suppress(OSError):
        addresses = resolve_blocking(str(urlsplit(url).hostname), 0)
        if not any(map(nat.is_own, addresses)) and any(nat.may_be_forwarded(each, joins=False) for each in addresses):
            return [f"{peer_port.nat_note(url)}."]
    return []


def _join(token: JoinToken, peer_url: str | None, data_dir: str, *, dry_run: bool) -> Join | None:
    """Prepare to join with `token`. Return None if it has installed the node already.

    Whatever could fail after the token is used up is checked first.
    """
    if dry_run:
        raise click.UsageError("--dry-run cannot show the files without using up the token")
    _require_installable()
    state = joined.load(systemd.CONFIG.parent)
    if state is not None and state.options and state.token == token.digest:
        require_same_url(state.options, peer_url)
        return None
    with as_node_failure(data_dir):
        require_empty(data_dir)
    systemd.units(data_dir)
    systemd.create_owned_directory(Path(data_dir), systemd.account())
    systemd.make_directory(systemd.CONFIG.parent)
    return Join(systemd.CONFIG.parent, token, peer_url)


def _first_key(options: dict[str, Any]) -> bytes:
    """The key of a node that names none, or nothing. It goes to /etc, so that it outlasts a restore of the data."""
    if options.keys() & {"cluster-key-file", "peer-cert"} or "cluster" not in options:
        return b""
    if os.path.exists(own := os.path.join(options["data-dir"], joined.KEY_NAME)):
        return _key(own)
    cluster = NODE_OPTIONS["cluster"].type_cast_value(click.get_current_context(), options["cluster"])
    return new_key() if needs_new_key(options["data-dir"], cluster) else b""


def _key(path: str) -> bytes:
    """The file's content, once it is known to hold keys. It may belong to the user who copied it to this machine."""
    try:
        with open(path, "rb") as file:
            data = file.read(key_file.FILE_SIZE_MAX_BYTES + 1)
    except OSError as error:
        raise click.UsageError(f"--cluster-key-file: {text_files.explain(path, error)}") from None
    key_file.parse(data, path)
    return data


def _require_root_and_systemd() -> None:
    if os.geteuid() != 0:
        raise click.ClickException("Only root can change services: run this command with sudo.")
    if shutil.which("systemctl") is None:
        raise click.ClickException("This machine has no systemd. Let its service manager run `raft-chat serve`.")


def _require_installable() -> None:
    _require_root_and_systemd()
    unit = systemd.UNIT_DIRECTORY / systemd.NODE
    if unit.exists() and str(systemd.CONFIG) not in unit.read_text(errors="replace"):
        raise click.ClickException(
            f"{unit} was not written by this command. Move it away, and give its options to this command."
        )


def _install(texts: dict[Path, str], secrets: dict[Path, bytes], data_dir: Path, join: Join | None) -> list[str]:
    """Returns the units that it has enabled."""
    _require_installable()
    # An operator may have disabled one of those that are there. Unless the node has run, an install was interrupted.
    has_run = (data_dir / identity.FILE_NAME).exists()
    new = [name for name in (systemd.NODE, systemd.TIMER) if not (has_run and (systemd.UNIT_DIRECTORY / name).exists())]
    user = systemd.account()
    for directory in (data_dir, systemd.BACKUPS):
        systemd.create_owned_directory(directory, user)
    contents = secrets | {path: text.encode() for path, text in texts.items()}
    for path, data in contents.items():
        only_for = user if path in secrets else None
        if path.exists() and path.read_bytes() != data:
            systemd.write(Path(f"{path}.old"), path.read_bytes(), only_for)
            output.echo(f"Kept the previous file as {path}.old")
        systemd.write(path, data, only_for)
        output.echo(f"Wrote {path}")
    if join is not None:
        join.finish()
    if new:
        systemd.run("systemctl", "enable", *new)
    return new


def _load_units(new: list[str]) -> None:
    systemd.run("systemctl", "daemon-reload")
    if systemd.TIMER in new:
        systemd.run("systemctl", "start", "--no-block", systemd.TIMER)


def _await_restore(new: list[str], backup: str) -> None:
    """Leave the node stopped. An empty chat would order a certificate, and take the bucket for another team's."""
    if systemd.is_running():
        _load_units(new)
    output.echo("The node has not been started. To restore the chat and start it, run:")
    output.echo(f"  raft-chat restore {shlex.quote(backup)} --installed")


def _start(new: list[str], *, has_joined: bool, needs_restart: bool) -> None:
    if not systemd.is_running():
        output.echo("systemd does not run here. The node starts at the next boot.")
        return
    _load_units(new)
    if systemd.node_state() == "running":
        restart = "The node runs with its previous options, until: raft-chat restart"
        output.echo(restart if needs_restart else "The next backup uses the new options.")
        return
    since = time.time()
    systemd.run("systemctl", "restart", "--no-block", systemd.NODE)
    deadline_s, state = time.monotonic() + START_WAIT_S, ""
    while state != "running" and time.monotonic() < deadline_s:
        time.sleep(0.5)
        state = systemd.node_state()
        if state in ("failed", "auto-restart"):
            for line in systemd.run("journalctl", "--unit", systemd.NODE, "--lines=10", "--output=cat").splitlines():
                output.echo(line, err=True)
            raise click.ClickException("The node could not start. Correct what its log names, and install again.")
    output.echo("The node is ready." if state == "running" else "The node starts. It is ready once there is a leader.")
    if has_joined:
        output.echo("`raft-chat status --wait` returns when it has all messages and files.")
    elif state == "running" and (link := _setup_link(since)):
        output.echo("Open this setup link in a browser, to create the first administrator:")
        output.echo(f"  {link}")
        output.echo("If it does not open within a minute, `raft-chat status` says what is missing.")
    else:
        output.echo("If the team has no administrator yet, the node logs a setup link:")
        output.echo("  journalctl -u raft-chat")


def _setup_link(since: float) -> str | None:
    """Wait for the setup link in the log of the node that was started at that Unix time."""
    deadline_s = time.monotonic() + SETUP_WAIT_S
    while time.monotonic() < deadline_s:
        for line in systemd.logged(systemd.NODE, since):
            if found := re.search(r"No administrator yet\. Open (\S+)", line):
                return found[1]
        time.sleep(0.25)
    return None
