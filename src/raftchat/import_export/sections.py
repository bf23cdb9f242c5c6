"""Writes the sections into which the people of an import have sorted their rooms."""

from __future__ import annotations

import msgspec

from raftchat.chat.errors import Refused
from raftchat.chat.rooms.sections import AddSection, MoveRoom, OrderSections, checked_name
from raftchat.import_export.model import Lose, Person
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging


class _Section(msgspec.Struct, rename="pascal"):
    name: str
    collapsed: bool = False
    rooms: tuple[str, ...] = ()
    position: int = 0


def add_sections(log: NewLog, staging: Staging, roster: Roster, lose: Lose) -> None:
    """Write everybody's sections. Call it when all rooms exist."""
    for source, person in staging.items(Person):
        if not person.sections or (account := roster.accounts.get((source, person.name))) is None:
            continue
        positions: dict[str, int] = {}
        for given in person.sections if isinstance(person.sections, list) else [person.sections]:
            try:
                section = msgspec.convert(given, _Section)
                name = checked_name(section.name)
            except msgspec.ValidationError, Refused:
                lose("section: section_invalid", person.name)
                continue
            if refusal := log.refusal_of(AddSection(account.id, name, section.collapsed).command()):
                lose(f"section: {refusal}", person.name)
                continue
            if section.position > 0:
                positions[name] = section.position
            for room in section.rooms:
                key = roster.keys.get((source, room))
                if key is None or log.refusal_of(MoveRoom(account.id, name).command(key)):
                    lose("room of a section: room_not_found", f"{room}, {person.name}")
        if positions:
            ids = {each.name: id for id, each in log.state.sections.of(account.id).items()}
            order = [ids[name] for name in sorted(positions, key=positions.__getitem__)]
            log.commit(OrderSections(account.id, order).command(), "order of sections", person.name)
