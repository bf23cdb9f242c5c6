"""Writes the accounts and rooms of an import, and finds their new names.

`namesakes.py` decides who is one person. Public rooms of the same name become one room. Private rooms become one only
if they also have the same members and a common origin: nobody may come to read other people's.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import count
from typing import Any

import msgspec
import xxhash

from raftchat.chat import commands, invisible
from raftchat.chat.accounts import account_commands, externals, profiles, reset_links, sign_on
from raftchat.chat.accounts.account_commands import DIGEST_SIZE_BYTES, IMPORT_ADDRESS, LOCAL_ADMIN, By, Role
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.markup import SetMarkup
from raftchat.chat.accounts.names import check_account_name, guards
from raftchat.chat.accounts.renames import ImportFormerName
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.attention import quiet
from raftchat.chat.bots import bots
from raftchat.chat.bots.command_names import is_command
from raftchat.chat.bots.options import Options
from raftchat.chat.bots.request_urls import Http, RequestUrls, checked_urls
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.errors import Refused
from raftchat.chat.files.commands import LOGO, set_picture
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands, direct, my_rooms
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.settings.declared import PersonSettings, RoomSettings
from raftchat.chat.settings.setting import Json
from raftchat.chat.settings.texts import fitted_title
from raftchat.chat.team.commands import set_closed, set_name
from raftchat.config import NAME_SIZE_MAX_BYTES
from raftchat.import_export.aliases import add_aliases
from raftchat.import_export.attention import Attention
from raftchat.import_export.deleted import Overlaps
from raftchat.import_export.factors import Factors, add_factors, add_rule, checked_factors
from raftchat.import_export.look_alikes import look_alikes
from raftchat.import_export.mail import add_mail_settings, add_mailbox
from raftchat.import_export.memberships import Memberships
from raftchat.import_export.model import (
    NAMELESS_BOT,
    BadExport,
    Lose,
    Member,
    Message,
    Person,
    Room,
    Team,
)
from raftchat.import_export.namesakes import Choice, number_namesakes
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.people_list import PeopleList
from raftchat.import_export.pushes import add_push_policy
from raftchat.import_export.reserved_names import ReservedNames
from raftchat.import_export.settings import merged
from raftchat.import_export.staging import Staging
from raftchat.import_export.stand_ins import StandIns
from raftchat.import_export.suspensions import add_suspensions
from raftchat.import_export.team_name import main_team

Ref = tuple[int, str]
"""The number of an export, and a room's `ref`."""

Who = tuple[str, int]
"""A name in the exports, and the number that tells its bearers apart."""

_IMPORT = By(LOCAL_ADMIN, IMPORT_ADDRESS)
_TIME_ZONE = re.compile(r"UTC|[A-Z][A-Za-z]{1,15}(/[\w+-]{1,23}){1,2}", re.ASCII)


