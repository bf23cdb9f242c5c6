"""Tells the administrators of a person whom the provider no longer admits, but who has a password or an API token."""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.conversation.escaping import as_text
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for


async def tell_of_leaver(services: Services, account_id: int, revision: int) -> None:
    """Notify the administrators if the account still has a password or an API token. Raises Problem.

    `revision`: the revision of the refused renewal, so that each refusal is reported once.
    """
    state = services.replica.state
    account = state.accounts.by_id.get(account_id)
    if account is None or account.disabled:
        return
    if not (account.password_hash or any(each.kind is SessionKind.API for each in account.sessions.values())):
        return
    sender = await sender_account(services)
    for admin in [each.id for each in state.accounts.by_id.values() if each.is_admin and not each.disabled]:
        text = "🔐 " + Markdown(await load_catalog_for(state, admin)).t(
            "Single sign-on no longer admits {name}, whose password or API tokens still work. If this person has left,"
            " disable the account.",
            name=as_text(account.name),
        )
        await post_once(services, {sender.id, admin}, encode_notice(services, sender, text), f"leaver {revision}")
