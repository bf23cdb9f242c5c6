"""Valid values for each declared setting, so that the tests cover a new one without a line of their own."""

from msgspec import inspect

from raftchat.chat.settings.declared import TeamSettings

IN_TEAM_PROFILE = {name: field.default for name, field in TeamSettings.fields().items() if field.setting.is_public}
"""The settings that a new team shows to everybody."""
IN_TEAM_FRAME = {name: value for name, value in IN_TEAM_PROFILE.items() if value is not False}
_OF_CHECKED_TEXTS = dict.fromkeys(("Language", "BrowserLanguage"), ("de", "fr"))


def other_values(field):
    """Return one or two values that differ from the setting's default."""
    values = _OF_CHECKED_TEXTS.get(field.name) or _values_of(inspect.type_info(field.type))
    return [value for value in values if value != field.default][:2]


def _values_of(kind):
    match kind:
        case inspect.BoolType():
            return True, False
        case inspect.LiteralType():
            return kind.values
        case inspect.IntType():
            return (kind.ge or 0), (kind.ge or 0) + 1
        case inspect.VarTupleType():
            return [(each,) for each in _values_of(kind.item_type)]
    return "one", "two"


def random_change(random, command, level, **others):
    """Return a `Change` of some of the settings that this feature level has, but of at least one."""
    fields = [field for field in command.settings if field.setting.level <= level] or command.settings[:1]
    some = random.sample(fields, random.randint(1, min(2, len(fields))))
    return command.of({each.name: random.choice((each.default, *other_values(each))) for each in some}, **others)
