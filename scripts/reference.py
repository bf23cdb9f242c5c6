"""Generates docs/reference.md from the code: `make reference`.

Only the page's layout is defined here. The facts come from where they are declared: routes and parameters from their
handlers (`@api.Route`), errors from `server/http/problems.py`, limits from `config.py` and `state_limits.py`,
options from `cli/`.
"""

from __future__ import annotations

import ast
import inspect
import re
import runpy
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

import click

from raftchat import config
from raftchat.cli import main
from raftchat.cli.serve import serve
from raftchat.cli.settings import ENVIRONMENT
from raftchat.server.http.problems import KINDS
from raftchat.server.monitoring import metrics
from raftchat.server.openapi import document
from raftchat.units import format_duration

PAGE = Path(__file__).resolve().parents[1] / "docs" / "reference.md"
METHODS = ("get", "post", "put", "patch", "delete")
CODE_GROUPS = {
    "invalid_body": "the codes for a body",
    "invalid_name": "the codes for a name",
    "outcome_unknown_keyed": "`outcome_unknown`, with an `Idempotency-Key`",
}
"""What is shown instead of codes that are never sent."""
UNITS: dict[str, list[tuple[int, str]]] = {
    "_bytes_per_s": [(config.MIB, "MiB/s"), (1, "bytes/s")],
    "_bytes": [(config.MIB, "MiB"), (config.KIB, "KiB"), (1, "bytes")],
    "_kib": [(config.KIB, "MiB"), (1, "KiB")],
    "_percent": [(1, "%")],
    "_per_s": [(1, "a second")],
    "_per_hour": [(1, "an hour")],
    "_characters": [(1, "characters")],
}
"""End of a limit's name → units, the largest first."""
Json = dict[str, Any]


def table(*head: str, rows: Iterable[Iterable[str]]) -> Iterator[str]:
    """Markdown. A last cell of several paragraphs keeps the first, and the others follow the table."""
    named_by = head.index("`code`") if "`code`" in head else 0
    below = []
    yield ""
    yield _row(head)
    yield "|" + "---|" * len(head)
    for *cells, text in rows:
        first, _, rest = text.partition("\n\n")
        if rest:
            below.append(f"**More on {cells[named_by].partition(', a header')[0]}.** {rest}\n")
        yield _row([*cells, f"{first} More below the table." if rest else first])
    yield ""
    yield from below


def _row(cells: Iterable[str]) -> str:
    return f"| {' | '.join(' '.join(cell.replace('|', chr(92) + '|').split()) for cell in cells)} |"


def plain(text: str) -> str:
    """Plain text in Markdown: what looks like a tag is none."""
    return text.replace("<", "&lt;")


def page() -> str:
    spec = document(config.Config())
    lines = [
        "# Reference",
        "",
        "This page is generated from the code: change the descriptions there, then run `make reference`.",
        "",
        (
            "[Every request](#every-request) · [Routes](#routes) · [Bodies](#bodies) · [Errors](#errors) ·"
            " [Commands](#commands) · [Environment](#environment) · [Limits](#limits) · [Metrics](#metrics)"
        ),
        *requests(spec),
        *routes(spec),
        *bodies(spec),
        *errors(),
        *commands(),
        "## Environment",
        "Each option of a node has a variable, too: see `raft-chat serve`.",
        *table("variable", "meaning", rows=([f"`{name}`", meaning] for name, meaning in ENVIRONMENT.items())),
        *limits(),
        "## Metrics",
        *table("metric", "type", "meaning", rows=metric_rows()),
    ]
    spaced = re.sub(r"^(#+ .*)$", r"\n\1\n", "\n".join(lines), flags=re.M)
    return re.sub(r"\n{3,}", "\n\n", spaced).strip() + "\n"


def requests(spec: Json) -> Iterator[str]:
    yield "## Every request"
    yield spec["info"]["description"]
    for scheme in spec["components"]["securitySchemes"].values():
        yield f"### Cookie `{scheme['name']}`" if "name" in scheme else "### `Authorization: Bearer`"
        yield scheme["description"]
    yield "### Headers of answers"
    headers = spec["components"]["headers"]
    spelled = {"RaftIndex": "X-Raft-Index", "RetryAfter": "Retry-After"}
    rows = [(f"`{spelled.get(name, name)}`", header["description"]) for name, header in headers.items()]
    yield from table("header", "meaning", rows=rows)


def operations(spec: Json) -> Iterator[tuple[str, str, Json, list[Json]]]:
    """Path, method, operation, and all its parameters."""
    components = spec["components"]["parameters"]
    for path, item in spec["paths"].items():
        for method in METHODS:
            if method in item:
                given = [*item.get("parameters", ()), *item[method].get("parameters", ())]
                given = [components[_name(one)] if "$ref" in one else one for one in given]
                yield path, method.upper(), item[method], given


