"""What the entry that raises the feature level does to the data from before. It is part of that entry's effect."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TYPE_CHECKING

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, LOOPBACK, SessionKind
from raftchat.chat.accounts.accounts import Means
from raftchat.chat.accounts.grantors import DELETED, UNKNOWN, Made
from raftchat.chat.audit.audit import LISTED_MAX
from raftchat.chat.cluster.due_notices import Topic
from raftchat.chat.cluster.feature_level import FIRST, LevelRaised
from raftchat.chat.events import OF_EVERY_PART
from raftchat.chat.hooks.commands import OFF
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, on
from raftchat.chat.rooms.aliases import undisputed_titles
from raftchat.chat.rooms.trash import UNDATED
from raftchat.chat.team import openness
from raftchat.chat.team.invite import is_confidential

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_AUDITED_MEANS = {
    "session": Means.TOKEN,
    "create bot": Means.BOT_TOKENS,
    "new tokens": Means.BOT_TOKENS,
    "register by invite": Means.INVITED,
    "register": Means.CREATED,
    "password": Means.PASSWORD,
    "log in by reset link": Means.RESET_LINK,
    "role admin": Means.PROMOTED,
    "enable": Means.ENABLED,
}
"""How the audit records of version 0.3.0 begin. The first match counts."""
_NEW_SESSION_MS = 86_400_000
_UPGRADE_AFTER_RESTORE_MS = 600_000
"""How soon after a restored cluster's start a rise of the feature level counts as part of the restore."""


def _mark_legacy_hooks(state: ChatState, raised: LevelRaised) -> None:
    state.hooks.last_legacy_id = max((hook.id for hook in state.hooks.by_id.values() if not hook.url), default=0)


def _forget_legacy_hooks(state: ChatState, raised: LevelRaised) -> None:
    state.hooks.last_legacy_id = 0


def _limit_invites(state: ChatState, raised: LevelRaised) -> None:
    """Use up the invites that would have ended under the new rules. The audit log tells who came by which."""
    team = state.team
    valid = {each.id: each for each in team.invites.values() if not each.refusal(state.accounts, raised.entry.time_ms)}
    for invite in valid.values():
        if not invite.uses and is_confidential(state, invite.rooms, external=invite.external):
            team.use_up(invite.id)
    listed = {each.id for each in team.invites.values()}
    for record in state.audit.records(min(listed)) if listed else ():
        if (found := re.match(r"register by invite (\d+)", record.what)) and (id := int(found[1])) in listed:
            # An account's ID is the index of the entry that registered it.
            if (account := state.accounts.by_id.get(record.id)) is not None and not account.disabled:
                team.came_by[account.id] = id
            elif id in valid:
                team.use_up(id)


def _read_grantors_from_audit(state: ChatState, raised: LevelRaised) -> None:
    audit, by_name = state.audit.of_admins, {each.name: each for each in state.accounts.by_id.values()}
    grantors = state.grantors
    if len(audit) == LISTED_MAX:
        for account in by_name.values():
            if account.is_bot:
                grantors.add(state, Made(account.id, account.created_ms, account.id, Means.BOT_TOKENS, UNKNOWN))
                continue
            for id, session in sorted(account.sessions.items()):
                if session.kind is SessionKind.API and id < audit[0].id:
                    grantors.add(state, Made(id, session.created_ms, account.id, Means.TOKEN, UNKNOWN))
    for record in audit:
        means = next((means for start, means in _AUDITED_MEANS.items() if record.what.startswith(start)), None)
        # An account that is younger than the record has only taken the name.
        if means is None or (of := by_name.get(record.of)) is None or of.id > record.id:
            continue
        grantor = by_name.get(record.by)
        by = LOOPBACK if not record.by else DELETED if grantor is None or grantor.id > record.id else grantor.id
        grantors.add(state, Made(record.id, record.time_ms, of.id, means, by))
    grantors.end_of_former_admins(state, raised.entry)


def _restart_time_in_trash(state: ChatState, raised: LevelRaised) -> None:
    """Let the rooms in the trash begin their time anew, since the older state cannot tell if it was just restored."""
    state.trash.keep_all(UNDATED)


def _hold_back_scheduled_after_restore(state: ChatState, raised: LevelRaised) -> None:
    """Hold back the scheduled messages of a cluster that was just restored: an older backup's restore could not."""
    schedule = state.schedule
    is_recent = schedule.restored_ms > 0 and raised.entry.time_ms < schedule.restored_ms + _UPGRADE_AFTER_RESTORE_MS
    if schedule.is_just_restored or is_recent:
        schedule.hold_back_all("restored")


