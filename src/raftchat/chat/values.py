"""How a command is declared: once, as a class from which its encoder and its strict parser follow.

    class SetTopic(Requested):
        kind, in_room = KIND_TOPIC, True
        topic: str

    SetTopic("Lunch").command(b"hall")         # the value is {"Topic":"Lunch"}
    SetTopic.parse(entry).topic

Members are stored in the order of their declaration, and one that has its default is left out. A kind with several acts
is a base class with `tag_field="Act"`, and has a subclass with a `tag` for each. What a type cannot say is checked in
`__post_init__`. A node halts at a command that it cannot parse, so a new member or act needs a feature level.

orjson reads and writes the text, as in all releases. msgspec alone would take integers beyond 64 bits, which neither an
older node nor a snapshot can hold.
"""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Self, TypeVar

import msgspec
import orjson

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry

T = TypeVar("T")

Natural = Annotated[int, msgspec.Meta(ge=0)]
Positive = Annotated[int, msgspec.Meta(ge=1)]
Filled = Annotated[str, msgspec.Meta(min_length=1)]
Digest = Annotated[str, msgspec.Meta(pattern=r"\A[0-9a-f]{64}\Z")]
"""A SHA-256."""
# For a member whose default is None. It may be left out, but a stored null is refused.
if TYPE_CHECKING:
    type Omittable[T] = T | None
else:
    Omittable = Annotated[T, "omittable"]


def encode(value: object) -> bytes:
    return orjson.dumps(msgspec.to_builtins(value))


def decode[T](shape: type[T], value: bytes) -> T:
    """Raises ValueError unless the JSON has exactly this shape."""
    return msgspec.convert(orjson.loads(value), shape)


def stored_name(attribute: str) -> str:
    """`read_id` is stored as `ReadID`."""
    return "".join(word.upper() if word in ("id", "url") else word.title() for word in attribute.split("_"))


class Value(msgspec.Struct, forbid_unknown_fields=True, omit_defaults=True, rename=stored_name):
    """A JSON object in the log."""

    kind: ClassVar[int]
    in_room: ClassVar[bool | None] = False
    """Whether the entry's key is a room, or is empty. None: it is not checked."""

    @property
    def act(self) -> str:
        """The stored name of an act."""
        return str(self.__struct_config__.tag)

    def command(self, key: bytes = b"") -> Command:
        return Command(self.kind, key, encode(self))

    @classmethod
    def parse(cls, entry: Entry | Command) -> Self:
        """Raises ValueError if the key or the value is malformed. The base class of acts returns one of them."""
        members, shape = orjson.loads(entry.value), cls
        if acts := _acts(cls):
            # msgspec would analyse a union anew for each entry, which takes longer than to apply it.
            if type(members) is not dict or (act := str(members.get("Act"))) not in acts:
                raise ValueError(f"the value must be an object whose Act is one of {', '.join(acts)}")
            shape = acts[act]
        given = msgspec.convert(members, shape)
        if given.in_room is not None and given.in_room != bool(entry.key.decode()):
            raise ValueError("the key must be a room" if given.in_room else "the key must be empty")
        return given


class Requested(Value, kw_only=True):
    """A command that `account_commands.bind_to_session` can bind to the requester's session."""

    session: Omittable[tuple[int, int]] = None
    """The IDs of the account and the session, for `Accounts.session_ended`."""


@cache
def _acts(shape: type[Value]) -> dict[str, Any]:
    """The last subclasses of a tagged class, by their tags. Empty for any other class."""
    config = shape.__struct_config__
    if config.tag_field is None:
        return {}
    return {tag: act for each in shape.__subclasses__() for tag, act in _acts(each).items()} or {str(config.tag): shape}


def check(command: Command) -> None:
    """Raises ValueError if the command's kind is a `Value`, and it cannot be parsed."""
    if (shape := _shapes().get(command.kind)) is not None:
        shape.parse(command)


@cache
def _shapes() -> dict[int, type[Value]]:
    """By kind. All parts are imported before the first command is made."""

    def below(base: type[Value]) -> list[type[Value]]:
        """Return the subclasses of `base` that declare a kind, except those with a subclass that declares one too."""
        return [shape for each in base.__subclasses__() for shape in below(each) or [each] if "kind" in vars(shape)]

    return {shape.kind: shape for shape in below(Value)}