def routes(spec: Json) -> Iterator[str]:
    every = sorted(operations(spec), key=lambda one: _route_order(one[0]))
    yield "## Routes"
    used = Counter(str(parameter) for _, _, _, given in every for parameter in given)
    distinct = {str(one): one for _, _, _, given in every for one in given}
    names = Counter((one["name"], one["in"]) for one in distinct.values())
    common = {key: one for key, one in distinct.items() if used[key] > 2 and names[one["name"], one["in"]] == 1}
    yield ""
    yield "Parameters that several routes have:"
    yield from table("parameter", "type", "meaning", rows=map(_parameter, common.values()))
    for path, method, operation, given in every:
        yield f"### `{method} {path}`"
        yield ""
        yield f"{operation['summary']}. {operation.get('description', '')}".strip()
        own = [parameter for parameter in given if str(parameter) not in common]
        if own:
            yield from table("parameter", "type", "meaning", rows=map(_parameter, own))
        yield ""
        yield from _body_and_responses(
            operation, [f"`{one['name']}`" for one in given if str(one) in common and one["in"] != "path"]
        )
        yield ""


def _route_order(path: str) -> tuple[bool, bool, str]:
    """Rooms first, then the others by name; what machines ask comes last."""
    return (
        path in ("/", "/livez", "/readyz", "/metrics", "/openapi.json", "/{room}"),
        not path.startswith("/rooms"),
        path,
    )


def _parameter(parameter: Json) -> list[str]:
    where = {"header": ", a header", "path": ", in the path"}.get(parameter["in"], "")
    shape = parameter["schema"]
    return [
        f"`{parameter['name']}`{where}",
        type_text(shape),
        parameter.get("description") or shape.get("description", ""),
    ]


def _body_and_responses(operation: Json, common: list[str]) -> Iterator[str]:
    if common:
        yield f"- Also: {', '.join(common)}"
    if "requestBody" in operation:
        body = operation["requestBody"]
        shapes = [type_text(content["schema"]) for content in body["content"].values()]
        yield f"- Body: {body.get('description') or ', '.join(shapes)}"
    problems = []
    for status, answer in operation["responses"].items():
        if "$ref" in answer:
            problems.append(status)
            continue
        shapes = dict.fromkeys(type_text(content["schema"]) for content in answer.get("content", {}).values())
        parts = [*([] if shapes and answer["description"] in ("OK", "Done") else [answer["description"]]), *shapes]
        headers = {
            name: header["description"] for name, header in answer.get("headers", {}).items() if "$ref" not in header
        }
        yield " ".join(
            [
                f"- {status}: {': '.join(part.removesuffix('.') for part in parts)}.",
                *(f"`{name}`: {text}" for name, text in headers.items()),
            ]
        )
    if problems:
        yield f"- [Errors](#errors): {', '.join(problems)}"


def _name(reference: Json) -> str:
    return str(reference["$ref"].rpartition("/")[2])


def type_text(shape: Json) -> str:
    """The type of a value, with its range and default."""
    if "$ref" in shape:
        return f"[{_name(shape)}](#{_name(shape).lower()})"
    if "oneOf" in shape:
        return " or ".join(type_text(one) for one in shape["oneOf"])
    if "const" in shape:
        return f"`{str(shape['const']).lower()}`"
    if "enum" in shape:
        text = ", ".join("null" if value is None else f"`{value}`" for value in shape["enum"])
    else:
        types = shape.get("type", "anything")
        text = types if isinstance(types, str) else ", ".join(types)
        if "items" in shape:
            text = text.replace("array", f"array of {type_text(shape['items'])}")
        text = text.replace(
            "string", {"date-time": "date and time", "binary": "bytes"}.get(shape.get("format"), "string")
        )
    least, most = shape.get("minimum"), shape.get("maximum")
    if most is not None and most < 2**50:
        text += f" from {least} to {most}"
    elif least:
        text += f" from {least}"
    return text + (f"; default `{str(shape['default']).lower()}`" if shape.get("default") not in (None, "") else "")


def bodies(spec: Json) -> Iterator[str]:
    yield "## Bodies"
    yield ""
    yield "Members in *italics* may be missing."
    for name, shape in sorted(spec["components"]["schemas"].items()):
        yield ""
        yield f"### {name}"
        yield ""
        yield shape.get("description", "")
        yield from table("member", "type", "meaning", rows=_members(shape))


def _members(shape: Json, before: str = "") -> Iterator[list[str]]:
    for name, member in shape.get("properties", {}).items():
        text = f"`{before}{name}`"
        yield [
            text if name in shape.get("required", ()) else f"*{text}*",
            type_text(member),
            member.get("description", ""),
        ]
        yield from _members(member, f"{before}{name}.")
        yield from _members(member.get("items", {}), f"{before}{name}[].")


def errors() -> Iterator[str]:
    yield "## Errors"
    rows = [
        [str(status), CODE_GROUPS.get(code, f"`{code}`"), "yes" if retryable else "", meaning]
        for code, (status, retryable, meaning) in sorted(KINDS.items(), key=lambda item: item[1].status)
    ]
    yield from table("status", "`code`", "retryable", "meaning", rows=rows)


