"""The entry that puts a person's download of their own data into the audit log (kind 113).

The record is also the permission: for a short time, the account may fetch the archive under the record's ID.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.audit.record import AuditRecord
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.part import Part, command
from raftchat.chat.values import Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_DOWNLOAD = 113
_WHAT = "download own data"


class RecordDownload(Requested):
    """It is about the account of the session that it is bound to."""

    kind = KIND_DOWNLOAD
    address: str = msgspec.field(name="From")


class Downloads(Part):
    # It has no data of its own.
    unaffected_by = OF_EVERY_PART

    def asked_ms(self, state: ChatState, account: Account, id: int) -> int | None:
        """Return the log time at which the account asked for the download with this ID, or None if it did not."""
        found = state.audit.records(id - 1, id + 1) if account.id < id <= state.applied_index else ()
        return next((each.time_ms for each in found if each.what == _WHAT and account.has_name(each.by)), None)

    @command(KIND_DOWNLOAD, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = RecordDownload.parse(entry)
        if given.session is None or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        account = state.accounts.by_id[given.session[0]]
        record = AuditRecord(entry.index, entry.time_ms, account.name, given.address, _WHAT, account.name)
        state.audit.append(record._replace(actor=account.id), is_of_admin=False)
        return None