class Roster:
    def __init__(self, log: NewLog, staging: Staging, overlaps: Overlaps, lose: Lose, *, keeps_admins: bool) -> None:
        """`keeps_admins`: the import hands out links or passwords, so an administrator needs none in the export."""
        self._keeps_admins, self._overlaps = keeps_admins, overlaps
        self._log, self._state, self._staging, self._lose = log, log.state, staging, lose
        self.accounts: dict[tuple[int, str], Account] = {}
        """By the number of an export and a name in it."""
        self.keys: dict[tuple[int, str], bytes] = {}
        """By the number of an export and a room's `ref`."""
        self.described: list[tuple[int, bytes, Room]] = []
        """Each room that was made, with the number of its export and its key."""
        self._enabled: set[int] = set()
        self._link_codes: dict[int, str] = {}
        self._externals: dict[int, int] = {}
        """The end of each one's access. They get their role last, so that their earlier reactions count."""
        self._guests: dict[tuple[int, int], set[bytes]] = {}
        """By the number of an export and an account that is external in it: the keys of its rooms there."""
        self._factors: list[tuple[Account, Factors]] = []
        """The second factors to import. They are written after the marks, which need a login without a factor."""
        self._memberships = Memberships(log, lose)
        self._stand_ins = StandIns(log, _IMPORT)
        self._visitors: list[tuple[bytes, int]] = []
        self._own = {source for source, team in staging.items(Team) if not team.ref}
        """The numbers of raft-chat's exports."""
        own_rooms = [room for source, room in staging.items(Room) if source in self._own and room.kind != "implied"]
        self._reserved = ReservedNames(log, self._stand_ins, own_rooms, lose)
        self._aliases = staging.aliases()
        self._nameless: set[str] = set()
        self._private: dict[tuple[str, frozenset[int]], list[tuple[int, str]]] = defaultdict(list)
        """The private rooms of each name and set of members."""
        self._authors: dict[tuple[str, bool], str] = {}
        self._room_settings: dict[bytes, list[Json]] = defaultdict(list)
        """By a room's key, the settings that each export gives that room."""
        self._public: set[tuple[int, bytes]] = set()
        """The public rooms so far, each with the number of its export."""
        self.attention = Attention(log, lose, keeps_unread=len({source for source, _ in staging.items(Person)}) == 1)

    def is_own(self, source: int) -> bool:
        """Whether raft-chat wrote the export."""
        return source in self._own

    def add_people(self, hash_of: Callable[[str, str], str], namesakes: Choice | None) -> None:
        """`hash_of(new name, name in the export)`: the hash of an account's first password; empty: none."""
        numbers = number_namesakes(self._staging, self._own, self._overlaps.same_chat, namesakes)
        later = self._overlaps.superseded_by
        # Those with a password first, and of these the newest, so that a merged account keeps it.
        everybody = sorted(self._staging.items(Person), key=lambda one: (not one[1].password_hash, one[0] in later))
        programs = [found for found in everybody if found[1].bot_commands is not None]
        people = [
            (source, one, (one.name, numbers[source, one.name]))
            for source, one in everybody
            if one.bot_commands is None
        ]
        people.sort(key=lambda found: found[2][1])  # A second bob must not take the name of somebody called bob-2.
        enabled = self._enabled_people(people)
        no_admins = {who for source, person, who in people if source in self._own and not person.admin}
        by_who: dict[Who, Account] = {}
        settings: dict[int, list[Json]] = defaultdict(list)
        for source, person, who in people:
            if person.admin and who in no_admins:
                self._lose(
                    "administrator role: not given, because a raft-chat export has the person without it", person.name
                )
                person.admin = False
            person.disabled, is_merged = who not in enabled, who in by_who
            if is_merged and (source, person.name) not in self.accounts:
                self._lose("name in several exports: one account reads all its private rooms", person.name)
            if (account := by_who.get(who) or self._register(person, hash_of)) is not None:
                self.accounts[source, person.name] = by_who[who] = account
                self._add_profile(account, person)
                self._note_external(source, account, person)
                if person.factors:
                    self._factors.append((account, checked_factors(account, person.factors)))
                if person.mail is not None:
                    add_mailbox(self._log, account, person.mail, self._lose, is_merged=is_merged)
                if person.sign_on:
                    self._add_sign_on(account, *person.sign_on)
                if person.types_slack_marks:
                    self._log.append(SetMarkup(account.id, "slack").command(), "choice of Slack's marks", account.name)
                settings[account.id].append(person.settings)
                if person.quiet_hours:
                    self._add_quiet_hours(account, *person.quiet_hours)
                if person.paused_until_ms > self._state.quiet.of(account.id).paused_until_ms:
                    pause = quiet.SetQuiet(account.id, paused_until_ms=person.paused_until_ms)
                    self._log.commit(pause.command(), "pause of notifications", account.name)
                if person.quiet_days and not self._state.quiet.of(account.id).quiet_days:
                    days = quiet.SetQuiet(account.id, quiet_days=person.quiet_days)
                    self._log.commit(days.command(), "quiet days", account.name)
        for id, exports in settings.items():
            if values := merged(PersonSettings, exports, self._lose, self._name(id)):
                self._log.commit(ChangePersonSettings.of(values, by=id).command(), "settings", self._name(id))

        # A person keeps a name that a bot has too. Bots of raft-chat's exports are never merged with each other.
        # Older exports of Mattermost list a bot as a person in no team, who is disabled here.
        bots_by_name = {who[0]: account for who, account in by_who.items() if who not in enabled}
        for source, person in sorted(programs, key=lambda found: found[0] not in self._own):
            known = None if source in self._own else bots_by_name.get(person.name)
            if (source, person.name) not in self.accounts and (account := known or self._register(person, hash_of)):
                self.accounts[source, person.name] = bots_by_name[person.name] = account
                self._add_profile(account, person)
        # Last, because a former name must not take somebody's present one.
        for source, person in everybody:
            if (account := self.accounts.get((source, person.name))) is not None:
                self._add_former_names(account, person)

    def _add_former_names(self, account: Account, person: Person) -> None:
        for name in person.former_names:
            try:
                check_account_name(name, self._log.config)
            except Refused:
                self._lose("former name of an account: invalid", account.name)
            else:
                former = ImportFormerName(account.id, name, guards(name))
                self._log.commit(former.command(), "former name of an account", account.name)

    def _enabled_people(self, people: list[tuple[int, Person, Who]]) -> set[Who]:
        """Who may log in. If exports disagree, raft-chat's own decides; otherwise one removal is enough."""
        own = {who for source, _, who in people if source in self._own}
        deciding = [(source, person, who) for source, person, who in people if source in self._own or who not in own]
        listed, later = {(source, who) for source, _, who in people}, self._overlaps.superseded_by
        described = {source for source, _ in self._staging.items(Team)}
        disabled = {
            who
            for source, person, who in deciding
            if person.disabled or (later.get(source) in described and (later[source], who) not in listed)
        }
        for name, _ in sorted(disabled & {who for _, person, who in people if not person.disabled}):
            self._lose("person who is disabled in one of the exports, or gone: the account is disabled", name)
        return {who for _, _, who in deciding} - disabled

    def _note_external(self, source: int, account: Account, person: Person) -> None:
        """Whoever is a guest in one export becomes external, which gives the fewest rights."""
        if person.external and account.role is Role.ADMIN:
            self._lose("role of a guest who is also an administrator", account.name)
        elif person.external:
            ends = filter(None, (self._externals.get(account.id), person.until_ms))
            self._externals[account.id] = min(ends, default=0)
            self._guests[source, account.id] = set()

    def _add_externals(self) -> None:
        for id, until_ms in self._externals.items():
            role = account_commands.set_role(id, Role.EXTERNAL, _IMPORT, until_ms)
            self._restrict(role, f"make {self._name(id)} an external person")
        people = {(source, account.id) for (source, _), account in self.accounts.items()}
        sources = {source for source, _ in self._public}
        for id, key in self._memberships.listed:
            if id not in self._externals or key in self._state.access.rooms:
                continue
            parts = [(source, id) for source in sources if (source, key) in self._public]
            where = f"{self._name(id)} in {key.decode()}"
            if all(part in people and key in self._guests.get(part, (key,)) for part in parts):
                self._log.append(externals.AddToRoom(id, *_IMPORT).command(key), "room of an external person", where)
            else:
                self._lose("external person: left out of a room that also has another export's messages", where)

    def _name(self, account: int) -> str:
        return self._state.accounts.by_id[account].name

    def _restrict(self, command: commands.Command, purpose: str) -> None:
        """Write a command that takes rights away. Raises BadExport if it is refused, since the rights would stay."""
        if refusal := self._log.refusal_of(command):
            raise BadExport(f"the import could not {purpose}: {refusal}")

    def _add_quiet_hours(self, account: Account, begin: str, end: str) -> None:
        known = self._state.quiet.of(account.id)
        if not known.quiet_from and all(re.fullmatch(quiet.TIME_OF_DAY, time) for time in (begin, end)):
            self._log.commit(quiet.SetQuiet(account.id, begin, end).command(), "quiet hours", account.name)
        elif known[:2] != (begin, end):
            self._lose("quiet hours: invalid, or the person has others", f"{account.name}: {begin} to {end}")

    def _add_sign_on(self, account: Account, issuer: str, subject: str) -> None:
        if self._state.sign_on.identities.get(account.id) == sign_on.Identity(issuer, subject):
            return
        is_valid = 0 < len(issuer) <= URL_SIZE_MAX and 0 < len(subject) <= sign_on.SUBJECT_MAX_CHARACTERS
        if not is_valid or self._log.refusal_of(sign_on.Import(account.id, issuer, subject).command()):
            self._lose("single sign-on: invalid, or the account or the person has another", account.name)

    def _add_profile(self, account: Account, person: Person) -> None:
        """Of several exports, the first that has a text gives it."""
        given = profiles.Profile(**person.profile)
        # Machines know different time zones, but must write the same log. So only its form is checked.
        zone = given.time_zone if _TIME_ZONE.fullmatch(given.time_zone) else ""
        fitted = profiles.fitted(given._replace(time_zone=""))._replace(time_zone=zone)
        known = self._state.profiles.of(account.id)
        texts = [old or new for old, new in zip(known, fitted, strict=True)]
        if texts != list(known):
            name, title, status, email, new_zone = (
                text if text not in ("", old) else None for old, text in zip(known, texts, strict=True)
            )
            until_ms = (status and person.status_until_ms) or None
            profile = profiles.SetProfile(account.id, name, title, status, email, new_zone, until_ms)
            self._log.commit(profile.command(), "profile", account.name)
        for member, wanted, text in zip(profiles.MEMBERS, given, texts, strict=True):
            if wanted.split() and wanted.split() != text.split():
                self._lose(
                    "text of a profile: invalid, or the person has another", f"{account.name}, {member}: {wanted}"
                )

    def add_links(self, people: PeopleList) -> None:
        """List everybody who may log in."""
        for id in sorted(id for id in self._enabled if not self._state.accounts.by_id[id].is_bot):
            account = self._state.accounts.by_id[id]
            role = Role.EXTERNAL if id in self._externals else account.role
            # The provider decides whether such a person still gets in, and with which second factor.
            only_signs_on = id in self._state.sign_on.identities and not account.password_hash
            if only_signs_on:
                self._lose(
                    "account with only single sign-on: gets no password link, so set up the same provider", account.name
                )
            code = people.add(account, self._state.profiles.of(id), role, gets_link=not only_signs_on)
            if code:
                self._link_codes[id] = code

    def write_links(self, now_ms: int) -> None:
        """Call it last: the links are dated on the day of their codes, which is the same on every node."""
        for id, code in self._link_codes.items():
            if (made_ms := reset_links.import_code_made_ms(code)) <= now_ms:
                self._log.time_ms = max(self._log.time_ms, made_ms)
            if self._log.refusal_of(reset_links.import_link(id, code)) is not None:
                raise BadExport("two people in the list of people have the same link; delete the list")

    def _register(self, person: Person, hash_of: Callable[[str, str], str]) -> Account | None:
        accounts, wanted = self._state.accounts, " ".join(_readable(person.name).split())
        try:
            check_account_name(wanted, self._log.config)
        except Refused:
            wanted = wanted.encode("ascii", "ignore").decode().replace(" ", "").strip(".") or "person"
        name = next(name for name in _variants(wanted) if accounts.guards(name) is None)
        if person.bot_commands is None:
            password_hash = person.password_hash or ("" if person.disabled else hash_of(name, person.name))
            # An administrator who cannot log in would close the setup link, and lock everybody out.
            can_log_in = password_hash or self._keeps_admins
            role = Role.ADMIN if person.admin and can_log_in and not person.disabled else Role.MEMBER
            registration = account_commands.register(name, password_hash, role, _IMPORT)
        elif person.is_cluster and self._state.health.sender is None:
            registration = CreateSender(name, guards(name)).command()
        else:
            registration = self._bot(name, person.bot_commands, person.bot_options, person.bot_urls)
        if refusal := self._log.refusal_of(registration):
            self._lose(f"account: {refusal}", person.name)
            return None
        account = accounts.by_id[self._log.last_index]
        if name != person.name:
            self._lose("name of a person: invalid, or like another one", f"{person.name} is now {name}")
        if person.admin and account.role is not Role.ADMIN:
            self._lose("role of an administrator who cannot log in", name)
        if not person.disabled:
            self._enabled.add(account.id)
        self._set_picture(account.id, person.avatar)
        return account

    def _bot(self, name: str, wanted: list[str], given: dict[str, Any], urls: Any) -> commands.Command:
        try:
            http = Http(checked_urls(*msgspec.structs.astuple(msgspec.convert(urls, RequestUrls)))) if urls else None
        except (msgspec.ValidationError, Refused) as error:
            http = None
            self._lose("request URLs of a bot: invalid", f"{name}: {error}")
        try:
            options = msgspec.convert(given, Options)
        except msgspec.ValidationError as error:
            options = Options(invited_only=True)
            self._lose("options of a bot: invalid", f"{name}: {error}")
        free = [each for each in wanted if is_command(each) and self._state.bots.by_command(each) is None]
        for each in sorted(set(wanted) - set(free[: bots.COMMANDS_MAX])):
            self._lose("slash command: invalid, too many, or another bot's", f"{each} of {name}")
        self._lose("tokens of a bot: create new ones", name)
        # Its marks need a session. No token has this digest, and the new directory begins without tokens.
        digest = (self._log.last_index + 1).to_bytes(DIGEST_SIZE_BYTES).hex()
        return bots.create_bot(name, free[: bots.COMMANDS_MAX], bots.Tokens(digest, digest), _IMPORT, options, http)

    def _set_picture(self, owner: int, file: dict[str, Any] | None) -> None:
        if file is None:
            return
        if not self._staging.is_picture(file) or self._log.refusal_of(set_picture(owner, file["Hash"], file["Size"])):
            self._lose("avatar or logo that is no picture", file["Name"])

    def author(self, source: int, name: str, *, is_program: bool) -> str:
        """The name to post under. A program never gets an account's name, and nobody gets a look-alike of one."""
        if not is_program and (account := self.accounts.get((source, name))) is not None:
            return account.name
        given, name = name, self._aliases.get((source, name), name)
        if name == NAMELESS_BOT != given and given not in self._nameless:
            self._nameless.add(given)
            self._lose("name of a bot: the export does not have it", f"{given} is now {name}")
        if (found := self._authors.get((name, is_program))) is None:
            found = _readable(name)
            like = self._state.accounts.guards(found)
            if like is not None and (is_program or not like.has_name(found)):
                variants = _variants(f"{_cut(found, 20)} ({'hook' if is_program else 'guest'})")
                found = next(one for one in variants if self._state.accounts.guards(one) is None)
            if found != name:
                self._lose("name of an author: invalid, or like an account's", f"{name} is now {found}")
            self._authors[name, is_program] = found
        return found

    def is_without_account(self, source: int, message: Message) -> bool:
        """Whether the export shows that none of its accounts wrote the message."""
        return message.by_namesake or (source in self._own and (source, message.user) not in self.accounts)

    def add_rooms(self) -> None:
        members: dict[tuple[int, str], dict[int, Member]] = defaultdict(dict)
        with_strangers = set()
        for source, member in self._staging.items(Member):
            if (account := self.accounts.get((source, member.user))) is not None:
                members[source, member.room].setdefault(account.id, member)
            else:
                with_strangers.add((source, member.room))
        for source, room in self._staging.items(Room):  # Whoever has been removed from a room stays out.
            if (later := (self._overlaps.superseded_by.get(source, -1), room.ref)) in members:
                members[source, room.ref] = {id: replace(member) for id, member in members[later].items()}
        with_members = {source for source, _ in members}
        self._settle_defaults(members)
        by_default = {ref: [id for id in found if found[id].by_default] for ref, found in members.items()}
        rooms_to_come = Counter(id for ids in by_default.values() for id in ids)
        with_rooms = {one.id for (source, _), one in self.accounts.items() if source in with_members}
        self._memberships.end_defaults(with_rooms - rooms_to_come.keys())
        closed, rooms = self._closed_teams(), self._described_rooms()
        # The more accounts are in a room by default, the older it is. In that order, few have to leave a room.
        rooms.sort(key=lambda one: (one[1].kind == "implied", one[0], -len(by_default.get((one[0], one[1].ref), ()))))
        used = dict.fromkeys((source, ref) for source, ref, _ in self._staging.messages_by_room())
        rooms += [(source, Room(ref, ref, "private")) for source, ref in used]
        seen = set()
        for source, room in rooms:
            if (ref := (source, room.ref)) in seen:
                continue
            seen.add(ref)
            if room.kind == "public" and (team := closed.get((source, room.team))) is not None:
                self._lose("public channel of a closed team: now private for that team", room.ref)
                room.kind = "private"
                for account in team:
                    members[ref].setdefault(account.id, Member(room.ref, account.name, joined=False))
            if room.kind in ("private", "direct") and not members[ref] and ref in used:
                members[ref] = self._last_author(source, room)
            key, refusal = self._add_room(source, room, members[ref], has_strangers=ref in with_strangers)
            if refusal is None:
                self._note_room(source, key, room, members[ref])
            else:
                self._lose(f"room: {refusal}", room.name)
            rooms_to_come.subtract(by_default.get(ref, ()))
            self._memberships.end_defaults(id for id in by_default.get(ref, ()) if not rooms_to_come[id])
        self._reserved.add_unused()
        self._memberships.leave_other_rooms()

    def _described_rooms(self) -> list[tuple[int, Room]]:
        """Return the rooms whose readers the exports tell. Any other may be private."""
        rooms = list(self._staging.items(Room))
        whole = {source for source, _ in self._staging.items(Team)}
        hidden = [
            (source, room) for source, room in rooms if room.is_confidential or room.kind in ("private", "direct")
        ]
        refs, names = {(source, room.ref) for source, room in hidden}, {room.name for _, room in hidden}
        for source, room in rooms:
            if room.kind == "public" and (source, room.ref) in refs:
                room.kind = "private"
        # A whole export describes every room, so a description is missing or damaged.
        return [
            (source, room)
            for source, room in rooms
            if not room.is_reserved
            and not (room.kind == "implied" and (source in whole or room.name in names or room.name.startswith("dm-")))
        ]

    def _note_room(self, source: int, key: bytes, room: Room, members: dict[int, Member]) -> None:
        self.keys[source, room.ref] = key
        self.described.append((source, key, room))
        self._note_settings(key, room)
        self._memberships.add_room(key, members)
        for id, member in members.items():
            member.joined &= not room.archived or source in self._own
            if (source, id) in self._guests:
                self._guests[source, id].add(key)
            if member.read_ms and id in self._enabled and not room.archived:
                self.attention.note_read_mark(id, key, member.read_ms)

    def _last_author(self, source: int, room: Room) -> dict[int, Member]:
        """The member for a room whose members are unknown. Only the last author is sure to have seen all of it.

        If only programs wrote in the room, its creator becomes the member.
        """
        for name in self._staging.last_authors(source, room.ref) or [room.creator]:
            if (account := self.accounts.get((source, name))) is not None:
                what = "who may read a room: the export does not say, so it is private for its last author"
                self._lose(what, f"{room.name}, for {account.name}")
                return {account.id: Member(room.ref, name, owner=True)}
        return {}

    def _closed_teams(self) -> dict[tuple[int, str], list[Account]]:
        """The people of each team that somebody of another team could not join. Here, public means for everybody."""
        active = [
            (source, person.teams, account)
            for source, person in self._staging.items(Person)
            if person.teams and not person.disabled and (account := self.accounts.get((source, person.name)))
        ]
        for source, team in self._staging.items(Team):
            for number, teams, account in active if team.is_open else ():
                if number == source and team.ref not in teams:
                    what = "person outside a team that all could join: can now read its public channels"
                    self._lose(what, f"{account.name}, {team.ref}")
        return {
            (source, team.ref): [account for number, teams, account in active if number == source and team.ref in teams]
            for source, team in self._staging.items(Team)
            if not team.is_open and any(number == source and team.ref not in teams for number, teams, _ in active)
        }

    def _settle_defaults(self, members: dict[Ref, dict[int, Member]]) -> None:
        """Decide who is in a room only by default, where an old export does not say.

        Such people are hidden from external ones. But each needs a record for every older room that they are not in, so
        it is assumed only in the rooms of external people, and in those that most accounts are in.
        """
        for in_room in members.values():
            for id, member in in_room.items():
                if id in self._externals or (member.joined and self._state.bots.options_of(id).invited_only):
                    member.by_default = False
            unknown = [member for member in in_room.values() if member.by_default is None]
            has_externals = not self._externals.keys().isdisjoint(in_room)
            if unknown and has_externals:
                self._lose(
                    "room with external people: they see each colleague only once that one uses the room",
                    unknown[0].room,
                )
            for member in unknown:
                member.by_default = has_externals or 2 * len(unknown) >= len(self._state.accounts)

    def _add_room(
        self, source: int, room: Room, members: dict[int, Member], *, has_strangers: bool
    ) -> tuple[bytes, str | None]:
        """The room's key, and why it could not be made."""
        state, is_public = self._state, room.kind in ("public", "implied")
        wanted = _readable(room.name).replace("/", "-")
        wanted = "room" if wanted in (".", "..") else wanted
        people = len(members) + room.deleted_members
        is_direct = room.kind == "direct" and (1 if room.is_notes else 2) <= people <= direct.PEOPLE_MAX
        is_direct = is_direct and bool(members) and not has_strangers
        if is_direct and not room.deleted_members:
            if (existing := state.directs.key_of(members)) is not None:
                return existing, None
        elif not is_public:
            alike = self._private[room.name, frozenset(members)]
            for other in alike:
                is_same = (other[0], source) in self._overlaps.same_chat and other[1] == room.ref
                if (
                    other[0] != source
                    and other in self.keys
                    and (is_same or self._staging.share_a_message(other, (source, room.ref)))
                ):
                    return self.keys[other], None
            alike.append((source, room.ref))
        if is_direct and not wanted.startswith("dm-"):
            wanted = direct.new_key(lambda size: xxhash.xxh3_128_digest(self._log.digest.digest())[:size]).decode()
        keys = (name.encode() for name in _variants(wanted))
        if is_public:  # Two channels of one export stay apart, or a guest of one would read the other.
            keys = (key for key in keys if key not in state.access.rooms and key not in self._reserved.private)
            key = next(key for key in keys if (source, key) not in self._public)
            self._public.add((source, key))
        else:
            key = next(key for key in keys if not state.is_listed(key))
        if is_direct:
            deleted = self._stand_ins.beside(members, room.deleted_members)
            return key, self._log.refusal_of(direct.open_direct(key, [*members, *deleted]))
        if key.decode() != room.name:
            self._lose("name of a room: invalid or taken", f"{room.name} is now {key.decode()}")
        if room.kind == "implied":
            self._lose("who may read a room: the export does not say, so it is public", room.name)
        if is_public:
            return key, self._log.refusal_of(my_rooms.create_room(key))
        if not members:
            return key, "it is private, and none of its members has an account"
        if room.kind == "direct":
            self._lose("direct messages with a program or a stranger: now a private room", key.decode())
        return key, self._make_private(source, key, room, members)

    def _make_private(self, source: int, key: bytes, room: Room, members: dict[int, Member]) -> str | None:
        """Make a private room with its members. Returns why that was refused, or None.

        In other chats every member may invite, so one becomes an owner unless the export names all owners.
        """
        able = [id for id in members if members[id].owner] if room.has_all_owners or room.kind == "direct" else members
        if not able:
            first, refusal = None, self._stand_ins.make_private(key)
        else:
            first = min(able, key=lambda id: (id not in self._enabled, not members[id].owner, id in self._externals))
            refusal = self._log.refusal_of(access_commands.make_private(key, _IMPORT._replace(account=first)))
            if source in self._own and not (refusal or members[first].owner):
                self._lose(
                    "private room that names no owner: a member owns it", f"{members[first].user} in {room.name}"
                )
        if refusal:
            return refusal
        for id, member in members.items():
            role = RoomRole.OWNER if member.owner or id == first else RoomRole.MEMBER
            if refusal := self._log.refusal_of(access_commands.set_member(key, id, role, _IMPORT)):
                self._lose(f"member: {refusal}", f"{member.user} in {room.name}")
        return None

    def _note_settings(self, key: bytes, room: Room) -> None:
        given = room.settings.get("Title", "")
        title = "" if given == key.decode() else fitted_title(given)
        if title and title.split() != given.split():
            self._lose("title: too long", f"{room.name}: {given}")
        self._room_settings[key].append(room.settings | {"Title": title})

    def admit(self, key: bytes, account: int) -> None:
        """Let a former member into a private room until `finish`, so that its reactions count."""
        access = self._state.access
        if key not in access.rooms or access.role(key, account) is not None:
            return
        # If the membership is refused, so is the reaction, and that refusal is reported.
        if self._log.refusal_of(access_commands.set_member(key, account, RoomRole.MEMBER, _IMPORT)) is None:
            self._visitors.append((key, account))

    def finish(self, *, retention: bool, closed: bool) -> None:
        """Call it after the messages."""
        log = self._log
        for key, id in self._visitors:
            removal = access_commands.remove_member(key, id, _IMPORT)
            self._restrict(removal, f"take the former member {self._name(id)} out of {key.decode()}")
        self._stand_ins.delete_all()
        self._memberships.add_records()
        self.attention.add_unread(self._memberships.sessions)
        for account, factors in self._factors:
            if why := add_factors(log, account, factors):
                self._lose(f"second factor: {why}", account.name)
        for source, person in self._staging.items(Person):
            if person.suspended and (source, person.name) in self.accounts:
                add_suspensions(log, self.accounts[source, person.name], person.suspended)
        for key, exports in self._room_settings.items():
            if values := merged(RoomSettings, exports, self._lose, key.decode()):
                log.append(ChangeSettings.of(values).command(key), "settings of a room", key.decode())
        add_aliases(log, [*((key, room) for _, key, room in self.described), *self._reserved.added.items()], self._lose)
        for what, names in (("rooms", map(bytes.decode, self.keys.values())), ("authors", self._authors.values())):
            for pair in look_alikes(names):
                self._lose(f"two {what} whose names look alike: both are kept", pair)
        for id in sorted(self._state.accounts.by_id.keys() - self._enabled):
            self._restrict(account_commands.disable(id, _IMPORT), f"disable {self._name(id)}")
        team = main_team(self._staging)
        if team.name:
            log.append(set_name(_readable(team.name), _IMPORT), "name of the team", team.name)
        opened = {source for source, each in self._staging.items(Team) if each.is_opened}
        sources = {source for kind in (Team, Person, Room) for source, _ in self._staging.items(kind)}
        closed = closed or opened != sources
        if guests := self._externals.keys() & self._enabled if not closed else ():
            self._lose("open team: it is closed, because it has external people", f"{len(guests)} guests")
        if closed or guests:
            self._restrict(set_closed(_IMPORT, closed=True), "close the team")
        self._add_externals()
        for digest in (digest for _, each in self._staging.items(Team) for digest in each.barred_sign_ons):
            self._restrict(sign_on.Bar([digest]).command(), "bar the single sign-on of a deleted account")
        add_rule(log, (each.require_factor for _, each in self._staging.items(Team)))
        self._set_picture(LOGO, team.logo)
        for name in dict.fromkeys(other.name for _, other in self._staging.items(Team)):
            if name not in ("", team.name):
                self._lose("name of a further team", name)
        add_push_policy(log, (each.push for _, each in self._staging.items(Team)), self._lose)
        add_mail_settings(log, (each.mail for _, each in self._staging.items(Team)), self._lose)
        self._add_policies(apply=retention)

    def _add_policies(self, *, apply: bool) -> None:
        rooms = [(self.keys.get((source, room.ref)), room) for source, room in self._staging.items(Room)]
        rooms += [each for each in self._reserved.added.items() if each[1].is_reserved]
        given = [(b"", team.retention, False) for _, team in self._staging.items(Team)]
        cluster_ms = None
        for key, limits, by_owner in [*given, *((key, each.retention, each.retention_by_owner) for key, each in rooms)]:
            if key is None or limits is None:
                continue
            if not apply:
                self._lose("retention policy: it could remove the other exports", key.decode() or "the cluster's")
                continue
            policy = replace(Policy.from_json(limits, cluster=not key), by_owner=bool(by_owner))
            self._log.append(commands.set_retention(key, policy), "retention policy", key.decode() or "the cluster's")
            cluster_ms = cluster_ms if key else policy.max_age_ms
            if by_owner is None and cluster_ms and (policy.max_age_ms or 0) > cluster_ms:
                self._lose(
                    "room retention longer than the cluster's: now applies, even if an owner set it", key.decode()
                )


def _readable(name: str) -> str:
    """The name without what `chat/text.py` refuses."""
    name = _cut("".join(" " if unicodedata.category(char) == "Cc" else char for char in name[:1000]), 0)
    while (char := invisible.find(name)) is not None:
        name = name.replace(char, "")
    return name if name.strip() else "unnamed"


def _cut(name: str, spare_bytes: int) -> str:
    return name.encode()[: NAME_SIZE_MAX_BYTES - spare_bytes].decode(errors="ignore")


def _variants(name: str) -> Iterator[str]:
    yield name
    yield from (f"{_readable(_cut(name, 8))}-{number}" for number in count(2))
