"""A random log with every kind of entry and every operation, as workers and leaders with stale views would write it.

It adds to `random_story.py`, which may use only what the last release has. A new kind or operation gets a line here.
"""

from __future__ import annotations

from collections import defaultdict
from functools import partial
from random import Random

import orjson

from raftchat.chat import commands, principals, values
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts import names, profiles, purges, renewals, reset_links, sign_on
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK, By, Role, SessionKind
from raftchat.chat.accounts.markup import SetMarkup
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.addresses import target_of
from raftchat.chat.attention import push, quiet, threads
from raftchat.chat.attention.done_marks import MarkDone
from raftchat.chat.audit.downloads import RecordDownload
from raftchat.chat.audit.limit import ExpireRecords, SetAuditLimit
from raftchat.chat.bots import answers, bot_endpoints, bot_passes, bot_places, bots, request_urls
from raftchat.chat.bots.options import Options
from raftchat.chat.cluster import dismissals, domain, domain_names, health, join_tokens, restart_turns
from raftchat.chat.cluster.due_notices import Told, Topic
from raftchat.chat.cluster.feature_level import FIRST, KNOWN, raise_level
from raftchat.chat.cluster.offsite import NoteOffsite
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.cluster.time_corrections import KIND_SET_TIME_BACK, SetTimeBack
from raftchat.chat.commands import KIND_MEMBERSHIP, KIND_NOOP, KIND_POST, Command
from raftchat.chat.conversation import polls
from raftchat.chat.conversation.commands import React, pin, react
from raftchat.chat.files import commands as files
from raftchat.chat.files.attachments import attachment
from raftchat.chat.hooks import commands as hooks
from raftchat.chat.links import requests as preview_requests
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.chat.messages import orphans, saved
from raftchat.chat.messages.message import encode_post
from raftchat.chat.migrations import rules
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms import direct, sections, trash
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.rooms.record_rows import NOTIFY, ONLY_MENTIONS
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.schedule import commands as schedule
from raftchat.chat.schedule.clock import Tick
from raftchat.chat.schedule.repeat import Repeat
from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import COMMANDS
from raftchat.chat.team import commands as team
from raftchat.chat.team import member_rights
from raftchat.chat.team.calls import SetCalls
from raftchat.chat.team.default_rooms import SetDefaultRooms
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.team.groups import set_group
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.chat.vacuum import VacuumStep
from raftchat.config import Config
from tests.support.chat.account_story import DAY_MS
from tests.support.chat.addition_commands import about_additions
from tests.support.chat.assistant_commands import about_assistants
from tests.support.chat.bucket_commands import about_bucket
from tests.support.chat.call_commands import about_calls
from tests.support.chat.file_text_commands import about_file_texts
from tests.support.chat.identity_commands import about_externals, about_factors, about_suspensions
from tests.support.chat.line_commands import about_lines
from tests.support.chat.mail_commands import about_mail
from tests.support.chat.move_commands import next_copies, orders_to_move, principal_of_copy
from tests.support.chat.note_commands import about_notes
from tests.support.chat.nudge_commands import about_nudges
from tests.support.chat.owner_commands import about_creators, about_owners
from tests.support.chat.random_renames import about_renames
from tests.support.chat.random_story import ROOMS, TEXT, URL, Story
from tests.support.chat.settings import random_change
from tests.support.chat.task_commands import about_tasks
from tests.support.chat.title_commands import about_merging, about_titles
from tests.support.chat.urgent_commands import about_urgent, principal_of_urgent

SHAPES = values._shapes()
OPERATIONS = {(kind, act) for kind in COMMANDS for act in (kind in SHAPES and values._acts(SHAPES[kind])) or [None]}
"""Kind and `Act` of all that the state can apply. A kind without operations has None."""
NAMES = [*(f"u{number}" for number in range(16)), "U1", "o'b", "o\u2019b"]
MAYBE = (None, True, False)


def operation(command):
    has_acts = command.kind in COMMANDS and (command.kind, None) not in OPERATIONS
    return command.kind, orjson.loads(command.value)["Act"] if has_acts else None


