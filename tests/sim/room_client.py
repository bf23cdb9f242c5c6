"""A simulated client that logs in, creates rooms, and changes topics, settings, profiles and marks such as read marks.

It uses the accounts of `AccountClient`. It also targets rooms that were removed or that the account cannot see.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING

from raftchat.chat.accounts import settings as person_settings
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, SessionKind, begin_session, bind_to_session
from raftchat.chat.accounts.markup import SetMarkup
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.attention.done_marks import MarkDone
from raftchat.chat.attention.push import AddDevice, WarnDevices
from raftchat.chat.audit.downloads import RecordDownload
from raftchat.chat.audit.limit import ExpireRecords, SetAuditLimit
from raftchat.chat.bots.bot_endpoints import Called, EventsSent, Sent, Tried
from raftchat.chat.bots.bot_places import end_of
from raftchat.chat.bots.bots import create_bot
from raftchat.chat.bots.request_urls import Http, RequestUrls
from raftchat.chat.cluster import dismissals, domain, domain_names, health, join_tokens
from raftchat.chat.cluster.offsite import NoteOffsite
from raftchat.chat.commands import KIND_DELETE, KIND_POST, Command
from raftchat.chat.conversation.nudges import KIND_NUDGE
from raftchat.chat.messages.saved import save
from raftchat.chat.rooms import sections, settings
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.chat.rooms.record_rows import NOTIFY
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.rooms.trash import ExpireRoom, RestoreRoom, TrashRoom
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands as team
from raftchat.chat.team import member_rights
from raftchat.chat.team.default_rooms import SetDefaultRooms
from raftchat.chat.team.settings import ChangeTeamSettings
from tests.support.chat.addition_commands import about_additions
from tests.support.chat.assistant_commands import about_assistants
from tests.support.chat.bucket_commands import about_bucket
from tests.support.chat.call_commands import about_calls
from tests.support.chat.file_text_commands import about_file_texts
from tests.support.chat.line_commands import about_lines
from tests.support.chat.mail_commands import about_mail
from tests.support.chat.note_commands import about_notes
from tests.support.chat.nudge_commands import about_nudges
from tests.support.chat.owner_commands import about_owners
from tests.support.chat.task_commands import about_tasks
from tests.support.chat.title_commands import about_merging, about_titles
from tests.support.reference_log.log import pack

from .client import Client
from .logins import about_logins
from .worker import Post

if TYPE_CHECKING:
    from .simulation import Simulation

_PICTURE = ("e" * 64, 1)
"""The digest and size of every emoji."""


class RoomClient(Client):
    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.owner_us // 3)
        self.tries: list[Post] = []
        self._logins: list[tuple[int, Post]] = []

    def start(self) -> None:
        if self._simulation.plan.marks:
            self._later(self._act)

    def _act(self) -> None:
        simulation, random = self._simulation, self._random
        if not simulation.clients.open:
            return
        if not simulation.account_client.accounts or all(node.maintenance.state.level < 2 for node in simulation.up()):
            self._later(self._act)
            return
        asked = Post(len(self.tries) + 1)
        sessions = [(account, login.index) for account, login in self._logins if login.outcome == "ok"]
        if not sessions or random.random() < 0.1:
            account = random.choice(simulation.account_client.accounts)
            command = begin_session(account, random.randbytes(32), SessionKind.LOGIN, lifetime_ms=20_000, label="")
            self._logins.append((account, asked))
        else:
            command = self._next(sessions)
        asked.record = pack(*command)
        self.tries.append(asked)
        batch = [asked]
        if sessions:
            social = bind_to_session(self._social(), *random.choice(sessions))
            batch.append(Post(len(self.tries) + 1, record=pack(*social)))
            self.tries.append(batch[-1])
            for each in about_logins(random, random.choice(simulation.up()).maintenance.state, random.choice(sessions)):
                batch.append(Post(len(self.tries) + 1, record=pack(*each)))
                self.tries.append(batch[-1])
        if all(node.maintenance.state.level >= 3 for node in simulation.up()):
            batch.append(Post(len(self.tries) + 1, record=pack(*self._setting())))
            self.tries.append(batch[-1])
            if messages := [post for post in simulation.clients.posts[-6:] if post.outcome == "ok"]:
                message, account = random.choice(messages), random.choice(simulation.account_client.accounts)
                batch.append(Post(len(self.tries) + 1, record=pack(*save(message.room, message.index, account))))
                self.tries.append(batch[-1])
        if sessions and all(node.maintenance.state.level >= 4 for node in simulation.up()):
            batch.append(Post(len(self.tries) + 1, record=pack(*self._device(random.choice(sessions)))))
            self.tries.append(batch[-1])
            if random.random() < 0.3:
                batch.append(Post(len(self.tries) + 1, record=pack(*self._of_level_4())))
                self.tries.append(batch[-1])
        if sessions and all(node.maintenance.state.level >= 5 for node in simulation.up()):
            batch.append(Post(len(self.tries) + 1, record=pack(*self._section(random.choice(sessions)[0]))))
            self.tries.append(batch[-1])
        if all(node.maintenance.state.level >= 5 for node in simulation.up()):
            uses_rights = sessions and random.random() < 0.5
            for each in self._member_rights(random.choice(sessions)) if uses_rights else [self._notifications()]:
                batch.append(Post(len(self.tries) + 1, record=pack(*each)))
                self.tries.append(batch[-1])
            if random.random() < 0.1:
                batch.append(Post(len(self.tries) + 1, record=pack(*self._renewal())))
                self.tries.append(batch[-1])
            if len(self.tries) % 5 == 0:
                batch.append(Post(len(self.tries) + 1, record=pack(*self._http_bot())))
                self.tries.append(batch[-1])
            if sessions:
                state = random.choice(simulation.up()).maintenance.state
                commands = about_assistants(random, state, sessions[-1], LOCAL_ADMIN)
                batch.append(Post(len(self.tries) + 1, record=pack(*random.choice(commands))))
                self.tries.append(batch[-1])
        if sessions and all(node.maintenance.state.level >= 6 for node in simulation.up()):
            state = random.choice(simulation.up()).maintenance.state
            of_mail = about_mail(random, state, random.choice(sessions)[0], By(LOCAL_ADMIN, "::1"))
            for commands in (of_mail, about_bucket(random, state)):
                batch.append(Post(len(self.tries) + 1, record=pack(*random.choice(commands))))
                self.tries.append(batch[-1])
            batch.append(self._about_a_call(state, random.choice(sessions)[0]))
        if all(node.maintenance.state.level >= 7 for node in simulation.up()):
            batch += self._about_a_task()
            batch += self._about_a_nudge(), self._about_additions(), self._about_a_file()
        if sessions and all(node.maintenance.state.level >= 7 for node in simulation.up()):
            state, session = random.choice(simulation.up()).maintenance.state, random.choice(sessions)
            key = self._room().encode()
            changes = about_notes(random, state, key, session[0]) + about_titles(random, state, key)
            change = random.choice(changes + about_merging(random, state, key, session[0]))
            batch.append(Post(len(self.tries) + 1, record=pack(*bind_to_session(change, *session))))
            self.tries.append(batch[-1])
            change = random.choice(about_owners(random, state, self._room().encode(), session[0]))
            batch.append(Post(len(self.tries) + 1, record=pack(*change)))
            self.tries.append(batch[-1])
            line = random.choice(about_lines(random, self._room().encode(), self._room().encode(), session[0]))
            batch.append(Post(len(self.tries) + 1, record=pack(*line)))
            self.tries.append(batch[-1])
        self._send(self._somebody(), batch)
        self._wait(batch, self._act)

    def _about_a_task(self) -> list[Post]:
        random, simulation = self._random, self._simulation
        if not (messages := [post for post in simulation.clients.posts[-6:] if post.outcome == "ok"]):
            return []
        message, state = random.choice(messages), random.choice(simulation.up()).maintenance.state
        commands = about_tasks(random, state, simulation.account_client.accounts, message.room, message.index)
        self.tries.append(Post(len(self.tries) + 1, record=pack(*random.choice(commands))))
        return self.tries[-1:]

    def _about_a_nudge(self) -> Post:
        """Other clients post, react and delete, because they tell the checkers of it."""
        state = self._random.choice(self._simulation.up()).maintenance.state
        account = self._random.choice(self._simulation.account_client.accounts)
        commands = about_nudges(self._random, state, account, self._room().encode())
        command = self._random.choice([each for each in commands if each.kind == KIND_NUDGE])
        self.tries.append(Post(len(self.tries) + 1, record=pack(*command)))
        return self.tries[-1]

    def _about_additions(self) -> Post:
        state = self._random.choice(self._simulation.up()).maintenance.state
        account = self._random.choice(self._simulation.account_client.accounts)
        command = self._random.choice(about_additions(self._random, state, account, self._room().encode()))
        self.tries.append(Post(len(self.tries) + 1, record=pack(*command)))
        return self.tries[-1]

    def _about_a_file(self) -> Post:
        """Send a command about a file's text. Posts and deletions are left to the clients that tell the checkers."""
        state = self._random.choice(self._simulation.up()).maintenance.state
        commands = about_file_texts(self._random, state, self._room().encode())
        command = self._random.choice([each for each in commands if each.kind not in (KIND_POST, KIND_DELETE)])
        self.tries.append(Post(len(self.tries) + 1, record=pack(*command)))
        return self.tries[-1]

    def _about_a_call(self, state: ChatState, account: int) -> Post:
        """A call's line is numbered among the messages, so the checkers follow it like any other."""
        posts = self._simulation.clients.posts
        texts = f"{len(posts) + 1} call", f"0.{len(self.tries) + 1} ended"
        commands = about_calls(self._random, state, account, self._room().encode(), *texts)
        if (command := self._random.choice(commands)).kind == KIND_POST:
            posts.append(Post(len(posts) + 1, record=pack(*command), room=command.key, value=command.value))
            return posts[-1]
        self.tries.append(Post(len(self.tries) + 1, record=pack(*command)))
        return self.tries[-1]

    def _http_bot(self) -> Command:
        """Create a bot with a request URL, and from then on report requests to it."""
        state, url = self._random.choice(self._simulation.up()).maintenance.state, "https://bot.example"
        if (endpoint := next(iter(state.bot_endpoints.by_bot.values()), None)) is None:
            return create_bot("robot", (), None, By(LOCAL_ADMIN, "::1"), http=Http(RequestUrls(url), url, "a" * 64))
        sent = Sent(endpoint.bot, endpoint.started_at, end_of(state.applied_index), True, Tried(0, 1, 1, 200, ""))
        return self._random.choice((EventsSent([sent]), Called(*sent[:2], url, "error"))).command()

    def _renewal(self) -> Command:
        checksum = domain.Certificate("chain", "key", 0, 0, "url").checksum
        acts = (
            domain.Postponed("name", "error", "down", True, 1, True),
            domain.Advised("name", checksum, domain.Advice(1, 2, 3)),
            domain.Replace(),
            domain_names.SetPresent("name"),
            domain_names.NoteUses([domain_names.Use("name", "program", 0)]),
            domain_names.NoteDns(domain_names.DnsVerdict("name", stale=(("name", "::1"),))),
            domain.ReplaceStolen("key", "url"),
        )
        of_dns = (
            domain.SetChallenge(uses_dns=True),
            *(domain.Presenting(value, "name", "fqdn.") for value in "aab"),
            domain.RecordKept("a", "error", 1),
            domain.RecordRemoved("a"),
            domain.SetChallenge(uses_dns=False),
        )
        has_dns = all(node.maintenance.state.level >= 6 for node in self._simulation.up())
        return self._random.choice(of_dns if has_dns and len(self.tries) % 2 else acts).command()

    def _of_level_4(self) -> Command:
        random, key = self._random, self._room().encode()
        token = random.choice("ab") * 64
        notice = random.choice(self._simulation.up()).maintenance.state.health.notice.id
        return random.choice(
            (
                *(each.command(key) for each in (TrashRoom(0), RestoreRoom(), RestoreRoom(), ExpireRoom())),
                health.CreateSender("raft-chat", ("raft-chat",)).command(),
                health.Announce(notice, "text", [health.OpenProblem("code", 1, 0, "detail", False)], True).command(),
                health.Delivered(notice or 1).command(),
                health.NoteBackup(1, health.GoodBackup(1, notice)).command(),
                join_tokens.CreateToken(token, 0).command(),
                join_tokens.ClaimToken(token, token).command(),
                join_tokens.Admit(token, 4, "url", "::1").command(),
                domain.Attempt("name", 0, notice, notice, True).command(),
                domain.Issued("name", domain.Certificate("chain", "key", 0, notice, "url")).command(),
                domain.Forget("name").command(),
            )
        )

    def _notifications(self) -> Command:
        random, account = self._random, self._random.choice(self._simulation.account_client.accounts)
        if random.random() < 0.5:
            return MarkDone(account, self._simulation.committed.last_index).command(self._room().encode())
        keywords, tags = random.sample("abc", 2), {"a": "", "b": "de", "c": "tlh"}
        chosen = person_settings.ChangePersonSettings(account, keywords, random.choice(NOTIFY))
        chosen.language, chosen.browser_language = (tags[each] for each in keywords)
        return chosen.command()

    def _member_rights(self, session: tuple[int, int]) -> list[Command]:
        """Return commands that set the team's switches and then use one right, whether it is on or not."""
        random, account = self._random, session[0]
        name, newcomer = f"own-{random.randrange(3)}", f"invited-{len(self.tries)}"
        uses = (
            [
                bind_to_session(create_room(name.encode()), *session),
                member_rights.ChangeOwnRoom(account, "::1", "a", random.random() < 0.3).command(name.encode()),
            ],
            [
                team.invite(newcomer, 20_000, 2, [self._room()], By(account, "::1")),
                team.accept(newcomer, newcomer, "hash", "::1"),
            ],
            [
                member_rights.SetOwnEmoji(
                    account, "::1", f"{name}印", random.choice((None, _PICTURE, _PICTURE))
                ).command()
            ],
            [
                NoteOffsite([], [1]).command(),
                dismissals.Dismiss(LOCAL_ADMIN, random.choice(dismissals.DISMISSIBLE)).command(),
            ],
            [SetMarkup(account, random.choice(("markdown", "slack"))).command()],
            [
                SetDefaultRooms(LOCAL_ADMIN, random.choice((None, [self._room()]))).command(),
                team.invite(newcomer, 20_000, 1, [], By(LOCAL_ADMIN, "::1")),
                team.accept(newcomer, newcomer, "hash", "::1"),
            ],
            [ChangeTeamSettings(LOCAL_ADMIN, keep_on_devices=random.random() < 0.5).command()],
            [
                SetAuditLimit(LOCAL_ADMIN, 7).command(),
                RecordDownload("::1", session=session).command(),
                ExpireRecords(random.randrange(1, 1000), 7).command(),
            ],
        )
        switches = member_rights.SetSwitches(LOCAL_ADMIN, *(random.random() < 0.8 for _ in range(3)))
        return [switches.command(), *random.choice(uses)]

    def _device(self, session: tuple[int, int]) -> Command:
        """Accounts take endpoints from each other, so a warning may name a device that is gone."""
        random = self._random
        known = [device for node in self._simulation.up() for device in node.maintenance.state.push.devices]
        if known and random.random() < 0.5:
            return WarnDevices([(random.choice(known), random.randrange(3))]).command()
        return AddDevice(f"endpoint-{random.randrange(3)}", "key", "secret", "page", session=session).command()

    def _section(self, account: int) -> Command:
        random = self._random
        known = [id for node in self._simulation.up() for id in node.maintenance.state.sections.of(account)]
        if not known or random.random() < 0.6:
            return sections.MoveRoom(account, random.choice(("", "a", "b"))).command(self._room().encode())
        id = random.choice(known)
        levels = [node.maintenance.state.level for node in self._simulation.up()]
        if id % 3 == 0 and min(levels) >= 6:
            return sections.OrderSections(account, known[::-1]).command()
        return random.choice(
            (sections.ChangeSection(account, id, "b", True), sections.RemoveSection(account, id))
        ).command()

    def _social(self) -> Command:
        random, accounts = self._random, self._simulation.account_client.accounts
        # Also names that `AccountClient` uses, so that it tries to change a direct room's members.
        key = random.choice((self._room(), f"dm-{random.randrange(2)}")).encode()
        if len(accounts) > 1 and random.random() < 0.5:
            return open_direct(key, random.sample(accounts, 2))
        return set_topic(key, random.choice(("", "a", "b")))

    def _setting(self) -> Command:
        """No worker refuses a post here, so the log has to, as after a node that lags."""
        random, text = self._random, self._random.choice(("", "a", "b"))
        if random.random() < 0.3:
            return set_profile(random.choice(self._simulation.account_client.accounts), display_name=text)
        return settings.ChangeSettings(text, random.random() < 0.15, random.random() < 0.15).command(
            self._room().encode()
        )

    def _next(self, sessions: list[tuple[int, int]]) -> Command:
        random = self._random
        if random.random() < 0.2:
            return bind_to_session(create_room(self._room().encode()), *random.choice(sessions))
        return set_marks([self._mark(*random.choice(sessions)) for _ in range(random.randint(1, 2))])

    def _room(self) -> str:
        random = self._random
        return random.choice((f"board-{random.randrange(2)}", f"room-{random.randrange(self._simulation.plan.rooms)}"))

    def _mark(self, account: int, session: int) -> Mark:
        random = self._random
        mark, number = Mark(account, session, self._room()), random.randrange(self._simulation.committed.last_index * 2)
        return random.choice(
            (
                mark._replace(read_id=number, back=random.random() < 0.3),
                mark._replace(read_id=number, invited_by=number // 2),
                mark._replace(joined=random.random() < 0.5),
                mark._replace(joined=True, posting=True),
                mark._replace(starred=random.random() < 0.5, notify=random.choice(NOTIFY)),
            )
        )
