"""A *layout*: the blocks of a bot's message or form, with their buttons, menus and fields.

Texts are Markdown, and labels are plain text. Whatever a person chooses or types is a list of strings.

Slack's blocks are converted to a layout, and are kept beside it only to be given back.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import date, datetime, time
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from raftchat.chat.errors import Refused
from raftchat.chat.values import Natural, Value, encode
from raftchat.config import KIB

SIZE_MAX_BYTES = 96 * KIB
"""Of a layout as JSON."""
BLOCKS_MAX = 300
VALUES_MAX = 100
INPUT_MAX_CHARACTERS = 10_000

_Name = Annotated[str, Meta(max_length=255)]
_Label = Annotated[str, Meta(max_length=2000)]
_Url = Annotated[str, Meta(max_length=3000, pattern="^(https?://|mailto:|$)")]
_EMAIL = re.compile(r"[^\s@]+@[^\s@]+")
_WEB = re.compile(r"(?i)https?://\S+")

State = dict[str, dict[str, list[str]]]
"""The values of controls, by the names of block and control."""
Exists = Callable[[str, str], bool]
"""Given `people` or `rooms` and a name: whether the person who chose it sees such a one."""


class Option(Value):
    value: _Label
    label: _Label
    description: _Label = ""
    group: _Label = ""
    url: _Url = ""


class Question(Value):
    """Is asked before the control is used."""

    title: _Label = ""
    text: _Label = ""
    yes: _Label = ""
    no: _Label = ""


class Control(Value):
    type: Literal[
        "button", "buttons", "select", "menu", "checkboxes", "radios", "people", "rooms", "line", "lines", "email",
        "url", "integer", "decimal", "date", "time", "datetime", "unsupported",
    ]  # fmt: skip
    name: _Name
    label: Annotated[_Label, Meta(description="Of a button. Otherwise a placeholder.")] = ""
    value: Annotated[_Label, Meta(description="Of a button.")] = ""
    url: Annotated[_Url, Meta(description="A button also opens it.")] = ""
    style: Literal["", "primary", "danger"] = ""
    options: Annotated[tuple[Option, ...], Meta(max_length=1000)] = ()
    initial: Annotated[tuple[str, ...], Meta(max_length=VALUES_MAX)] = ()
    multiple: Annotated[bool, Meta(description="For `select`, `people` and `rooms`.")] = False
    least: Annotated[float | None, Meta(description="Of a text's length, or of a number.")] = None
    most: Annotated[float | None, Meta(description="The same, or how many may be chosen.")] = None
    confirm: Question | None = None
    starts_here: Annotated[bool, Meta(description="For `rooms`: the open room is chosen at first.")] = False
    takes_answer: Annotated[bool, Meta(description="For `rooms` in a form: the bot may answer there.")] = False

    @property
    def has_state(self) -> bool:
        """False if it is only clicked."""
        return self.type not in ("button", "buttons", "menu", "unsupported")


class Block(Value):
    type: Literal["text", "note", "controls", "input", "rule", "unsupported"]
    name: _Name = ""
    text: Annotated[str, Meta(description="Markdown. For an `input`, its label as plain text.")] = ""
    controls: Annotated[tuple[Control, ...], Meta(max_length=25)] = ()
    hint: _Label = ""
    optional: Annotated[bool, Meta(description="An `input` may stay empty.")] = False
    sends: Annotated[bool, Meta(description="An `input` tells the bot of each change, as other blocks do.")] = False
    card: Annotated[Natural, Meta(description="The number of the Slack attachment that it came from.")] = 0


Layout = Annotated[tuple[Block, ...], Meta(max_length=BLOCKS_MAX)]


def checked_layout(given: Any) -> list[dict[str, Any]]:
    """A decoded layout as a message stores it. Raises Refused `layout_invalid`, `layout_too_large`."""
    try:
        layout: Layout = msgspec.convert(given, Layout)
    except msgspec.ValidationError as error:
        raise Refused("layout_invalid", f"Layout: {error}") from None
    names = [(block.name, control.name) for block, control in controls_in(layout)]
    if len(set(names)) < len(names):
        raise Refused("layout_invalid", "Two controls have the same name, and so have their blocks.")
    if any(each.multiple and each.type not in ("select", "people", "rooms") for _, each in controls_in(layout)):
        raise Refused("layout_invalid", "Only `select`, `people` and `rooms` can be `Multiple`.")
    if len(encoded := encode(layout)) > SIZE_MAX_BYTES:
        raise Refused("layout_too_large", f"A layout has at most {SIZE_MAX_BYTES // KIB} KiB as JSON.")
    return msgspec.json.decode(encoded, type=list[dict[str, Any]])


def layout_of(stored: Any) -> Layout:
    """Of a result of `checked_layout`."""
    layout: Layout = msgspec.convert(stored, Layout)
    return layout


def controls_in(layout: Layout) -> Iterator[tuple[Block, Control]]:
    return ((block, control) for block in layout for control in block.controls)


def checked_use(layout: Layout, block_name: str, name: str, values: Sequence[str], exists: Exists) -> list[str]:
    """The values with which a control was used. A button has its own. Raises Refused `not_offered`."""
    for block, control in controls_in(layout):
        if (block.name, control.name) != (block_name, name) or (block.type == "input" and not block.sends):
            continue
        if control.type == "button" and list(values) in ([], [control.value]):
            return [control.value]
        if (values or control.has_state) and _are_offered(control, values, exists):
            return list(values)
    raise Refused("not_offered", "That is not on offer here. The message may have changed.")


def checked_state(layout: Layout, given: Mapping[str, Mapping[str, Sequence[str]]], exists: Exists) -> State:
    """The values of all controls that have some. What is invalid counts as empty: the person may still be typing."""
    state: State = {}
    for block, control in controls_in(layout):
        if control.has_state:
            values = given.get(block.name, {}).get(control.name, control.initial)
            state.setdefault(block.name, {})[control.name] = [*values] if _are_offered(control, values, exists) else []
    return state


def mistakes_in(layout: Layout, given: Mapping[str, Mapping[str, Sequence[str]]], exists: Exists) -> dict[str, str]:
    """Why a form cannot be submitted, by the names of its blocks."""
    mistakes = {}
    for block, control in controls_in(layout):
        values = given.get(block.name, {}).get(control.name, control.initial)
        if block.type == "input" and not values and not block.optional:
            mistakes[block.name] = "Fill in this field." if control.has_state else "This field cannot be shown here."
        elif control.has_state and not _are_offered(control, values, exists):
            mistakes[block.name] = "This field does not take that value."
    return mistakes


def _are_offered(control: Control, values: Sequence[str], exists: Exists) -> bool:
    takes_several = control.multiple or control.type == "checkboxes"
    most = min(control.most or VALUES_MAX, VALUES_MAX) if takes_several else 1
    return len(set(values)) == len(values) <= most and all(_is_offered(control, value, exists) for value in values)


def _is_offered(control: Control, value: str, exists: Exists) -> bool:
    least, most = -math.inf if control.least is None else control.least, control.most
    try:
        match control.type:
            case "people" | "rooms":
                return exists(control.type, value)
            case "line" | "lines":
                return least <= len(value) <= min(most or math.inf, INPUT_MAX_CHARACTERS)
            case "email" | "url":
                return len(value) <= 3000 and bool((_EMAIL if control.type == "email" else _WEB).fullmatch(value))
            case "integer" | "decimal":
                pattern = r"-?[0-9]{1,30}" + (r"(\.[0-9]{1,30})?" if control.type == "decimal" else "")
                return bool(re.fullmatch(pattern, value)) and least <= float(value) <= (
                    math.inf if most is None else most
                )
            case "date":
                return date.fromisoformat(value).isoformat() == value
            case "time":
                return time.fromisoformat(value).isoformat("minutes") == value and len(value) == len("09:30")
            case "datetime":
                return len(value) < 40 and datetime.fromisoformat(value).tzinfo is not None
    except ValueError:
        return False
    return any(option.value == value for option in control.options)
