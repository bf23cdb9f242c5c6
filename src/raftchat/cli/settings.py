"""Takes each option from its flag, else the environment, else the TOML file, else its default.

An option's environment variable is `RAFTCHAT_` and its name in capitals. In the TOML file, the names are top-level
keys.
"""

from __future__ import annotations

import difflib
import logging
import re
import tomllib
from collections.abc import Callable, Mapping
from typing import Any

import click
from click.core import ParameterSource

from raftchat.cli.param_types import GivenPath
from raftchat.common import text_files

log = logging.getLogger(__name__)

PREFIX = "RAFTCHAT_"
ENVIRONMENT = {
    "RAFTCHAT_URL": "The node that commands such as `raft-chat status` ask.",
    "RAFTCHAT_TOKEN": "The token that those commands send.",
    "RAFTCHAT_TOKEN_FILE": "The file of that token, if RAFTCHAT_TOKEN is not set.",
    "RAFTCHAT_BACKUP": "Set for the command of --after-backup: the path of the new backup.",
    "RAFTCHAT_EXIT_IF_REMOVED": "If it is 4, a removed node exits with 4 instead of 3, so that it is not restarted.",
    "NO_COLOR": "If it is set, terminals get no colours.",
    "CREDENTIALS_DIRECTORY": "Where systemd gives a node its credentials. The cluster's key may be one of them.",
    "NOTIFY_SOCKET": "The socket on which a node tells systemd that it is ready or stopping.",
}
"""Variables that belong to no option."""
SECRET_OPTION = re.compile(r"ping[-_ ]?url|after[-_ ]?backup(?![-_ ]?timeout)", re.IGNORECASE)
"""Matches the names of the options whose values may hold a secret, in any spelling."""
_KEYS_OPTION = re.compile(r"files[-_ ]?bucket[-_ ]?keys|aws_[a-z_]+", re.IGNORECASE)
"""Matches the names whose values may be a bucket's keys by mistake: `--files-bucket-keys`, and those in its file."""
_PLACES = "raftchat.places"
"""Key in a context's `meta`: option → its location in the TOML file."""


class Setting(click.Option):
    """An option whose errors say where the value comes from, if that is not the command line."""

    def get_error_hint(self, ctx: click.Context | None) -> str:
        hint = super().get_error_hint(ctx)
        source = None if ctx is None else ctx.get_parameter_source(str(self.name))
        if ctx is not None and source is ParameterSource.DEFAULT_MAP:
            return str(ctx.meta[_PLACES][self.name])
        return f"{hint} (from {self.envvar} in the environment)" if source is ParameterSource.ENVIRONMENT else hint

    def consume_value(self, ctx: click.Context, opts: Mapping[str, Any]) -> tuple[Any, ParameterSource]:
        value, source = super().consume_value(ctx, opts)
        if source is not ParameterSource.DEFAULT:
            typed_values(ctx)[_key(self)] = value
        return value, source

    def type_cast_value(self, ctx: click.Context, value: Any) -> Any:
        if self.is_flag and isinstance(value, int):
            value = str(value)
        try:
            return super().type_cast_value(ctx, value)
        except TypeError, AttributeError:  # A value of TOML that no command line can give: a list, a table, a date.
            raise click.BadParameter(f"{value!r} has the wrong type: write one number or text", ctx, self) from None


def typed_values(ctx: click.Context) -> dict[str, Any]:
    """The options that were set, by their names in the TOML file, before any conversion."""
    values: dict[str, Any] = ctx.meta.setdefault("raftchat.typed", {})
    return values


def option[F: Callable[..., Any]](name: str, *names: str, **attributes: Any) -> Callable[[F], F]:
    """`click.option` with the environment variable that belongs to it, and its default shown."""
    variable = PREFIX + name.lstrip("-").replace("-", "_").upper()
    attributes.setdefault("show_default", attributes.get("default") is not None)
    return click.option(name, *names, cls=Setting, envvar=variable, show_envvar=False, **attributes)


