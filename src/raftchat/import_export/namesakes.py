"""Decides which people of the same name in several exports are one person, whose account reads all their rooms."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from typing import Literal

from raftchat.import_export.model import BadExport, Person
from raftchat.import_export.staging import Staging

Choice = Literal["merge", "separate"]
"""What the operator has said about those of whom the exports do not tell."""

_NAMED_MAX = 10


def number_namesakes(
    staging: Staging, own: Collection[int], same_chat: Collection[tuple[int, int]], choice: Choice | None
) -> dict[tuple[int, str], int]:
    """Return a number for each export and name. Equal names with equal numbers are one person. Raises BadExport.

    Number 0 keeps the name. It is that of raft-chat's `own` exports, or else of the first.
    """
    by_name: dict[str, dict[int, Person]] = defaultdict(dict)
    for source, person in sorted(staging.items(Person), key=lambda found: found[0] not in own):
        if person.bot_commands is None:
            first = by_name[person.name].setdefault(source, person)
            if _differ(first, person):
                raise BadExport(f"an export has two people called {person.name}, with different addresses; rename one")
    shared = staging.shared_authors() if any(len(each) > 1 for each in by_name.values()) else {}
    numbers: dict[tuple[int, str], int] = {}
    doubtful: list[str] = []
    for name, people in by_name.items():
        groups: list[list[int]] = []
        for source, person in people.items():
            for group in groups:
                authors = [shared.get((source, other, name)) for other in group]
                are_two = False in authors or any(_differ(person, people[other]) for other in group)
                is_one = True in authors or any(_agree(person, people[other]) for other in group)
                is_one |= not are_two and any((source, other) in same_chat for other in group)
                if is_one == are_two:
                    doubtful += [name] if choice is None else []
                    is_one = choice == "merge"
                if is_one:
                    group.append(source)
                    break
            else:
                groups.append([source])
        numbers |= {(source, name): number for number, group in enumerate(groups) for source in group}
    if names := sorted(set(doubtful)):
        more = f" and {len(names) - _NAMED_MAX} more" * (len(names) > _NAMED_MAX)
        raise BadExport(
            f"several exports have {', '.join(names[:_NAMED_MAX])}{more}, and no mail address shows whether each is "
            "one person. One account would read the private rooms of both. Add --namesakes merge, or separate"
        )
    return numbers


def _address(person: Person) -> str:
    return person.profile.get("email", "").strip().casefold()


def _differ(one: Person, other: Person) -> bool:
    return "" != _address(one) != _address(other) != ""


def _agree(one: Person, other: Person) -> bool:
    marks = ((_address(person), person.password_hash, person.sign_on) for person in (one, other))
    return any(own and own == theirs for own, theirs in zip(*marks, strict=True))
