"""Runs `new_settings.py` in a program whose `declared.py` has the lines below too, and is otherwise unchanged.

That needs a process of its own, because commands and shapes get their fields when they are imported.
"""

import ast
import sys
from importlib.util import find_spec, module_from_spec
from pathlib import Path

import pytest

from raftchat.config import FEATURE_LEVEL

NEW = f"""
class TeamSettings:
    flies_flag: Annotated[bool, Setting("A flag flies.", level={FEATURE_LEVEL}, is_public=True)] = True
    sheds: Annotated[int, Meta(ge=0, le=9), Setting("How many sheds there are.", level={FEATURE_LEVEL})] = 3

class RoomSettings:
    has_carpet: Annotated[bool, Setting("It has a carpet.", level={FEATURE_LEVEL})] = False
    has_window: Annotated[bool, Setting("It has a window.", level={FEATURE_LEVEL})] = True
    has_safe: Annotated[bool, Setting("It has a safe.", level={FEATURE_LEVEL}, changed_by="administrators")] = False

class PersonSettings:
    wears_hat: Annotated[bool, Setting("The person wears a hat.", level={FEATURE_LEVEL})] = True
    tea: Annotated[Literal["black", "green"], Setting("The person's tea.", level={FEATURE_LEVEL})] = "black"
"""


def import_with_new_settings():
    spec = find_spec("raftchat.chat.settings.declared")
    assert spec.name not in sys.modules
    source, added = ast.parse(Path(spec.origin).read_text()), {scope.name: scope.body for scope in ast.parse(NEW).body}
    for scope in source.body:
        if isinstance(scope, ast.ClassDef):
            scope.body += added.pop(scope.name)
    module = sys.modules[spec.name] = module_from_spec(spec)
    exec(compile(source, spec.origin, "exec"), vars(module))


if __name__ == "__main__":
    import_with_new_settings()
    sys.exit(pytest.main(["-q", "-p", "no:cacheprovider", str(Path(__file__).with_name("new_settings.py"))]))