def config_option[F: Callable[..., Any]](function: F) -> F:
    """`--config FILE`, read before all others."""
    return click.option(
        "--config",
        type=GivenPath(exists=True, dir_okay=False, allow_dash=True),
        envvar="RAFTCHAT_CONFIG",
        is_eager=True,
        expose_value=False,
        callback=_read,
        help='TOML file with any of these options, as in  election-timeout = "2s"; - for stdin.',
    )(function)


def _read(ctx: click.Context, param: click.Parameter, path: str | None) -> None:
    if path is None:
        return
    try:
        text = text_files.read(path)
        values = tomllib.loads(text)
    except text_files.Unreadable as error:
        raise click.BadParameter(str(error), ctx, param) from None
    except tomllib.TOMLDecodeError as error:
        raise click.BadParameter(f"{path} is not TOML: {error}{_hint(text, str(error))}", ctx, param) from None
    known = {
        _key(p): p.name
        for p in ctx.command.params
        if isinstance(p, click.Option) and p.name is not None and _key(p) not in ("config", "help", "check")
    }
    spelled = {normalized_name(key): key for key in known}
    settings: dict[str, Any] = {}
    places: dict[str, str] = {}
    for written, value in values.items():
        place = f"{written!r} in {path}, line {_line_of(written, text)}"
        key = spelled.get(normalized_name(written))
        if key is None:
            raise click.BadParameter(f"{path}: {_unknown(written, value, known)}", ctx, param)
        name = known[key]
        if name in settings and settings[name] != value:
            raise click.BadParameter(f"{places[name]} is the same option as {place}: leave out one", ctx, param)
        settings[name], places[name] = value, place
    ctx.default_map = settings
    ctx.meta[_PLACES] = places


def _key(parameter: click.Parameter) -> str:
    """The option as a user writes it, without its dashes; inside the program it may have another name."""
    return parameter.opts[0].lstrip("-")


def normalized_name(key: str) -> str:
    """Normalise an option's name, so that `data-dir`, `data_dir` and `DataDir` are equal."""
    return re.sub("[-_ ]", "", key).lower()


def _line_of(key: str, text: str) -> int:
    """The line number of a top-level key."""
    at = re.search(rf"""^[ \t]*["']?{re.escape(key)}["']?[ \t]*[=.]""", text, re.MULTILINE)
    return text.count("\n", 0, at.start()) + 1 if at else 1


def _unknown(key: str, value: Any, known: Mapping[str, str]) -> str:
    if isinstance(value, dict):
        return f"options belong at the top of the file, not in a table: take out the line [{key}]"
    near = difflib.get_close_matches(key.lower(), known, 1)
    suggestion = f" (did you mean {near[0]!r}?)" if near else ""
    return f"there is no option {key!r}{suggestion}; there are {', '.join(sorted(known))}"


def _hint(text: str, error: str) -> str:
    """A hint for the most common TOML syntax errors, or an empty string."""
    at = re.search(r"at line (\d+)", error)  # Else it is the last one.
    line = text.split("\n")[int(at[1]) - 1] if at else text.strip().rpartition("\n")[2]
    key, _, value = (part.strip() for part in line.partition("="))
    if "\xa0" in line:
        return ". The line has a no-break space: write a plain one"
    if "overwrite" in error:
        return f": {key} is there twice"
    if not value or value[0] in "\"'[{":
        return ""
    if secret := SECRET_OPTION.search(key) or _KEYS_OPTION.search(key):
        key, value = secret[0], "…"  # If the line lacks its `=`, the key has a part of the value.
    return f'. Put text in straight quotes: {key} = "{value.strip("“”„‟«»‘’")}"'


def warn_of_unknown(command: click.Command, environ: Mapping[str, str]) -> None:
    """Warn of unknown `RAFTCHAT_` variables, so that a misspelt one is noticed."""
    known = {str(p.envvar) for p in command.params if p.envvar} | ENVIRONMENT.keys()
    for name in sorted(environ):
        if name.startswith(PREFIX) and name not in known:
            log.warning("No option has the name of this environment variable: it is ignored", extra={"variable": name})
