"""The audit records about an account: what it did, and what was done to it."""

from __future__ import annotations

from raftchat.chat.audit.names import ABOUT_ACCOUNT
from raftchat.chat.audit.record import AuditRecord
from raftchat.personal_data.subject import Row, Rows, Subject, filled, time_text

_BY_THE_ACCOUNT = ("register by invite", "log in by reset link")
"""These name the creator of a link, but have the address of the person who used it."""
_BY_ANYBODY = ("guess codes", "get reset link by mail")
"""These name the account, but have the address of whoever typed its name."""
_BATCH = 50


def records(subject: Subject) -> Rows:
    """Yield them the oldest first. Those before the account's ID are about a deleted namesake."""
    after = subject.account.id - 1
    while found := subject.state.audit.records(after, limit=_BATCH):
        after = found[-1].id
        yield from (_row(subject, record) for record in found)


def _row(subject: Subject, record: AuditRecord) -> Row | None:
    """Return what the account may learn of a record, or None. Other people's addresses and rooms are left out."""
    named = (record.by, record.of, record.values.get("User"))
    name = next((each for each in named if subject.state.renames.meant(subject.account, each, record.id)), None)
    if name is None:
        return None
    what = record.what.partition(" and end token ")[0]  # The rest lists other people's tokens.
    is_link_use = what.startswith(_BY_THE_ACCOUNT)
    row = {"ID": record.id, "At": time_text(record.time_ms), "What": what}
    if record.by == name and not (is_link_use or what in _BY_ANYBODY):
        return filled(row | {"By": name, "From": record.address, "Of": record.of, "Values": dict(record.values)})
    is_about_account = record.of == name and ABOUT_ACCOUNT.fullmatch(what.partition(" and ")[0])
    if not (is_about_account or record.values.get("User") == name):
        return None
    values = dict(record.values)
    if "RoomName" in values and not subject.may_read(values["RoomName"].encode()):
        del values["RoomName"]
    if values.get("Rooms"):
        values["Rooms"] = [room for room in values["Rooms"] if subject.may_read(room.encode())]
    # External people know only those with whom they share a room.
    by = "" if subject.account.is_external or what in _BY_ANYBODY else record.by
    return filled(row | {"By": by, "From": is_link_use and record.address, "Of": name, "Values": values})
