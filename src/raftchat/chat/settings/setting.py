"""How a setting is declared: once, as a field of its scope's class in `declared.py`.

    class RoomSettings(Settings):
        slow_mode: Annotated[bool, Setting("Members may post once a minute.", level=7)] = False

    state.room_settings.get(key).slow_mode

Its field in the scope's command, snapshot, route, frame and export follows, and so do its audit record and its import.
All of them call it `SlowMode`. It ends with its room or account.

The type is `bool`, `int`, `str`, a `Literal` or a tuple of these, with `msgspec.Meta` for its limits. It cannot be
None, which means that a change leaves it out. A setting holds no secret, because exports and the audit log show it.
Snapshots leave out defaults, so the name, type and default of a released setting must stay.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from functools import cache
from typing import Annotated, Any, ClassVar, Literal, NamedTuple, Self, cast, get_args, get_origin

import msgspec

from raftchat.chat.audit.record import Values
from raftchat.chat.values import Requested, stored_name

Json = dict[str, Any]
"""The values of some settings, by their names."""


@dataclass(frozen=True, eq=False)
class Setting:
    """What a setting's type and default do not say."""

    description: str
    """What the setting does, for the API's reference and the clients' documentation."""
    _: KW_ONLY
    level: int
    """The feature level that a change waits for. A new setting has the one that no release has yet."""
    changed_by: Literal["owners", "administrators"] = "owners"
    """Of a room's setting: who needs the fewest rights to change it. Only administrators change the team's, and only a
    person their own."""
    is_public: bool = False
    """A team's setting is shown to everybody, guests included, and not only to administrators. A room's is also shown
    to administrators who may not read the room, and in the audit log of a private room."""
    first_export_wins: bool = False
    """If an import merges exports, the first that has changed it decides. Otherwise all must agree, or it has its
    default. Do not set it if the change gives people a right."""
    check: Callable[[Any], Any] | None = None
    """Replaces the type's limits for a request, to give a better reason. Raises Refused, or returns what to store."""
    actions: tuple[str, str] | None = None
    """Of a boolean: the audit log's actions for true and false, instead of `slow mode on` and `slow mode off`."""
    stored_as: str = ""
    """The setting's name in a command of the log, if that differs from its name elsewhere."""


class Field(NamedTuple):
    attribute: str
    name: str
    type: Any
    """The setting's type, annotated with its limits."""
    default: Any
    setting: Setting

    @property
    def plain_type(self) -> Any:
        """The type without its own limits."""
        return get_args(self.type)[0] if get_origin(self.type) is Annotated else self.type

    def action(self, value: Any) -> str:
        """Return what the audit log calls a change to this value. Pass None if the log must not tell the value."""
        words = self.attribute.replace("_", " ")
        on, off = self.setting.actions or (f"{words} on", f"{words} off")
        return (on if value else off) if type(value) is bool else f"set {words}"


class Settings(msgspec.Struct, frozen=True, rename=stored_name):
    """The values of one team, room or person. A subclass is a *scope*."""

    @classmethod
    def fields(cls) -> Mapping[str, Field]:
        """Return the scope's settings by their names, in the order of the declaration."""
        return _fields_of(cls)

    def to_json(self) -> Json:
        return dict(zip(self.__struct_encode_fields__, msgspec.structs.astuple(self), strict=True))

    def chosen(self) -> Json:
        """Return the values that differ from their defaults."""
        return type(self)().differences(self.to_json())

    def in_brief(self) -> Json:
        """Return the values that differ from their defaults or are true. So a boolean that is missing is false."""
        fields = self.fields()
        return {name: value for name, value in self.to_json().items() if value is True or value != fields[name].default}

    def changed_by(self, values: Json) -> Self:
        fields = self.fields()
        return msgspec.structs.replace(self, **{fields[name].attribute: value for name, value in values.items()})

    def differences(self, values: Json) -> Json:
        """Return those of the values that would change a setting."""
        own = self.to_json()
        return {name: value for name, value in values.items() if value != own[name]}

    def public(self) -> Self:
        """Return these settings with defaults in place of those that are not public."""
        hidden = (field for field in self.fields().values() if not field.setting.is_public)
        return self.changed_by({field.name: field.default for field in hidden})

    def to_row(self, columns: Sequence[str], *between: object) -> tuple[Any, ...]:
        """Return a snapshot's row: the values of `columns`, `between`, and an object if other values are chosen."""
        values, fields = self.to_json(), self.fields()
        row = [values.pop(name) for name in columns]
        others = {name: values[name] for name in sorted(values) if values[name] != fields[name].default}
        return (*row, *between, others) if others else (*row, *between)

    @classmethod
    def from_row(cls, columns: Sequence[str], row: Sequence[Any]) -> Self:
        """Read a snapshot's row, from which the caller has taken `between`. Raises ValueError or TypeError."""
        (others,) = row[len(columns) :] or [{}]
        return cls.from_json(dict(zip(columns, row[: len(columns)], strict=True)) | others)

    @classmethod
    def from_json(cls, values: Json) -> Self:
        """Return the settings with these values. Raises ValueError if one is invalid, or is that of no setting."""
        if unknown := values.keys() - cls.fields().keys():
            raise ValueError(f"there is no setting {min(unknown)}")
        return msgspec.convert(values, cls)

    @classmethod
    def audited(cls, values: Json, *, is_private: bool = False) -> tuple[str, Values]:
        """Return the action and the values for the audit record of a change. `is_private`: it is a private room's."""
        fields = cls.fields()
        told = {name: value for name, value in values.items() if fields[name].setting.is_public or not is_private}
        return ", ".join(fields[name].action(told.get(name)) for name in values), told


@cache
def _fields_of(scope: type[Settings]) -> dict[str, Field]:
    fields = {}
    for each in msgspec.structs.fields(scope):
        *limited, setting = get_args(each.type) or [None]
        if not isinstance(setting, Setting) or each.default in (None, msgspec.NODEFAULT):
            raise TypeError(f"declare {scope.__name__}.{each.name} as `Annotated[type, Setting(…)] = default`")
        kind = Annotated[*limited] if len(limited) > 1 else limited[0]
        fields[each.encode_name] = Field(each.name, each.encode_name, kind, each.default, setting)
    return fields


class Change(Requested):
    """A command that changes some settings of one scope, and keeps the others. `with_settings` adds their fields."""

    settings: ClassVar[tuple[Field, ...]]

    @classmethod
    def of(cls, values: Json, **others: Any) -> Self:
        """Return the command that sets these values. `others` are the command's own fields, such as `by`."""
        attributes = {field.name: field.attribute for field in cls.settings}
        return cls(**others, **{attributes[name]: value for name, value in values.items()})

    def values(self) -> Json:
        return {field.name: value for field in self.settings if (value := getattr(self, field.attribute)) is not None}


def with_settings[C: Change](settings: Iterable[Field]) -> Callable[[type[C]], type[C]]:
    """Decorates a command, to give it a field for each of these settings after its own."""

    def extend(command: type[C]) -> type[C]:
        namespace = {"settings": (added := tuple(settings))} | (
            {"kind": command.kind} if "kind" in vars(command) else {}
        )
        fields = [
            (each.attribute, each.type, msgspec.field(name=each.setting.stored_as or each.name, default=None))
            for each in added
        ]
        extended = msgspec.defstruct(
            command.__name__, fields, bases=(command,), module=command.__module__, namespace=namespace
        )
        return cast("type[C]", extended)

    return extend
