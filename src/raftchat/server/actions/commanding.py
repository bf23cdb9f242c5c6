"""Slash commands, and the ephemeral messages with which bots answer them. No text of either reaches the log."""

from __future__ import annotations

from msgspec import Struct, to_builtins

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.bots.bot_passes import IssuePass
from raftchat.chat.bots.bots import Bot
from raftchat.chat.errors import Refused
from raftchat.chat.text import check_text
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import TOKEN_SIZE_BYTES, digest_of
from raftchat.server.access.rights import login_required, require_unarchived
from raftchat.server.actions.bot_calls import BotCalls
from raftchat.server.actions.reach import reach_room, stored_message
from raftchat.server.actions.writing import Writer
from raftchat.server.feeds.ephemeral import EphemeralFeed
from raftchat.server.http.problems import Kind, Problem, declare, refused_body
from raftchat.server.services.services import Services

declare("command_not_found", Kind(404, False, "No bot that can read this room has that command."))
declare("bot_offline", Kind(409, False, "The bot that has this command is not connected."))


class Use(Struct):
    """A use of a command, on its way to the bot's socket."""

    index: int
    """Of the entry that issued its pass."""
    secret: str
    command: str
    text: str


def bots_in(services: Services, session: Session, room: bytes) -> list[Bot]:
    """The enabled bots that can read the room, and that the session sees."""
    bots = (
        bot
        for bot in services.replica.state.bots.by_id.values()
        if services.visibility.sees_person(session, bot.account)
    )
    return [bot for bot in bots if bot.session is not None and services.visibility.sees(bot.session, room)]


def new_secret(services: Services) -> tuple[str, str]:
    """The secret of a pass, and its digest."""
    secret = services.random_bytes(TOKEN_SIZE_BYTES).hex()
    return secret, digest_of(secret.encode()).hex()


async def run_command(services: Services, writer: Writer, room: bytes, name: str, text: str, thread: int = 0) -> None:
    """On return the bot's socket has the command. Raises Problem."""
    if writer.session is None:
        raise login_required()
    await reach_room(services, writer, room)
    require_unarchived(services, room)
    if text := text.strip():
        _check(services, text)
    state = services.replica.state
    if (bot := state.bots.by_command(name)) is None or bot not in bots_in(services, writer.session, room):
        raise Problem("command_not_found")
    _holder(services, bot)
    secret, digest = new_secret(services)
    issue = IssuePass(digest, bot.id, writer.session.account.id, _thread_of(services, room, thread))
    index = await commit_account_change(services, writer.session, issue.command(room))
    if not await BotCalls.of(services).call(_holder(services, bot), to_builtins(Use(index, secret, name, text))):
        raise _offline(bot)


async def show_to(services: Services, writer: Writer, room: bytes, person: Account, text: str, thread: int = 0) -> None:
    """Show Markdown to one reader of a room, if they are connected. Raises Problem, also `account_not_found`."""
    if writer.session is None:
        raise login_required()
    await reach_room(services, writer, room)
    require_unarchived(services, room)
    _check(services, text)
    if not (
        services.replica.state.may_read(person.id, room) and services.visibility.sees_person(writer.session, person)
    ):
        raise Problem("account_not_found", "That account cannot read this room.")
    author = writer.session.account.name
    EphemeralFeed.of(services).show(person.id, room, author, text, _thread_of(services, room, thread))


def _check(services: Services, text: str) -> None:
    try:
        check_text(text, services.config)
    except Refused as refused:
        raise refused_body(refused) from None


def _thread_of(services: Services, room: bytes, message_id: int) -> int:
    """The first message of that message's thread. 0 if there is no such message."""
    found = stored_message(services, room, message_id) if message_id else None
    return 0 if found is None else int(found.members.get("Thread", message_id))


def _holder(services: Services, bot: Bot) -> int:
    place = services.replica.state.bot_places.by_bot.get(bot.id)
    if place is None or not place.holder:
        raise _offline(bot)
    return place.holder


def _offline(bot: Bot) -> Problem:
    return Problem("bot_offline", f"{bot.account.name} is not connected. Try again when its program runs.")