def _infer_what_restore_turned_off(state: ChatState, raised: LevelRaised) -> None:
    """Record which hooks, pushes and bots a restore has turned off, if the cluster looks restored.

    A restore ends all sessions, so a restored cluster is recognised by having no old one. People may have logged in
    before the level rose, which waited for the last restored member.
    """
    if any(each.created_ms < raised.entry.time_ms - _NEW_SESSION_MS for each in state.accounts.sessions.values()):
        return
    dismissals = state.dismissals
    # An outgoing hook looks the same after a restore and an upgrade, so it counts only without any session.
    was_sending = state.hooks.epoch != OFF and not state.accounts.sessions
    if any(was_sending if hook.url else hook.stopped for hook in state.hooks.by_id.values()):
        dismissals.features_off.add("hooks")
    if state.push.key and not state.push.is_on:
        dismissals.features_off.add("pushes")
    dismissals.bots_off |= {bot.id for bot in state.bots.by_id.values() if not (bot.session or bot.account.disabled)}


def _recover_names_of_expired_rooms(state: ChatState, raised: LevelRaised) -> None:
    """Remember the rooms that retention has removed, as far as a token, a policy or settings still name them."""
    if state.policies.cluster or state.policies.rooms:
        of_tokens = (key for session in state.accounts.sessions_by_id.values() for key in session.rooms or ())
        for key in sorted({*of_tokens, *state.room_settings.of, *state.policies.rooms}):
            if not state.is_listed(key):
                state.expired_rooms.remember(key)


def _make_titles_addresses(state: ChatState, raised: LevelRaised) -> None:
    for key in undisputed_titles(state):
        state.aliases.claim(state, key, state.room_settings.get(key).title, raised.entry.index)


def _vouch_for_everybody(state: ChatState, raised: LevelRaised) -> None:
    state.lapses.vouched_ms = dict.fromkeys(state.sign_on.identities, raised.entry.time_ms)


def _close_team_unless_opened(state: ChatState, raised: LevelRaised) -> None:
    if state.team.closed:
        return
    if raised.closed:
        state.team.set_closed(closed=True)
    elif raised.closed is False or openness.was_opened(state):
        state.openness.opened = True
    elif state.accounts.admins or any(record.address == IMPORT_ADDRESS for record in state.audit.records(limit=1)):
        openness.close(state, raised.entry, "upgrade")
        state.due_notices.add(Topic.TEAM_CLOSED)
    elif state.accounts.by_id:
        state.due_notices.add(Topic.UNINVITED_KEPT)


def _read_older_files(state: ChatState, raised: LevelRaised) -> None:
    state.file_texts.start_over(state)


def _make_creators_owners(state: ChatState, raised: LevelRaised) -> None:
    """Make the creator of each public room its owner, but only if they were allowed to change the room until now."""
    rights = state.member_rights
    for key, creator in sorted(rights.creators.items()):
        if rights.may_change_room(state, creator.account, key):
            state.owners.add(key, creator.account, raised.entry.time_ms)
    rights.creators, rights.switches = {}, rights.switches._replace(rooms=False)


def _note_older_ways_in(state: ChatState, raised: LevelRaised) -> None:
    state.known_passwords.read_from_grantors(state)
    state.signs.note_all(state, raised.entry)


def _tell_of_upgrade(state: ChatState, raised: LevelRaised) -> None:
    # A new cluster goes from the first level to the newest in one step.
    if raised.before > FIRST:
        state.due_notices.add(Topic.UPGRADE)


_STEPS: list[tuple[int, Callable[[ChatState, LevelRaised], None]]] = [
    (6, _mark_legacy_hooks),
    (7, _forget_legacy_hooks),
    (rules.INVITES_KNOW_THEIR_PEOPLE.since_level, _limit_invites),
    (rules.GRANTORS.since_level, _read_grantors_from_audit),
    (rules.TRASH_CHANGES.since_level, _restart_time_in_trash),
    (rules.SAFEGUARDS_AFTER_LOSS.since_level, _hold_back_scheduled_after_restore),
    (rules.RESTORE_NOTES_WHAT_WAS_ON.since_level, _infer_what_restore_turned_off),
    (rules.EXPIRED_ROOMS.since_level, _recover_names_of_expired_rooms),
    (rules.TITLES_ARE_ADDRESSES.since_level, _make_titles_addresses),
    (rules.SIGN_ON_LAPSES.since_level, _vouch_for_everybody),
    (rules.CLOSED_BY_DEFAULT.since_level, _close_team_unless_opened),
    (rules.FILE_TEXTS.since_level, _read_older_files),
    (rules.OWNERS_OF_PUBLIC_ROOMS.since_level, _make_creators_owners),
    (rules.LINES.since_level, _note_older_ways_in),
    (7, _tell_of_upgrade),
]
"""Each with the level that brings it. One entry can pass several levels, so the order of released steps must stay."""


class Migrations(Part):
    """The part that runs the steps when the feature level rises. It has no data of its own."""

    unaffected_by = OF_EVERY_PART

    @on(LevelRaised)
    def _migrate(self, state: ChatState, raised: LevelRaised) -> None:
        for level, step in _STEPS:
            if raised.before < level <= state.level:
                step(state, raised)