def commands() -> Iterator[str]:
    """Those of a group share the section that says what holds for all of them."""
    every = list(_contexts(click.Context(main, info_name="raft-chat")))
    used = Counter(tuple(option) for context in every for option in _options(context))
    frequent = [option for option, times in used.items() if times > 2]
    names = Counter(name for name, *_ in frequent)
    common = {option for option in frequent if names[option[0]] == 1}
    yield "## Commands"
    yield ""
    yield "Options that several commands have:"
    yield from table("option", "default or range", "meaning", rows=sorted(common))
    for context in every:
        command = context.command
        is_below = context.parent is not None and context.parent.parent is not None
        arguments = [one.make_metavar(context) for one in command.params if isinstance(one, click.Argument)]
        yield f"{'####' if is_below else '###'} `{' '.join([context.command_path, *arguments])}`"
        yield plain(inspect.cleandoc(command.help or "").partition("\b")[0].strip())
        options = _options(context)
        if own := [option for option in options if tuple(option) not in common]:
            yield from table("option", "default or range", "meaning", rows=own)
        if also := [option[0] for option in options if tuple(option) in common]:
            yield ""
            yield f"Also: {', '.join(also)}"
        above = [] if context.parent is None else _epilog(context.parent.command)
        for paragraph in _epilog(command):
            if paragraph not in above:
                yield ""
                yield paragraph


def _contexts(context: click.Context) -> Iterator[click.Context]:
    """One for each command below."""
    group = context.command
    assert isinstance(group, click.Group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        assert command is not None
        below = click.Context(command, info_name=name, parent=context)
        yield below
        if isinstance(command, click.Group):
            yield from _contexts(below)


def _options(context: click.Context) -> list[list[str]]:
    records = [one.get_help_record(context) for one in context.command.params if isinstance(one, click.Option)]
    return [_option(*record) for record in records if record is not None]


def _option(name: str, text: str) -> list[str]:
    """What stands in brackets in its help gets a column of its own."""
    given = re.findall(r"\s*\[(?:default: )?([^\]]*)\]", text)
    text = re.sub(r"\s*\[[^\]]*\]", "", text)
    ranges = re.sub(r"(\d+)<=x<=(\d+)", r"\1 to \2", re.sub(r"x>=(\d+)", r"from \1", "; ".join(given)))
    return [f"`{name}`", plain(ranges), plain(text)]


def _epilog(command: click.Command) -> list[str]:
    """Without examples, which are lines that begin with a space."""
    paragraphs = re.split(r"\n\s*\n|\n(?=\x08)", inspect.cleandoc(command.epilog or ""))
    return [plain(" ".join(one.split())) for one in paragraphs if one and "\b" not in one and not one.startswith(" ")]


def limits() -> Iterator[str]:
    """From the source of `Config`: a comment after an empty line opens a group, and the meaning follows each limit."""
    values = config.Config()
    options = {f"{option.name}{unit}" for option in serve.params for unit in ("", "_ms")}
    source = inspect.getsource(config.Config)
    lines = ["", *source.splitlines()]
    group, groups = "", []
    for before, line in pairwise(lines):
        if not before.strip() and line.strip().startswith("#"):
            group = line.strip(" #").partition(" (")[0]
        groups.append(group)
    (body,) = ast.parse(source).body
    assert isinstance(body, ast.ClassDef)
    rows: dict[str, list[list[str]]] = {}
    for limit, below in pairwise(body.body):
        if isinstance(limit, ast.AnnAssign) and isinstance(limit.target, ast.Name):
            name = limit.target.id
            assert isinstance(below, ast.Expr), f"{name} has no description"
            assert isinstance(below.value, ast.Constant)
            if name in options:
                continue
            row = [f"`{name}`", value(name, getattr(values, name)), str(below.value.value)]
            rows.setdefault(groups[limit.lineno - 1], []).append(row)
    yield "## Limits"
    yield ""
    yield "These limits are fixed. Those that you can change are options of `raft-chat serve`."
    for group, found in rows.items():
        yield f"### {group}"
        yield from table("limit", "value", "meaning", rows=found)
    state = runpy.run_path(str(Path(__file__).with_name("state_limits.py")))
    for heading, introduction, meanings in state["SECTIONS"]:
        yield from (f"### {heading}", "", introduction)
        listed = ([f"{state['value_of'](name):,}", meaning] for name, meaning in meanings.items())
        yield from table("at most", "what", rows=listed)


def value(name: str, number: Any) -> str:
    """A limit with its unit, which is the end of its name."""
    if isinstance(number, bool) or number is None or number == ():
        return "no" if number is False else "none"
    if isinstance(number, str):
        return f"`{number}`"
    if name.endswith("_ms"):
        return format_duration(number)
    for end, units in UNITS.items():
        if name.endswith(end):
            size, unit = next((size, unit) for size, unit in units if number % size == 0)
            return f"{number // size:,} {unit}"
    return f"{number:,}"


def metric_rows() -> Iterator[list[str]]:
    for metric in metrics.every():
        name = metric.name + "_total" * (metric.type == "counter")
        labels = {label for sample in metric.samples for label in sample.labels} - {"le"}
        yield [
            f"`{name}`" + "".join(f", for each `{label}`" for label in sorted(labels)),
            metric.type,
            metric.documentation,
        ]


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
