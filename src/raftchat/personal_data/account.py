"""What is stored about an account: its profile, settings, ways to log in, rooms and threads."""

from __future__ import annotations

from raftchat.chat.accounts.logins import login_of
from raftchat.chat.addresses import target_of
from raftchat.chat.events import AccountExported
from raftchat.chat.rooms.lines import account_key
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.personal_data.subject import Row, Rows, Subject, filled, time_text

EXPORTED_FIELDS = (
    *("Role", "Until", "Disabled", "DisplayName", "Title", "Status", "StatusUntil", "Email", "TimeZone", "QuietFrom"),
    *("QuietTo", "QuietDays", "PausedUntil", "Marks", "Sections", "Suspended", "LastActiveOn", "FormerNames"),
)
"""The fields of an export's line that are taken over with the settings. A new secret must not slip in."""


def facts(subject: Subject) -> Row:
    """Return the profile and the settings. Of secrets, it tells only that they exist."""
    state, account = subject.state, subject.account
    exported = AccountExported({}, True, lambda digest, what: "", account.id)
    for part in state.parts():
        if AccountExported in part.handlers and part is not state.schedule:  # That one may have thousands of texts.
            part.handlers[AccountExported](part, state, exported)
    factors, identity = state.factors.of(account.id), state.sign_on.identities.get(account.id)
    # External people are not told of the team's groups.
    groups = () if account.is_external else state.groups.all()
    more = {
        "Mail": _mail(subject),
        "Groups": [group.name for group in groups if account.id in group.accounts],
        "ReadAllUpTo": state.read_before.of(account.id),
        "HasPassword": bool(account.password_hash),
        "AuthenticatorAppSince": factors.totp and time_text(factors.totp.created_ms),
        "RecoveryCodesLeft": len(factors.recovery),
        "SignOn": identity
        and filled(Row(Issuer=identity.issuer, Subject=identity.subject, Name=identity.name, Email=identity.email)),
    }
    settings = {name: value for name in EXPORTED_FIELDS if (value := exported.line.get(name)) not in (None, "", [], ())}
    settings |= state.person_settings.of(account.id).chosen()
    return (
        {"User": account.name, "ID": account.id, "CreatedAt": time_text(account.created_ms)} | settings | filled(more)
    )


def _mail(subject: Subject) -> Row | None:
    """Return the account's mail addresses, its choice about missed messages, and the mails that wait for it."""
    state, account = subject.state, subject.account.id
    if (own := state.mailboxes.by_account.get(account)) is None:
        return None
    waiting = [
        {"Purpose": mail.purpose, "To": mail.to} for mail in state.mail_queue.mails.values() if mail.account == account
    ]
    unconfirmed = own.unconfirmed and own.unconfirmed.address
    row = filled({"Confirmed": own.address, "Unconfirmed": unconfirmed, "Error": own.error, "Waiting": waiting})
    return row | {"Missed": own.wants_missed}


def logins(subject: Subject) -> Rows:
    """Yield the logins, tokens, passkeys, devices with pushes, hooks and invites, without their secrets."""
    state, account, rows = subject.state, subject.account, list[Row]()

    def add(kind: str, id: int, created_ms: int, **more: object) -> None:
        rows.append(filled({"Kind": kind, "ID": id, "CreatedAt": time_text(created_ms), **more}))

    for session in account.sessions.values():
        if login_of(session) is session:
            consent = state.assistants.of(session)
            add(
                "assistant" if consent else session.kind.value,
                session.id,
                session.created_ms,
                Label=session.label,
                ExpiresAt=time_text(session.expires_ms),
                Rooms=sorted(key.decode() for key in session.rooms or () if subject.may_read(key)),
                ReadOnly=session.read_only,
                Networks=consent and [each.network for each in consent.networks],
            )
    for passkey in state.factors.of(account.id).passkeys:
        add(
            "passkey", passkey.id, passkey.created_ms, Label=passkey.credential.label, UsedAt=time_text(passkey.used_ms)
        )
    for device in state.push.of.get(account.id, ()):
        add("push", device.id, device.created_ms, Service=target_of(device.url).origin, Login=device.session)
    for hook in state.hooks.of_account(account.id):
        receiver = hook.url and target_of(hook.url).origin  # The rest of the URL may be a password.
        add("hook", hook.id, hook.created_ms, Label=hook.label, RoomName=hook.room, Receiver=receiver)
    for invite in state.team.invites.values():
        if invite.by == account.id:
            add(
                "invite",
                invite.id,
                invite.created_ms,
                ExpiresAt=time_text(invite.expires_ms),
                Used=invite.used,
                MailedTo=invite.mailed_to,
            )
    yield from rows


def access(subject: Subject) -> Rows:
    """Yield the account's lines, oldest first: who had a way into it, or entered its private rooms."""
    state, key, after = subject.state, account_key(subject.account.id), 0
    seen = people_seen_by(state, subject.account.id)
    # Lines may share an ID, so each step takes all of one.
    while first := next(state.lines.within(key, range(after + 1, state.applied_index + 1)), None):
        after = first.id
        lines = state.lines.within(key, range(after, after + 1))
        yield from [
            state.lines.described(state, key, line, lambda id: seen is None or id in seen, subject.may_read)
            for line in lines
        ]


def rooms(subject: Subject) -> Rows:
    """Yield the account's roles, choices and read marks in the rooms that it may read."""
    state, account = subject.state, subject.account.id
    keys = {
        *(key for key, _ in state.my_rooms.of(account)),
        *state.access.of(account),
        *state.owners.rooms_of(state, account),
    }
    for key in sorted(keys.union(state.externals.rooms.get(account, ()))):
        if not subject.may_read(key):
            continue
        record, role = state.my_rooms.record(account, key), state.access.role(key, account)
        creator = state.member_rights.creators.get(key)
        choices = {
            "Role": "owner" if state.owns(account, key) else role and role.value,
            "Creator": creator is not None and creator.account == account,
            "Joined": record.joined,
            "Starred": record.starred,
            "Notify": record.notify,
            "ReadID": record.read_id,
            "DoneID": state.done_marks.of(account, key),
        }
        yield subject.room(key) | filled(choices)


def threads(subject: Subject) -> Rows:
    """Yield the threads that the account follows, with its read marks."""
    state, account = subject.state, subject.account.id
    for key in filter(subject.may_read, state.threads.rooms_of(account)):
        for root in state.threads.roots_of(account, key):
            place = state.threads.place(account, key, root)
            row = {"Thread": root, "Following": bool(place.following), "ReadID": place.read_id}
            yield subject.room(key) | row if state.threads.get(key, root) else None
