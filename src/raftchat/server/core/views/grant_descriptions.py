"""Words the grants whose descriptions have several variants, in the reader's language."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Account, Means, Session
from raftchat.chat.accounts.grantors import UNKNOWN, Made
from raftchat.chat.addresses import target_of
from raftchat.languages.catalog import Catalog


def passkey(catalog: Catalog, label: str) -> str:
    return catalog.t('Passkey "{label}"', label=label) if label else catalog.t("Passkey")


def token(catalog: Catalog, session: Session) -> str:
    label, name = session.label, session.account.name
    if session.rooms is None:
        if label:
            return catalog.t('API token "{label}" of {name}', label=label, name=name)
        return catalog.t("API token of {name}", name=name)
    rooms = b", ".join(sorted(session.rooms)).decode()
    if label:
        return catalog.t('API token "{label}" of {name} for {rooms}', label=label, name=name, rooms=rooms)
    return catalog.t("API token of {name} for {rooms}", name=name, rooms=rooms)


def hook(catalog: Catalog, label: str, room: str, url: str | None, *, is_suspended: bool) -> str:
    host = url and target_of(url).origin
    if host and label:
        text = catalog.t('Outgoing hook "{label}" in {room} to {host}', label=label, room=room, host=host)
    elif host:
        text = catalog.t("Outgoing hook in {room} to {host}", room=room, host=host)
    elif label:
        text = catalog.t('Incoming hook "{label}" in {room}', label=label, room=room)
    else:
        text = catalog.t("Incoming hook in {room}", room=room)
    return catalog.t("{hook} (suspended)", hook=text) if is_suspended else text


def invite(catalog: Catalog, rooms: str) -> str:
    return catalog.tc("noun", "Invite to {rooms}", rooms=rooms) if rooms else catalog.tc("noun", "Invite to the team")


def orphan_note(catalog: Catalog, made: Made) -> str:
    """Return the suffix for a grant whose maker is unknown or deleted."""
    # Translators: The maker is the account that created a token.
    return " " + (catalog.t("(maker unknown)") if made.by == UNKNOWN else catalog.t("(maker deleted)"))


def admitted(catalog: Catalog, account: Account, rows: list[Made]) -> str:
    """Name an account, and what an administrator did to let it in."""
    done = {
        Means.CREATED: catalog.tc("done to an account", "created"),
        Means.INVITED: catalog.tc("done to an account", "invited"),
        Means.PASSWORD: catalog.tc("done to an account", "password set"),
        Means.RESET_LINK: catalog.tc("done to an account", "reset link used"),
        Means.PROMOTED: catalog.tc("done to an account", "made administrator"),
        Means.ENABLED: catalog.tc("done to an account", "enabled"),
    }
    actions = ", ".join(
        # Translators: {action} is one of the texts with the context "done to an account".
        catalog.t("{action} by a deleted account", action=done[made.means]) if made.is_inherited else done[made.means]
        for made in rows
    )
    if account.is_admin:
        return catalog.t("Administrator {name}: {actions}", name=account.name, actions=actions)
    return catalog.t("Account {name}: {actions}", name=account.name, actions=actions)