class FullStory(Story):
    """The caller applies each entry to `state` before it takes the next."""

    def entries(self, count):
        random, delayed = self.random, defaultdict(list)
        # Some bugs need an operation to stay away for long, such as the one that sets the key for pushes.
        self._weights = defaultdict(lambda: random.choice((0.02, 1, 1, 1, 1, 1, 2, 3)))
        is_upgraded = random.random() < 0.5
        for level in range(FIRST + 1, KNOWN + 1) if is_upgraded else [KNOWN]:
            asked = (
                random.choice((None, None, False, False, True))
                if level >= rules.CLOSED_BY_DEFAULT.since_level
                else None
            )
            delayed[random.randrange(count // 2) if is_upgraded else 0].append(
                raise_level(level, "setup", closed=asked)
            )
        step = 0
        while self.log.last_index < count:
            for command in self._proposals():
                # By the time of a late or repeated one, what it refers to may be gone.
                for delay in random.choices(([0], [random.randrange(30)], [0, random.randrange(30)]), (16, 3, 1))[0]:
                    delayed[step + delay].append(command)
            for command in delayed.pop(step, ()):
                pause_ms = random.choices((0, 1, 100, 3_600_000, DAY_MS), (300, 680, 15, 3, 2))[0]
                if operation(command) == (trash.KIND_TRASH, "expire") and command.key in self.state.trash.rooms:
                    pause_ms = random.choice((pause_ms, trash.KEPT_MS))
                if command.kind == KIND_SET_TIME_BACK:
                    pause_ms = -min(self.state.applied_time_ms // 2, random.choice((0, 150, DAY_MS)))
                self.log.append(*command, self.state.applied_time_ms + pause_ms, self._principal(command))
                yield self.log.all[-1]
            step += 1

    def _change(self, command, **others):
        return random_change(self.random, command, self.state.level, **others)

    def _principal(self, command):
        """Return a random principal, mostly none. A separate generator leaves the rest of the story unchanged."""
        random, state = Random(self.log.last_index), self.state
        if state.level < 6:
            return b""
        if b'"Moved":{' in command.value and command.kind == KIND_POST:
            return principal_of_copy(state, command)
        if b'"Urgent":true' in command.value and command.kind == KIND_POST:
            return principal_of_urgent(random, state)
        if b'"PreviewRequested":' in command.value:
            return principals.encode(principals.Kind.SESSION, random.choice([*state.accounts.sessions_by_id] or [1]))
        if command.kind < KIND_POST or random.random() > (0.5 if command.kind == KIND_POST else 0.03):
            return b""
        sessions, known = state.accounts.sessions_by_id, [0, *state.accounts.by_id]
        kind, ids = random.choice(
            [*zip(principals.Kind, (known, sessions, sessions, known, state.hooks.by_id, known), strict=True)]
        )
        return principals.encode(kind, random.choice([*ids, self.log.last_index]))

    def _proposals(self):
        random, level = self.random, self.state.level
        self._choose_subjects()
        if random.random() < 0.06:  # Only entries that are no commands, and stand in a row, are applied together.
            return [self._post_or_other() for _ in range(random.randint(1, 6))]
        if self.state.moves.orders and random.random() < 0.4:
            return next_copies(self.state, self._members())
        groups = [self._messages, self._accounts, self._rooms, self._others]
        groups += [self._more_accounts, self._more_rooms, self._private_rooms, self._team, self._hooks]
        if level >= 3:
            groups += [self._people, self._attention, self._bots, self._push, self._reset_links]
            groups += [self._sign_on, self._bot_sockets] * 2
        groups += [self._notifications, self._member_rights] * (level >= 5)
        groups += [lambda: about_creators(random, self.state, self.account)] * 3 * (5 <= level < 7)
        groups += [lambda: [SetTimeBack(random.random() < 0.5).command()]] * (level >= 6 and random.random() < 0.3)
        if level >= 4:
            groups += [self._health, self._trash, self._join_tokens, self._domain, self._habits, self._vacuum]
            groups += [self._schedule, self._externals, self._factors, self._answers] * 2
        groups += [self._domain_names] * (level >= 5)
        groups += [self._bot_endpoints] * (level >= 5)
        groups += [self._late_previews] * 2 * (level >= 6)
        groups += [self._votes] * (level >= 5)
        groups += [self._audit, self._assistants, self._assistants] * (level >= 5)
        groups += [self._sections] * (level >= 5)
        groups += [lambda: about_suspensions(random, self.state, self.account, self.by)] * 2 * (level >= 7)
        groups += [self._tasks] * 2 * (level >= 7)
        groups += [self._moves] * 3 * (level >= 7)
        groups += [lambda: about_urgent(random, self.state, self.key)] * 3 * (level >= 7)
        groups += [lambda: about_nudges(random, self.state, self.account, self.key)] * 2 * (level >= 7)
        groups += [lambda: about_additions(random, self.state, self.account, self.key)] * (level >= 7)
        groups += [lambda: about_notes(random, self.state, self.key, self.account)] * 2 * (level >= 7)
        groups += [lambda: about_owners(random, self.state, self.key, self.account)] * 2 * (level >= 7)
        groups += [lambda: about_titles(random, self.state, self.key)] * 2 * (level >= 7)
        groups += [lambda: about_merging(random, self.state, self.key, self.account)] * (level >= 7)
        groups += [lambda: about_lines(random, self.key, self.key, self.account)] * (level >= 7)
        groups += [lambda: about_file_texts(random, self.state, self.key)] * 2 * (level >= 7)
        groups += [self._renames] * (level >= 7)
        groups += [self._mail] * 4 * (level >= 6)
        groups += [lambda: about_calls(random, self.state, self.account, self.key)] * (level >= 6)
        groups += [lambda: about_bucket(random, self.state)] * 2 * (level >= 6)
        found = [each for each in random.choice(groups)() if _level_for(each) <= level]
        if not found:
            return []
        (command,) = random.choices(found, [self._weights[operation(each)] for each in found])
        can_bind = issubclass(SHAPES.get(command.kind, object), values.Requested) and b'"Session"' not in command.value
        if can_bind and random.random() < 0.2:
            command = accounts.bind_to_session(command, self.account, self.session)
        return [command]

    def _choose_subjects(self):
        pick, by_id = self.random.choice, self.state.accounts.by_id
        self.key = pick([*ROOMS, *list(self.state.directs.people)[:1]])
        self.account, self.other = self._one_of(by_id), self._one_of(by_id)
        self.session = self._one_of(by_id[self.account].sessions if self.account in by_id else ())
        admin = self._one_of(id for id in by_id if by_id[id].is_admin)
        self.by = By(pick((self.account, admin, admin, LOCAL_ADMIN, LOOPBACK)), "::1")

    def _one_of(self, ids):
        """Mostly one of these IDs. Any other index names something that is gone, or never existed."""
        ids = list(ids)
        if ids and self.random.random() < 0.95:
            return self.random.choice(ids)
        return self.random.randint(1, max(1, self.log.last_index))

    def _name(self, account):
        return self.state.accounts.by_id[account].name if account in self.state.accounts.by_id else "nobody"

    def _owners(self):
        """The accounts that have something rare, which their deletion has to clean up."""
        state = self.state
        linked = [link.account for link in state.reset_links.links.values()]
        sender = [state.health.sender.id] if state.health.sender else []
        grouped = [id for group in state.groups.all() for id in group.accounts]
        return [
            *linked,
            *state.renewals.by_account,
            *state.assistants.by_account,
            *state.bot_places.by_bot,
            *state.bot_endpoints.by_bot,
            *state.push.of,
            *sender,
            *grouped,
            *filter(state.sections.of, state.accounts.by_id),
            *state.externals.rooms,
            *(note.by for _, note in state.notes.all() if note.by),
            *state.factors.by_account,
            *state.mailboxes.by_account,
            *(id for line in state.built_in_calls.lines.values() for id in line.accounts),
        ]

    def _message(self):
        """The ID of a recent post to the room, which may be gone. 0: there was none."""
        return self.random.choice([entry.index for entry in self.log.posts(self.key)][-6:] or [0])

    def _members(self):
        pick, level, message = self.random.choice, self.state.level, self._message()
        file = attachment(pick("123") * 64, TEXT, 10) | pick(({}, {"Preview": "4" * 64, "PreviewSize": 3}))
        if "Preview" in file and level >= 5:
            file |= {"Thumbnail": "5" * 64, "ThumbnailSize": 2}
        elif level >= 6:
            file |= {"DurationMs": 1500, "Waveform": [0, 100]}
        reply = {"ReplyTo": message, "Thread": self.state.conversation.root_of(self.key, message)}
        hook = {"Hook": {"ID": self._one_of(self.state.hooks.by_id)}}
        if level >= 7 and self.log.last_index % 3:
            keys = [f"{self.log.last_index % modulus:032x}" for modulus in (5, 7)]
            hook["Hook"]["Mail"] = {"From": "a@b.example", "Keys": keys, "Automatic": self.log.last_index % 3 == 1}
        options = [reply, {"Mentions": [self._name(self.other)]}, {"Files": [file]}, hook] * (level >= 2)
        options += [reply | {"ThreadOnly": bool(message)}, {"Guest": True}] * (level >= 3)
        options += [{"LinkPreview": self._link_preview()}] * (level >= 5)
        options += [{"Hook": {"ID": 0, "Mail": {"From": "", "Automatic": pick((True, False))}}}] * (level >= 7)
        options += [{"Bot": True}, {"ByAssistant": True}] * (level >= 6)
        return {name: value for each in options if self.random.random() < 0.25 for name, value in each.items()}

    def _tasks(self):
        return about_tasks(self.random, self.state, (self.account, self.other), self.key, self._message() or 1)

    def _moves(self):
        target = self.random.choice(ROOMS)
        parent = self.random.choice([entry.index for entry in self.log.posts(target)][-6:] or [0])
        return orders_to_move(self.account, self.key, id, target, parent) if (id := self._message()) else []

    def _renames(self):
        return about_renames(self.random, self.state, self.account, self.by, self.key, self._message())

    def _votes(self):
        poll = polls.new_poll(TEXT, ["yes", "no"], multiple=False)
        emoji, message = self.random.choice(polls.option_emoji(poll)), self._message() or 1
        return [
            Command(KIND_POST, self.key, encode_post(self._name(self.account), TEXT, {"Poll": poll.to_member()})),
            react(self.key, message, self.account, emoji, replaces=polls.replaced_by(poll, emoji)),
            *[React(message, self.account, True, emoji, open_at=message).command(self.key)] * (self.state.level >= 6),
        ]

    def _link_preview(self):
        picture = {"Hash": self.random.choice("16") * 64, "Size": 10, "Width": 20, "Height": 20}
        return {"URL": URL, "Host": "example.org", "Title": TEXT} | self.random.choice(({}, {"Picture": picture}))

    def _late_previews(self):
        pick, state, user = self.random.choice, self.state, self._name(self.account)
        if not state.link_previews.is_on:
            return [SetLinkPreviews(LOCAL_ADMIN, "a" * 64, True).command()]
        id, request = pick([*state.preview_requests.waiting.items()] or [(self._message() or 1, None)])
        edit = partial(
            commands.edit_message, request.key if request else self.key, id, self.account, user, URL, Config()
        )
        return [
            *[Command(KIND_POST, self.key, encode_post(user, URL, {"PreviewRequested": URL}))] * 3,
            edit({"PreviewRequested": URL}),
            edit({"LinkPreview": self._link_preview()}, amends=pick((id, state.changes.version_of(id)))),
            preview_requests.EndPreviewRequest(id).command(),
        ]

    def _post_or_other(self):
        if self.random.random() < 0.1:
            voters = orjson.dumps({"Voters": {"1": "http://127.0.0.1:12379"}, "Learners": {}})
            return self.random.choice((Command(KIND_NOOP, b"", b""), Command(KIND_MEMBERSHIP, b"", voters)))
        self._choose_subjects()
        return Command(KIND_POST, self.key, encode_post(self._name(self.account), TEXT, self._members()))

    def _more_accounts(self):
        pick, account, by, digest = self.random.choice, self.account, self.by, self.random.randbytes(32)
        read_only = self.state.level >= 3 and pick((True, False))
        lasting = {"lifetime_ms": pick((DAY_MS, 30 * DAY_MS))}
        return [
            *[accounts.begin_session(account, digest, SessionKind.LOGIN, **lasting)] * 4,
            accounts.begin_session(account, digest, SessionKind.API, read_only=read_only, by=by, **lasting),
            accounts.register(pick(NAMES), "hash", pick((Role.ADMIN, Role.MEMBER)), by),
            accounts.delete(self._one_of(self._owners()), by),
            accounts.set_password(account, "new", if_password=None, keep=self.session),
        ]

    def _more_rooms(self):
        pick, key, level, message = self.random.choice, self.key, self.state.level, self._message()
        people = set(pick([(self.account, self.other)] * 3 + [*self.state.directs.people.values()][:1]))
        saved_id, saved_key = next(self.state.saved.below(self.account, self.log.last_index + 1), (message, key))
        policy = Policy(max_file_bytes=20, by_owner=True) if pick((True, False)) else None
        mark = Mark(self.account, self.session, key.decode(), pick(MAYBE), read_id=message, back=pick((True, False)))
        found = [
            set_marks([mark, mark._replace(room=pick(ROOMS).decode(), notify=pick(NOTIFY))]),
            *[set_marks([mark._replace(account=self._one_of([*people, 1]), added_by=mark.account)])] * (level > 3),
            commands.set_retention(key, policy, keep=pick(((), ("MaxAge", "MaxFileBytes"))) * (level >= 7)),
            commands.set_retention(
                b"", Policy(max_rooms=3, max_file_bytes=25), if_unset=pick((True, False)), keeps_pause=level >= 7
            ),
            files.note_upload(attachment(pick("123") * 64, TEXT, 10), DAY_MS),
            orphans.forget_orphans(self.state.applied_time_ms + DAY_MS),
            ChangeSettings(pick((None, "", "ü")), pick((None, False)), pick(MAYBE)).command(key),
            self._change(ChangeSettings).command(key),
        ]
        if len(people) > 1 or level >= 3:
            found.append(direct.open_direct(direct.new_key(self.random.randbytes), people))
        if not message:
            return found
        # Few messages have replies, and only their threads can become unread.
        answered = [
            (room, id) for room in ROOMS for id, last in self.state.threads.last_replies(room, 0, 2**62) if last
        ]
        thread_key, root = pick(answered or [(key, message)])
        deleter = self._one_of([*self.state.purges.by_id, LOOPBACK])
        return [
            *found,
            commands.remove_room(key, message),
            commands.edit_message(key, message, self.account, "u1", TEXT, Config(), self._members()),
            commands.delete_message(key, message, deleter),
            saved.save(key, message, self.account),
            saved.save(saved_key, saved_id, self.account, on=False),
            pin(key, pick(self.state.conversation.pins(key) or [message]), self.account, on=False),
            threads.BeginThread(message, sorted(people)).command(key),
            threads.mark_thread(key, message, self.account, pick(MAYBE), self._message()),
            *[threads.MarkThreadUnread(root, self.account, pick((0, message))).command(thread_key)] * 3 * (level > 3),
        ]

    def _sections(self):
        pick, own = self.random.choice, self.state.sections.of
        by = pick([self.account, *filter(own, self.state.accounts.by_id)])
        return [
            sections.AddSection(by, pick("ab"), pick((True, False))).command(),
            *(sections.MoveRoom(by, name).command(self.key) for name in ("", "a", TEXT)),
            sections.ChangeSection(by, self._one_of(own(by)), pick((None, "a", "c")), pick(MAYBE)).command(),
            sections.RemoveSection(by, self._one_of(own(by))).command(),
            sections.OrderSections(by, [self._one_of(own(by)) for _ in range(3)]).command(),
        ]

    def _private_rooms(self):
        pick, rooms = self.random.choice, self.state.access.rooms
        key = pick([key for key in rooms if rooms[key].maker] or [self.key])
        members = rooms[key].members if key in rooms else ()
        by = pick((self.by, By(self._one_of(members), "::1")))
        return [
            access.make_private(pick((self.key, b"new")), self.by),
            *[access.make_private(self.key, self.by, keep=pick((True, [self.other, self.account])))]
            * (self.state.level >= access.KEEP_LEVEL),
            access.open_to_all(key, by),
            *(access.set_member(key, self.other, role, by) for role in access.RoomRole),
            access.remove_member(key, self._one_of(members), by),
            access.note(key, TEXT, "of", by),
        ]

    def _audit(self):
        given = {"Title": TEXT * 40, "MaxAge": 0.5, "MaxRooms": None, "On": True, "Users": ["u1"]}
        return [accounts.record(TEXT, "of", self.by, given), access.note(self.key, TEXT, "of", self.by, given)]

    def _team(self):
        pick, state, by, closed = self.random.choice, self.state, self.by, self.random.random() < 0.3
        code, rooms = pick("45"), [key.decode() for key in ROOMS]
        found = [
            *[team.invite(code, 30 * DAY_MS, pick((0, 2)), rooms, by), team.accept(code, pick(NAMES), "hash", "")] * 2,
            team.revoke(self._one_of(invite.id for invite in state.team.invites.values()), by),
            purges.end_purge(self._one_of(state.purges.by_id)),
            profiles.set_profile(self.account, title="", display_name=pick(("", "Name")), email=""),
            quiet.SetQuiet(self.account, *pick((("19:00", "07:00"), ("", ""))), 0).command(),
        ]
        if state.level >= 3:
            found += [team.set_closed(by, closed=closed, name=name) for name in (None, pick(("", TEXT)))]
            found.append(team.set_up(pick(NAMES), "hash", by, closed=closed))
        return found

    def _hooks(self):
        pick, state, by = self.random.choice, self.state, self.by.account
        id = self._one_of(state.hooks.by_id)
        key, started_at = (hook.key, hook.started_at) if (hook := state.hooks.by_id.get(id)) else (self.key, id)
        return [
            hooks.AllowTargets(by, pick(([], *[[target_of(URL).origin]] * 3))).command(),
            *[hooks.AllowTargets(by, None, (target_of(URL).origin,), ("10.0.0.0/8",)).command()]
            * (self.state.level >= 7),
            *(hooks.create_hook(pick((self.key, b"hooks")), by, TEXT, "secret", url) for url in ("", URL, URL)),
            hooks.remove_hook(key, id),
            hooks.retry_hook(key, id),
            hooks.report_progress([hooks.Progress(id, started_at, self.log.last_index, True, [])]),
            *[hooks.take_hook(key, id, by)] * (state.level >= 3),
        ]

    def _reset_links(self):
        pick, state, code = self.random.choice, self.state, self.random.choice("12")
        linked, person = self._one_of(link.account for link in state.reset_links.links.values()), self._arrival()
        return [
            *[reset_links.create_link(self.other, code, state.applied_time_ms + DAY_MS, self.by)] * 3,
            reset_links.use_link(code, "hash", person.login, "::1"),
            *(
                sign_on.LinkByCode(person, each).command()
                for each in (team.code_digest(code), *state.reset_links.links)
            ),
            sign_on.Import(self.account, URL, pick("1234")).command(),
            *[reset_links.RevokeLink(linked, *self.by).command()] * (rules.GRANTORS.holds(state)),
        ]

    def _assistants(self):
        logins = [(each.account.id, each.id) for each in self.state.accounts.sessions.values()]
        return about_assistants(self.random, self.state, self.random.choice([None, *logins]), self.by.account)

    def _mail(self):
        return about_mail(self.random, self.state, self.account, self.by)

    def _arrival(self):
        pick, login = self.random.choice, reset_links.NewLogin(self._digest(), "browser", DAY_MS)
        (issuer, former), role = pick(((URL, ""), (f"{URL}/new", URL))), pick((None, Role.ADMIN, Role.MEMBER))
        return sign_on.Arrival(issuer, pick("123"), pick(NAMES), "", self._digest(), login, "::1", role, former)

    def _sign_on(self):
        pick, state, person = self.random.choice, self.state, self._arrival()
        name, role = person.name, person.role
        linked = self._one_of(state.sign_on.identities)
        logins = state.sign_on.identities[linked].logins[-2:] if linked in state.sign_on.identities else ()
        session = pick((*[(linked, self._one_of(logins))] * 3, (self.account, self.session)))
        token = renewals.Token(self._digest(), state.applied_time_ms + 100)
        tells_admins = rules.EXTERNALS_BARRED_FROM_SIGN_ON.holds(state) and pick((True, False))
        invite = pick([None, *state.team.invites]) if tells_admins else None
        holder = self._one_of(state.renewals.by_account)
        renewal = holder, state.renewals.by_account[holder].revision if holder in state.renewals.by_account else 1
        return [
            sign_on.LogIn(person, sign_on.NewAccount(name, tuple(names.guards(name))), tells_admins, invite).command(),
            *([sign_on.Bar([self._digest()]).command()] if rules.EXTERNALS_BARRED_FROM_SIGN_ON.holds(state) else ()),
            sign_on.Continue(person, False, pick((True, False)), session=session).command(),
            *(renewals.Use(pick((200, 9 * DAY_MS)), each, session=session).command() for each in (None, token, token)),
            renewals.Rotate(*renewal, token).command(),
            renewals.Confirm(
                *renewal, state.applied_time_ms + 2 * DAY_MS, pick(("", name)), "a@example.org", role
            ).command(),
            renewals.Drop(*renewal).command(),
            *([renewals.Suspend(*renewal).command()] if rules.RENEWALS_OUTLAST_LOGINS.holds(state) else ()),
        ]

    def _push(self):
        pick, state, cursor = self.random.choice, self.state, self.log.last_index
        device = self._one_of(state.push.devices)
        owner = state.push.devices[device].account if device in state.push.devices else self.account
        outcome = push.Outcome(device, cursor, self.random.random() < 0.3, state.applied_time_ms, pick(("", TEXT)))
        return [
            push.SetPolicy(self.by.account, on=pick((True, False))).command(),
            push.SetPolicy(self.by.account, contact=pick(("", "mailto:a@example.org"))).command(),
            push.SetPolicy(self.by.account, allowed=pick([None] * 8 + [[], [URL]])).command(),
            push.AddDevice(f"{URL}/{pick('123')}", "k", "s", URL, session=(self.account, self.session)).command(),
            push.RemoveDevice(owner, device).command(),
            push.NoteProgress(pick((0, cursor)), [outcome]).command(),
            push.WarnDevices([(device, pick((1, 2)) * DAY_MS)]).command(),
        ]

    def _trash(self):
        pick, state = self.random.choice, self.state
        key, trashed = pick([self.key, *state.access.rooms]), pick([*state.trash.rooms] or [self.key])
        return [
            trash.TrashRoom(self.by.account).command(key),
            *[trash.RestoreRoom().command(trashed)] * 2,
            trash.ExpireRoom().command(trashed),
            access.set_member(trashed, self.account, pick([*access.RoomRole]), self.by),
            access.remove_member(trashed, self.account, self.by),
        ]

    def _health(self):
        pick, state, name = self.random.choice, self.state, self.random.choice(("raft-chat", "u1"))
        notice, now_ms = pick((state.health.notice.id, self.log.last_index)), state.applied_time_ms
        problems = [health.OpenProblem(pick("ab"), pick((0, 1)), now_ms, TEXT, False) for _ in range(pick((0, 1, 3)))]
        texts = [TEXT, *[[health.Paragraph("warning", {"detail": TEXT})]] * (rules.NOTICES_AS_PARAGRAPHS.holds(state))]
        codes = list(dismissals.DISMISSIBLE)
        return [
            health.CreateSender(name, names.guards(name)).command(),
            health.Announce(notice, pick(texts), problems, pick((True, False))).command(),
            *[TakeOver(1, pick((1, 2)), 3, self.log.last_index, now_ms).command()] * (state.level >= 5),
            health.Delivered(notice or 1).command(),
            *[Told([pick(list(Topic))]).command()] * (rules.CLOSED_BY_DEFAULT.holds(state)),
            health.NoteBackup(pick((1, 2)), health.GoodBackup(now_ms, self.log.last_index)).command(),
            *[dismissals.Dismiss(self.by.account, pick(codes)).command()] * (state.level >= 5),
            *[NoteOffsite(pick(([], [1, 2])), pick(([], [3]))).command()] * (state.level >= 5),
            *(self._restart_turns() if state.level >= 5 else ()),
        ]

    def _restart_turns(self):
        pick, turns = self.random.choice, self.state.restart_turns
        claim = restart_turns.Claim(pick((1, 2)), "start", "ticket", pick(("", "1", "2")))
        turn = pick([turns.current, *turns.failures.values()])
        return [
            restart_turns.TakeTurn(claim, turns.changed_at).command(),
            restart_turns.EndTurn(turn.id if turn else 1, pick(("ready", "unused", "overdue", "reverted"))).command(),
            # Failures are rare, since a takeover ends a turn without one.
            *[restart_turns.EndTurn(turn.id if turn else 1, "overdue").command()] * 4 * bool(turns.current),
            *[restart_turns.ForgetFailures().command()] * (5 if turns.failures else 1),
        ]

    def _schedule(self):
        pick, state, key, now_ms = self.random.choice, self.state, self.key, self.state.applied_time_ms
        items = [item for account in state.accounts.by_id for item in state.schedule.rows.of_account(account)]
        item, at_ms = pick(items or [Item(1, self.account, 0, key)]), now_ms + pick((0, 50, DAY_MS))
        saved_id, saved_key = next(state.saved.below(self.account, self.log.last_index + 1), (1, key))
        attached = pick(([], [attachment(pick("123") * 64, TEXT, 10)]))
        content = schedule.Content(TEXT * pick((1, 99)), self._message(), pick((True, False)), attached)
        if state.level >= 5:
            content.link_preview = pick(({}, self._link_preview()))
        rule = Repeat("week", "09:00", "Europe/Berlin", ("monday",))
        if self.state.level >= 6 and self.random.random() < 0.5:
            rule = Repeat("months", "09:00", "Europe/Berlin", ("monday",), week=-1, interval=2, start="2027-04-01")
        note = schedule.Content(TEXT, repeat=pick((rule, rule, None)))
        repeating = [
            *(schedule.Add(self.account, at_ms, note, 0, bool(room), now_ms).command(room) for room in (key, b"")),
            schedule.Change(item.account, item.id, at_ms, None, note.repeat, not note.repeat, now_ms).command(),
            schedule.Plan(item.id, item.changed_at, at_ms + DAY_MS, now_ms, pick((True, False))).command(),
            schedule.Stop(
                self.account, (shared := pick([each for each in items if each.for_room] or [item])).id
            ).command(shared.key),
        ]
        return [
            *(repeating if state.level >= 5 else ()),
            *([schedule.Change(item.account, item.id, drops_preview=True).command()] if state.level >= 6 else ()),
            *(schedule.Add(self.account, at_ms, content).command(room) for room in (key, key, b"")),
            schedule.Add(self.account, at_ms, schedule.Content(), saved_id).command(saved_key),
            schedule.Change(item.account, item.id, pick((None, 0, at_ms)), pick((None, "x"))).command(pick((key, b""))),
            schedule.Cancel(item.account, item.id).command(),
            schedule.Fail(item.id, item.changed_at, "too_late", state.level >= 5 and pick((True, False))).command(),
            Command(
                KIND_POST,
                pick((key, item.key or key)),
                encode_post(pick(("x", self._name(item.account))), TEXT, {"Scheduled": item.id}),
            ),
            Tick(pick((0, 0, 0, self.state.applied_time_ms // 2))).command(),
        ]

    def _habits(self):
        pick, name, now_ms = self.random.choice, self.random.choice(NAMES[-6:]), self.state.applied_time_ms
        previews = SetLinkPreviews(self.by.account, "a" * 64, pick((None, True, False)), pick((None, [], [URL])))
        return [
            set_group(name, pick((None, [], *[[self.account, self.other]] * 3))).command(),
            SetEmoji(pick("ab"), pick((None, (pick("12") * 64, 10)))).command(),
            *[previews.command()] * (self.state.level >= 5),
            SetCalls(pick(("", URL))).command(),
            *[SetDefaultRooms(self.by.account, pick((None, [], *[[self.key.decode()]] * 4))).command()]
            * (self.state.level >= 6),
            *[self._change(ChangeTeamSettings, by=self.by.account).command()] * (self.state.level >= 6),
            *[
                SetAuditLimit(self.by.account, pick((None, 7, 7, 30))).command(),
                *(
                    ExpireRecords(self.random.randint(1, self.state.applied_index + 1), days).command()
                    for days in (pick((7, 30)), *[self.state.audit_limit.days] * 4)
                    if days
                ),
                RecordDownload("::1").command(),
            ]
            * (self.state.level >= 6),
            *[profiles.set_profile(self.account, status=pick((None, "", "a", "b")), status_until_ms=now_ms + 1)] * 2,
            quiet.SetQuiet(self.account, quiet_days=pick((0, 96))).command(),
        ]

    def _member_rights(self):
        pick, rights = self.random.choice, self.state.member_rights
        key, creator = pick([(self.key, self.account), *((key, each.account) for key, each in rights.creators.items())])
        return [
            *[
                member_rights.SetSwitches(
                    self.by.account, *(pick((None, False, *[True] * 6)) for _ in range(3))
                ).command()
            ]
            * 2,
            member_rights.ChangeOwnRoom(creator, "::1", pick((None, "T")), pick((None, True, False))).command(key),
            # It needs the switch and a room of a member, which seldom come together.
            *[
                member_rights.ChangeOwnRoom(each.account, "::1", pick("TU")).command(own)
                for own, each in rights.creators.items()
            ]
            * 4,
            member_rights.SetOwnEmoji(self.account, "::1", pick("abc"), pick((None, ("1" * 64, 10)))).command(),
            member_rights.ImportCreator(self.account).command(self.key),
            member_rights.ImportEmojiOwner(self.account, pick("abc")).command(),
            team.invite(f"by a member {pick('abc')}", DAY_MS, 1, [key.decode()], By(self.account, "::1")),
            SetMarkup(self.account, pick(("slack", "slack", "markdown"))).command(),
        ]

    def _notifications(self):
        pick = self.random.choice
        return [
            ChangePersonSettings(self.account, pick(([], ["a"], ["b", "a", "a"])), pick(NOTIFY)).command(),
            *(self._change(ChangePersonSettings, by=self.account).command() for _ in range(2)),
            set_marks([Mark(self.account, self.session, self.key.decode(), notify=ONLY_MENTIONS)]),
            *[MarkDone(self.account, pick((0, self.log.last_index))).command(self.key)] * 2,
        ]

    def _externals(self):
        pick, by, until_ms = self.random.choice, self.by, self.random.choice((0, self.state.applied_time_ms + 50))
        return [
            team.set_closed(by, closed=True),
            accounts.register(pick(NAMES), "hash", Role.EXTERNAL, by),
            team.invite(pick("45"), DAY_MS, 0, [key.decode() for key in ROOMS], by, external=True, until_ms=until_ms),
            *about_externals(self.random, self.state, self.account, by, self.key),
        ]

    def _factors(self):
        return about_factors(self.random, self.state, self.account, self.by)

    def _vacuum(self):
        return [VacuumStep(self.random.choice((1, 3, 10, 100))).command()]

    def _join_tokens(self):
        pick = self.random.choice
        token = pick([self._digest(), *self.state.join_tokens.tokens])
        replaced = pick(((), (3, URL))) if self.state.level >= 5 else ()
        return [
            join_tokens.CreateToken(self._digest(), self.by.account, *replaced).command(),
            join_tokens.ClaimToken(token, pick("ab") * 64).command(),
            join_tokens.Admit(token, pick((2, 3)), URL, "::1").command(),
        ]

    def _domain_names(self):
        pick, name = self.random.choice, self.random.choice(("a.example", "b.example"))
        verdict = domain_names.DnsVerdict(name, (domain_names.DnsFault(0, TEXT),), ((name, "::1"),), (1, 2))
        verdict = verdict._replace(urls=((1, URL),), ip_versions=(4,), checksum=1)
        uses = [
            domain_names.Use(name, "hook", pick([0, *self.state.hooks.by_id])),
            domain_names.Use(name, pick(("program", "browser")), pick([0, *self.state.accounts.by_id])),
        ]
        return [
            domain_names.NoteDns(verdict).command(),
            domain_names.SetPresent(name).command(),
            domain_names.NoteUses(uses).command(),
            domain_names.ForgetUses(name).command(),
        ]

    def _domain(self):
        pick, name, now_ms = (
            self.random.choice,
            self.random.choice(("a.example", "n1.a.example")),
            self.state.applied_time_ms,
        )
        after_ms = pick((0, self.state.domain.names.get(name, domain.Name()).attempt_ms))
        held, revocation = self.state.domain.certificate(name), pick((0, *self.state.domain.revocations))
        return [
            domain.Postponed(name, TEXT, pick("ab"), pick((True, False)), now_ms, pick((True, False))).command(),
            domain.Advised(name, held.checksum if held else 0, domain.Advice(now_ms, pick((0, 1)), now_ms)).command(),
            domain.Replace().command(),
            domain.ReplaceStolen(TEXT, URL).command(),
            domain.RevocationFailed(revocation, TEXT, "a", now_ms).command(),
            domain.RevocationEnded(revocation).command(),
            domain.SetChallenge(pick((True, True, False))).command(),
            domain.Presenting(pick("ab"), name, TEXT).command(),
            domain.RecordKept(pick("ab"), TEXT, now_ms).command(),
            domain.RecordRemoved(pick("ab")).command(),
            domain.SetAccount(TEXT).command(),
            domain.OrderNow().command(),
            domain.Attempt(name, after_ms, now_ms, now_ms + 1000, pick((True, False))).command(),
            domain.Ordered(name, domain.Order(URL, TEXT, pick(("", "a.b")), URL)).command(),
            domain.Issued(name, domain.Certificate(TEXT, TEXT, now_ms, pick((0, now_ms + DAY_MS)), URL)).command(),
            domain.Failed(name, TEXT, pick((True, False))).command(),
            domain.Forget(name).command(),
        ]

    def _bot_sockets(self):
        pick, state, by = self.random.choice, self.state, accounts.requester(self.by)
        bot, ticket = self._one_of([*state.bots.by_id, *[*state.bot_places.by_bot] * 2]), self._digest()
        place, login = state.bot_places.by_bot.get(bot), bot in state.bots.by_id and state.bots.by_id[bot].session
        holder, last = place.holder if place else 0, bot_places.end_of(self.log.last_index)
        numbers = [note.number for note in state.bot_places.notes(0, last)]
        unacknowledged, settled = (tuple(each for each in numbers if pick((True, False))) for _ in "12")
        slash_commands = pick(((), ("/a",), ("/a", "/b")))
        tokens = pick((None, *[bots.Tokens(self._digest(), self._digest())] * 3))
        passes = [(each.bot, digest) for digest, each in state.bot_passes._by_digest.items()]
        return [
            bots.create_bot(pick(("bot1", "bot2", "u1")), slash_commands, tokens, self.by),
            bots.ChangeBot(bot, slash_commands, pick((None, False)), tokens, **by).command(),
            bot_passes.IssuePass(ticket, bot).command(),
            bot_passes.IssuePass(ticket, bot, self.account, self._message()).command(self.key),
            bot_places.Connect(*pick(passes[-2:] or [(bot, ticket)])).command(),
            bot_places.TakeOver(bot, pick((holder, 0))).command(),
            bot_places.Progress(bot, pick([*numbers, last]), unacknowledged, settled, pick((holder, 0))).command(),
            set_marks([Mark(bot, login.id if login else 1, self.key.decode(), pick((True, False)))]),
        ]

    def _bot_endpoints(self):
        pick, state, by = self.random.choice, self.state, accounts.requester(self.by)
        bot = self._one_of([*state.bots.by_id, *[*state.bot_endpoints.by_bot] * 2])
        started_at = endpoint.started_at if (endpoint := state.bot_endpoints.by_bot.get(bot)) else 0
        urls = request_urls.RequestUrls(pick(("", URL, URL)), "", pick(({}, {"/a": URL})))
        http = request_urls.Http(pick((None, urls, urls)), pick(("", URL)), pick((None, self._digest())))
        last, error = bot_places.end_of(self.log.last_index), pick(("", "Refused."))
        tried = pick((None, bot_endpoints.Tried(pick((0, last)), state.applied_time_ms, 1, 500, error)))
        given_up = bot_endpoints.GivenUp(bot, self.log.last_index, state.applied_time_ms, error)
        events = pick((None, (), ("reaction_added",), ("app_mention", "message.channels")))
        options = Options(subscriptions=events if state.level >= 6 else None)
        return [
            bots.ChangeBot(
                bot, options=options, changed_options=pick((None, ("home",) if state.level >= 7 else None)), **by
            ).command(),
            bots.create_bot("bot3", (), bots.Tokens(self._digest(), self._digest()), self.by, http=http),
            bots.ChangeBot(
                bot, http=http, kept_urls=("commands",) if state.level >= 7 and error else None, **by
            ).command(),
            bot_endpoints.EventsSent(
                [bot_endpoints.Sent(bot, started_at, pick((0, last)), not error, tried)],
                (given_up,) if error and state.level >= 6 else (),
            ).command(),
            bot_endpoints.Called(bot, started_at, URL, error).command(),
        ]

    def _answers(self):
        pick, state, by = self.random.choice, self.state, accounts.requester(self.by)
        bot, id = self._one_of([*state.bots.by_id]), pick([*state.answers.open] or [self._message()])
        key = state.answers.open[id].key if id in state.answers.open else self.key
        ended = {"Streaming": answers.ENDED}
        return [
            Command(KIND_POST, self.key, encode_post(self._name(bot), TEXT, {"Streaming": answers.OPEN})),
            answers.AddText(id or 1, pick((0, 0, 1, 1000)), TEXT).command(key),
            commands.edit_message(key, id or 1, bot, "u1", TEXT, Config(), pick((ended, {})), [bot]),
            bots.ChangeBot(bot, options=Options(pick((True, False)), home=True), **by).command(),
        ]


_OLD_KINDS = {
    **dict.fromkeys(range(17, 24), 1),
    **dict.fromkeys((24, 25, 26, 27, 28, 30, 31, 32, 33, 36, 39, 40), 2),
    **dict.fromkeys((29, 34, 35, 37, 38, 41, 42, 44, 45, 46, 47, 48, 50, 51, 53), 3),
    **dict.fromkeys(range(54, 71), 4),
    **dict.fromkeys(range(71, 86), 5),
}
"""The level from which old releases wrote each kind. Their logs have none earlier."""


def _level_for(command):
    if command.kind == KIND_POST:
        return FIRST if command.value.startswith(b'"User"') else 2
    return _OLD_KINDS.get(command.kind, COMMANDS[command.kind].since_level)
