"""The `raft-chat` command line, with one module for each subcommand.

It handles flags, environment, the configuration file and exit codes. It does not know how a node works inside.
"""

from __future__ import annotations

import io
import sys
from importlib import import_module

import click

from raftchat import __version__
from raftchat.console.terminal import as_text

COMMANDS = {
    "backup": "raftchat.cli.backup",
    "import": "raftchat.cli.import_",
    "invite": "raftchat.cli.invite",
    "export": "raftchat.cli.export",
    "hook": "raftchat.cli.hook",
    "key": "raftchat.cli.key",
    "member": "raftchat.cli.member",
    "restore": "raftchat.cli.restore",
    "room": "raftchat.cli.room",
    "search": "raftchat.cli.search",
    "serve": "raftchat.cli.serve",
    "service": "raftchat.cli.service",
    "status": "raftchat.cli.status",
    "token": "raftchat.cli.token",
    "trust": "raftchat.cli.trust",
    "user": "raftchat.cli.user",
    "verify": "raftchat.cli.verify",
    "version": "raftchat.cli.version",
}
"""Subcommand → its module, which defines the command under its own name."""


class _Commands(click.Group):
    """A group whose default subcommand is `serve`. Its help includes the options of `serve`.

    Only the called subcommand is imported, because every import delays the start of a node.
    """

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
            args = ["serve", *args]
        return super().parse_args(ctx, args)

    def invoke(self, ctx: click.Context) -> object:
        for stream in (sys.stdout, sys.stderr):
            if isinstance(stream, io.TextIOWrapper):
                stream.reconfigure(errors="backslashreplace")  # The terminal's encoding may lack some characters.
        try:
            return super().invoke(ctx)
        except click.exceptions.NoArgsIsHelpError:
            raise
        except click.ClickException as error:
            error.message = as_text(error.message)  # type: ignore[misc]
            raise

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        self.format_commands(ctx, formatter)
        serve = self.get_command(ctx, "serve")
        assert serve is not None
        records = [record for option in serve.params if (record := option.get_help_record(ctx)) is not None]
        with formatter.section("Options of a node"):
            formatter.write_dl(records)
        click.Command.format_options(self, ctx, formatter)
        self.epilog = serve.epilog


@click.group(cls=_Commands, context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 120})
@click.version_option(__version__, prog_name="raft-chat")
def main() -> None:
    """A highly-available chat server that needs no database.

    With no command, runs a node (serve):

    \b
      raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

    Its web client is then at http://127.0.0.1:12380. More examples are at the end.
    """
