"""Prints a random story of every kind of entry up to feature level 3, with the hash and the refusal after each.

It uses only what the last release has too, so that both versions can run it (`test_released_state.py`).
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from random import Random

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts import profiles, purges, reset_links, sign_on
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.apply import advance
from raftchat.chat.attention import push, quiet, read_before, threads
from raftchat.chat.bots import bot_passes, bot_places, bots
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command, RoomTrim
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.files import commands as files
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.tickets import NoteTicket
from raftchat.chat.hooks import commands as hooks
from raftchat.chat.messages import orphans, saved
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.topics import set_topic
from raftchat.chat.state import ChatState
from raftchat.chat.team import commands as team
from raftchat.config import Config
from tests.support.chat.memory_log import MemoryLog

ENTRIES = 600
ROOMS = (b"a", b"b", "ü\u2028".encode(), b"dm")
TEXT = 'a "quoted" \\ / \x7f ü \U0001f600'
URL = "https://hooks.example.org"


class Story:
    def __init__(self, seed: int) -> None:
        self.random, self.log, self.state = Random(seed), MemoryLog(), ChatState()

    def lines(self) -> Iterator[str]:
        levels = {self.random.randrange(20): 2, self.random.randrange(20, ENTRIES // 2): 3}
        for number in range(ENTRIES):
            command = (
                raise_level(levels[number], "setup")
                if number in levels
                else self.next(with_level_3=self.state.level >= 3)
            )
            index = self.log.command(command)
            advance(self.state, self.log, index, index)
            refusal = self.state.refusal(index)
            if number % 50 == 0:
                self.state = ChatState.decode(self.state.encode())
            yield f"{command.kind} {command.key!r} {command.value!r} {refusal} {self.state.state_hash()}"

    def next(self, *, with_level_3: bool = False) -> Command:
        pick, state = self.random.choice, self.state
        self.key, self.account, self.other = pick(ROOMS), *(pick([*state.accounts.by_id] or [1]) for _ in "12")
        self.by = By(pick((self.account, LOCAL_ADMIN)), "::1")
        own = state.accounts.by_id.get(self.account)
        self.session = pick([*own.sessions] or [1]) if own else 1
        groups = [self._messages, self._messages, self._accounts, self._rooms, self._others]
        command = pick(pick(groups + [self._people, self._attention, self._bots] * with_level_3)())
        can_bind = command.kind in (20, 23, 26, 27, 28, 30, 31, 32, 33, 36, 39)
        if can_bind and self.random.random() < 0.3:
            return accounts.bind_to_session(command, self.account, self.session)
        return command

    def _messages(self) -> list[Command]:
        pick, key, account = self.random.choice, self.key, self.account
        ids, file = [entry.index for entry in self.log.posts(key)][-6:], attachment(pick("123") * 64, TEXT, 10)
        posts = [Command(KIND_POST, key, encode_post("u1", TEXT, each)) for each in ({}, {}, {"Files": [file]})]
        if not ids:
            return posts
        message, on = pick(ids), self.random.random() < 0.8
        return [
            *posts,
            Command(KIND_POST, key, encode_post("u1", TEXT, {"ReplyTo": message, "Thread": message})),
            commands.edit_message(key, message, account, "u1", TEXT, Config()),
            commands.delete_message(key, message, account),
            react(key, message, account, pick("👍🎉"), on),
            pin(key, message, account, on),
            files.note_upload(file, 100),
            self._trim(),
        ]

    def _trim(self) -> Command:
        room = self.state.room(self.key)
        if room is None or not room.count:
            return commands.remove_room(self.key, room.last_id if room else 1)
        count = self.random.randint(1, min(room.count, 3))
        cut = self.log.trim(self.key, room.floor, self.log.last_index, messages=count, bytes=0, before_ms=0, below=0)
        return commands.trim_rooms([commands.trim_json(RoomTrim(self.key, room.floor, *cut))])

    def _accounts(self) -> list[Command]:
        pick, account, by = self.random.choice, self.account, self.by
        name, kind, rooms = f"u{self.random.randrange(8)}", pick([*SessionKind]), pick((None, ["a"]))
        begin = accounts.begin_session(account, self.random.randbytes(32), kind, lifetime_ms=200, rooms=rooms)
        return [
            *[accounts.register(name, "hash"), accounts.register(name, "hash", Role.ADMIN, by), begin, begin] * 2,
            accounts.set_password(account, "new", if_password=pick((None, account)), by=pick((None, by))),
            accounts.disable(self.other, by),
            accounts.enable(self.other, by),
            accounts.delete(self.other, by),
            accounts.set_role(self.other, pick((Role.ADMIN, Role.MEMBER)), by),
            accounts.revoke(account, pick((None, [self.session]))),
            accounts.record(TEXT, "of", by),
        ]

    def _rooms(self) -> list[Command]:
        pick, key, by = self.random.choice, self.key, self.by
        mark = Mark(self.account, self.session, key.decode(), pick((None, True, False)), pick((None, True)))
        return [
            access.make_private(key, by),
            access.open_to_all(key, by),
            access.set_member(key, self.other, pick([*access.RoomRole]), by),
            access.remove_member(key, self.other, by),
            access.note(key, TEXT, "of", by),
            commands.remove_room(key),
            commands.set_retention(pick((key, b"")), pick((None, Policy(max_file_bytes=10), Policy(max_messages=3)))),
            create_room(key),
            open_direct(key, {self.account, self.other, self.account + (self.account == self.other)}),
            set_topic(key, pick(("", "ü"))),
            set_marks([mark]),
            set_marks([mark._replace(notify="all", read_id=self.log.last_index, posting=True, invited_by=7)]),
        ]

    def _others(self) -> list[Command]:
        pick, key, by, state = self.random.choice, self.key, self.by, self.state
        hook, code = pick([*state.hooks.by_id] or [1]), pick("123")
        delivery = hooks.Delivery(self.log.last_index, 1, 1, 500, TEXT)
        return [
            files.set_picture(pick((files.LOGO, self.account)), pick("123") * 64, 10),
            files.remove_picture(self.account),
            *(hooks.create_hook(key, by.account, TEXT, "secret", url) for url in ("", f"{URL}/a")),
            pick((hooks.remove_hook, hooks.retry_hook))(key, hook),
            hooks.AllowTargets(by.account, [f"{URL}:443", URL]).command(),
            hooks.switch_outgoing(by.account, pick((1, hooks.OFF))),
            hooks.report_progress([hooks.Progress(hook, hook, self.log.last_index, False, [delivery])]),
            team.set_name(TEXT, by),
            team.invite(code, 300, 2, [key.decode()], by),
            team.revoke(pick([invite.id for invite in state.team.invites.values()] or [1]), by),
            team.accept(code, f"u{self.random.randrange(12)}", "hash", "::1"),
        ]

    def _digest(self) -> str:
        return self.random.randbytes(32).hex()

    def _people(self) -> list[Command]:
        pick, account, by = self.random.choice, self.account, self.by
        code, login = pick("12"), reset_links.NewLogin(self._digest(), "browser", 200)
        person = sign_on.Arrival(
            URL, pick("123"), "Name", "", self._digest(), login, "::1", pick((None, Role.ADMIN, Role.MEMBER))
        )
        return [
            profiles.SetProfile(account, title="ü").command(),
            purges.begin_purge(self.other, by),
            reset_links.create_link(self.other, code, self.state.applied_time_ms + 300, by),
            reset_links.use_link(code, "hash", login, "::1"),
            accounts.begin_session(self.other, self.random.randbytes(32), SessionKind.API, lifetime_ms=200, by=by),
            sign_on.LogIn(person).command(),
            sign_on.Continue(person, True, pick((True, False)), session=(account, self.session)).command(),
            sign_on.unlink(account, by),
            orphans.forget_orphans(self.state.applied_time_ms),
        ]

    def _attention(self) -> list[Command]:
        pick, key, account = self.random.choice, self.key, self.account
        message = pick([entry.index for entry in self.log.posts(key)][-6:] or [1])
        return [
            saved.save(key, message, account),
            ChangeSettings(archived=self.random.random() < 0.2).command(key),
            threads.mark_thread(key, message, account, pick((True, False)), None),
            read_before.ReadAll(account, message).command(),
            quiet.SetQuiet(account, paused_until_ms=5).command(),
            push.SetKey("key").command(),
            push.SetPolicy(self.by.account, on=pick((True, False))).command(),
            push.AddDevice(
                f"https://fcm.googleapis.com/{pick('123')}", "k", "s", URL, session=(account, self.session)
            ).command(),
            push.NoteProgress(self.log.last_index, []).command(),
        ]

    def _bots(self) -> list[Command]:
        pick = self.random.choice
        bot = pick([id for id, account in self.state.accounts.by_id.items() if account.is_bot] or [1])
        ticket = pick("12") * 64
        return [
            bots.create_bot(f"bot{pick('12')}", [], bots.Tokens(self._digest(), self._digest()), self.by),
            bots.ChangeBot(bot, disabled=self.random.random() < 0.2, by=self.by.account, address="::1").command(),
            bot_passes.IssuePass(ticket, bot).command(),
            bot_places.Connect(bot, ticket).command(),
            NoteTicket(ticket, pick("123") * 64, "a.txt", session=(self.account, self.session)).command(),
        ]


def stories(seeds) -> list[str]:
    return [line for seed in seeds for line in Story(seed).lines()]


if __name__ == "__main__":
    print("\n".join(stories(map(int, sys.argv[1:]))))
