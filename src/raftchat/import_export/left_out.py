"""Names what a team has and its export lacks. The export prints that, and carries it to the import's report."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, SessionKind
from raftchat.chat.state import ChatState
from raftchat.import_export.model import Loss, text

_WHAT = {
    "Trash": "room in the trash: not exported, and its name stays private",
    "Hooks": "hook: not exported, so create it again",
    "Tokens": "API token: not exported, so create a new one",
    "Assistants": "assistant's login: not exported, so connect it again",
    "Invites": "invite: not exported, so create a new one",
    "Mail": "mail: not exported",
    "Calls": "secret of the TURN servers: not exported",
    "Audit": "audit log: not exported, so keep a backup",
}


def left_out_of(state: ChatState) -> dict[str, list[str]]:
    """The field `LeftOut` of a whole export's head. Each bot's tokens are reported with its account."""
    accounts, now_ms = state.accounts, state.applied_time_ms
    tokens = [
        f"{session.account.name}: {session.label}".removesuffix(": ")
        for session in accounts.sessions.values()
        if session.kind is SessionKind.API and session.expires_ms > now_ms and not session.account.is_bot
        if not state.assistants.of(session)
    ]
    # If an import wrote the newest record, it wrote all, and the next import writes them again.
    has_records = any(each.address != IMPORT_ADDRESS for each in state.audit.records(limit=1, newest_first=True))
    found = {
        "Trash": [key.decode() for key in state.trash.rooms],
        "Hooks": [f"{hook.room}: {hook.label}".removesuffix(": ") for hook in state.hooks.by_id.values()],
        "Tokens": tokens,
        "Assistants": [f"{each.account.name}: {each.label}" for each in state.assistants.sessions(state, now_ms)],
        "Invites": [f"ID {each.id}" for each in state.team.invites.values() if not each.refusal(accounts, now_ms)],
        "Mail": list(_of_mail(state)),
        "Calls": state.built_in_calls.settings.relays if state.built_in_calls.settings.secret else [],
        "Audit": ["all records"] if has_records else [],
    }
    return {kind: sorted(names) for kind, names in found.items() if names}


def _of_mail(state: ChatState) -> Iterator[str]:
    settings = state.mail_settings.current
    if settings.secret and "@" in settings.url:
        yield "the server's password"
    if state.mail_queue.mails:
        yield f"mails that wait: {len(state.mail_queue.mails)}"
    for id, each in state.mailboxes.by_account.items():
        if each.unconfirmed and each.unconfirmed.expires_ms > state.applied_time_ms:
            yield f"the unconfirmed address of {state.accounts.by_id[id].name}"


def losses_in(left_out: Mapping[str, list[str]]) -> Iterator[Loss]:
    """Yield a `Loss` for each item that an export says it omitted. Raises TypeError or AttributeError if malformed."""
    for kind, names in left_out.items():
        yield from (Loss(_WHAT.get(kind, f"{kind}: not exported"), text(name)) for name in names)
