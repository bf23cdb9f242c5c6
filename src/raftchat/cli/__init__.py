"""The `raft-chat` command line, with one module for each subcommand.

It handles flags, environment, the configuration file and exit codes. It does not know how a node works inside.
"""

from __future__ import annotations

import gc
import io
import logging
import sys
from importlib import import_module
from itertools import pairwise
from typing import Any

import click

from raftchat import __version__
from raftchat.cli.help import write_node_summary
from raftchat.console import journal
from raftchat.console.terminal import as_lines

OWN_PROCESS = object()
"""`Context.obj` if the command has the process to itself, unlike one that a test invokes."""
COMMANDS = {
    "audit-limit": "raftchat.cli.audit_limit",
    "backup": "raftchat.cli.backup",
    "bot": "raftchat.cli.bot",
    "bucket": "raftchat.cli.bucket",
    "calls": "raftchat.cli.calls",
    "certificate": "raftchat.cli.certificate",
    "dismiss": "raftchat.cli.dismiss",
    "dns": "raftchat.cli.dns",
    "domain": "raftchat.cli.domain",
    "import": "raftchat.cli.import_",
    "invite": "raftchat.cli.invite",
    "emoji": "raftchat.cli.emoji",
    "export": "raftchat.cli.export",
    "hook": "raftchat.cli.hook",
    "key": "raftchat.cli.key",
    "mail": "raftchat.cli.mail",
    "member": "raftchat.cli.member",
    "note": "raftchat.cli.note",
    "post": "raftchat.cli.post",
    "assistants": "raftchat.cli.assistants",
    "previews": "raftchat.cli.previews",
    "recover": "raftchat.cli.recover",
    "rights": "raftchat.cli.rights",
    "restart": "raftchat.cli.restart",
    "restore": "raftchat.cli.restore",
    "room": "raftchat.cli.room",
    "search": "raftchat.cli.search",
    "serve": "raftchat.cli.serve",
    "service": "raftchat.cli.service",
    "set-time-back": "raftchat.cli.set_time_back",
    "status": "raftchat.cli.status",
    "tail": "raftchat.cli.tail",
    "team": "raftchat.cli.team",
    "token": "raftchat.cli.token",
    "trust": "raftchat.cli.trust",
    "user": "raftchat.cli.user",
    "factor": "raftchat.cli.factor",
    "verify": "raftchat.cli.verify",
    "version": "raftchat.cli.version",
}
"""Subcommand → its module, which defines the command under its own name."""
COMMAND_GROUPS = {
    "Chat": ("post", "tail", "search", "note", "room", "emoji", "previews", "calls", "rights"),
    "People and programs": ("invite", "team", "user", "factor", "mail", "token", "hook", "bot", "assistants"),
    "Nodes": (
        "serve",
        "status",
        "restart",
        "dismiss",
        "set-time-back",
        "member",
        "service",
        "bucket",
        "certificate",
        "dns",
        "domain",
        "key",
        "version",
    ),
    "Data": ("backup", "restore", "recover", "verify", "trust", "import", "export", "audit-limit"),
}
EPILOG = """
\b
Examples:
  raft-chat post general hello
  raft-chat tail general
  curl -L http://127.0.0.1:12380/rooms/general

`raft-chat COMMAND --help` explains a command. Every option of a node can also be given as RAFTCHAT_<NAME> in the
environment, or in the file of --config.

Exit codes: 0 done, 1 refused or failed, 2 wrong usage, 3 cannot start, 4 corrupt data.
"""


class _Commands(click.Group):
    """A group whose default subcommand is `serve`. Its help includes the usual options of `serve`.

    Only the called subcommand is imported, because every import delays the start of a node.
    """

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        """Run as the program of this process."""
        gc.disable()  # Until the subcommand is imported.
        return super().__call__(*args, obj=OWN_PROCESS, **kwargs)

    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        if cmd_name not in COMMANDS:
            return None
        module = COMMANDS[cmd_name]
        command: click.Command = getattr(import_module(module), module.rpartition(".")[2])
        return command

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if not args or (args[0].startswith("-") and args[0] not in ("--help", "-h", "--version")):
            self._refuse_late_command(ctx, args)
            args = ["serve", *args]
        return super().parse_args(ctx, args)

    def _refuse_late_command(self, ctx: click.Context, args: list[str]) -> None:
        """Raise UsageError if a command follows options. The value in `--data-dir backup` is no command."""
        serve = self.get_command(ctx, "serve")
        assert serve is not None
        options = [option for option in serve.params if isinstance(option, click.Option)]
        with_value = {flag for option in options if not option.is_flag for flag in option.opts}
        for before, word in pairwise(args):
            if word in COMMANDS and before not in with_value:
                ctx.fail(f"options go after the command: raft-chat {word} [OPTIONS]")

    def invoke(self, ctx: click.Context) -> object:
        for stream in (sys.stdout, sys.stderr):
            if isinstance(stream, io.TextIOWrapper):
                stream.reconfigure(errors="backslashreplace")  # The terminal's encoding may lack some characters.
        try:
            return super().invoke(ctx)
        except click.exceptions.NoArgsIsHelpError:
            raise
        except click.ClickException as error:
            error.message = as_lines(error.message)  # type: ignore[misc]
            if journal.is_connected(sys.stderr):  # Such as a wrong option in the service's file.
                click.echo(journal.with_priority(f"Error: {error.format_message()}", logging.ERROR), err=True)
                ctx.exit(error.exit_code)
            raise

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        from raftchat.cli.generated import overview  # Imported late: the script that writes it imports this module.

        commands = {
            name: click.Command(name, help=texts.get("help"), short_help=texts.get("short_help"))
            for name, texts in overview.SUMMARIES.items()
        }
        name_width = max(map(len, commands))
        text_width = formatter.width - name_width - 4
        for title, names in COMMAND_GROUPS.items():
            with formatter.section(title):
                formatter.write_dl(
                    [(name.ljust(name_width), commands[name].get_short_help_str(text_width)) for name in names]
                )
        write_node_summary(formatter, list(overview.USUAL_OPTIONS.items()))
        click.Command.format_options(self, ctx, formatter)


@click.group(
    cls=_Commands,
    commands=[click.Command(name) for name in COMMANDS],  # Only names, from which click suggests one after a typo.
    epilog=EPILOG,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 120},
)
@click.version_option(__version__, prog_name="raft-chat")
@click.pass_context
def main(ctx: click.Context) -> None:
    """A highly-available chat server that needs no database.

    With no command, runs a node (serve):

    \b
      raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

    Its web client is then at http://127.0.0.1:12380.
    """
    if ctx.obj is OWN_PROCESS:
        gc.freeze()  # What the imports made is permanent. This also spares the exit several passes over it.
        gc.enable()
