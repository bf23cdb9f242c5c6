"""Slash commands, and the ephemeral messages with which bots answer them. No text of either reaches the log."""

from __future__ import annotations

from msgspec import UNSET, Struct, to_builtins

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.bots.bot_passes import IssuePass
from raftchat.chat.bots.bots import Bot
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import TOKEN_SIZE_BYTES, digest_of
from raftchat.server.core.access.rights import login_required, require_unarchived
from raftchat.server.core.actions.message_fields import require_text
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.read_access import reach_room, thread_of
from raftchat.server.core.actions.writers import Writer
from raftchat.server.core.bot_endpoints.status import is_called
from raftchat.server.core.feeds.ephemeral import EphemeralFeed, EphemeralMessage
from raftchat.server.core.feeds.slash_commands import CommandsFeed, UsedCommand
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.bot_calls import BotCalls
from raftchat.server.core.services.interaction import Offer, sealed_offer
from raftchat.server.core.services.services import Services

declare("command_not_found", Kind(404, False, "No bot that can read this room has that command."))
declare("bot_offline", Kind(409, False, "The bot is not connected, and will not learn of this."))
declare("bot_silent", Kind(409, False, "The bot got it, but gave no answer in time. It may or may not have acted."))

EPHEMERAL = "e"
"""Begins `clicked` for an ephemeral message, before its ID."""
_ID_BYTES = 8


class Use(Struct):
    """A use of a command, on its way to the bot's socket."""

    index: int
    """Of the entry that issued its pass."""
    secret: str
    command: str
    text: str
    trigger: str = ""
    asker: int = 0
    """The number by which the asking worker waits for the answer. `BotCalls` sets it."""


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


async def issue_pass(
    services: Services, session: Session, bot: Bot, room: bytes, thread: int, clicked: str = ""
) -> tuple[int, str]:
    """For the bot's answers to this person. Returns its index and its secret. Raises Problem.

    `clicked` names the message that an answer replaces. It ends the secret, after a dot, so that nobody can change it.
    """
    secret = new_secret(services)[0] + (clicked and f".{clicked}")
    issue = IssuePass(digest_of(secret.encode()).hex(), bot.id, session.account.id, thread)
    return await commit_account_change(services, session, issue.command(room)), secret


async def run_command(
    services: Services, writer: Writer, room: bytes, name: str, text: str, thread: int = 0, trigger: str = ""
) -> None:
    """On return the bot's socket has the command. Raises Problem."""
    if writer.session is None:
        raise login_required()
    await reach_room(services, writer, room)
    require_unarchived(services, room)
    if text := text.strip():
        require_text(services, text)
    state = services.replica.state
    if (bot := state.bots.by_command(name)) is None or bot not in bots_in(services, writer.session, room):
        raise Problem("command_not_found")
    thread = thread_of(services, room, thread)
    try:
        holder_of(services, bot)
        use = Use(*await issue_pass(services, writer.session, bot, room, thread), name, text, trigger)
        if not await BotCalls.of(services).tell(holder_of(services, bot), to_builtins(use)):
            raise offline(services, bot)
    except Problem as problem:
        # No program for Slack took it.
        if problem.code != "bot_offline" or not (holder := await CommandsFeed.of(services).find_socket(bot.id, room)):
            raise
        command = UsedCommand(room.decode(), writer.session.account.name, name, text, thread or UNSET)
        await _send_to_own_socket(services, writer, holder, command)


async def _send_to_own_socket(services: Services, writer: Writer, holder: int, command: UsedCommand) -> None:
    await reach_room(services, writer, room := command.room_name.encode())  # The right may have ended meanwhile.
    require_unarchived(services, room)
    if not await BotCalls.of(services).call(holder, to_builtins(command)):
        raise Problem("bot_silent", "The bot's connection was lost. The command may or may not have run.")


async def show_to(
    services: Services,
    writer: Writer,
    room: bytes,
    person: Account,
    draft: Draft,
    thread: int = 0,
    *,
    id: str = "",
    replaces: bool = False,
) -> None:
    """Show a message to one reader of a room, if they are connected. Raises Problem, also `account_not_found`."""
    if writer.session is None:
        raise login_required()
    await reach_room(services, writer, room)
    require_unarchived(services, room)
    require_text(services, draft.text)
    if not (
        services.replica.state.may_read(person.id, room) and services.visibility.sees_person(writer.session, person)
    ):
        raise Problem("account_not_found", "That account cannot read this room.")
    thread, layout = thread_of(services, room, thread), draft.members.get("Layout")
    if layout and not replaces:
        id = f"{id}-{services.random_bytes(_ID_BYTES).hex()}"  # A click must lead back to this one.
    message = EphemeralMessage(
        room.decode(), writer.session.account.name, draft.text, thread or UNSET, id or UNSET, replaces or UNSET
    )
    if layout:
        offer = Offer("ephemeral", layout, draft.members.get("Source", ""), id, room.decode(), thread)
        message.layout, message.offer = layout, sealed_offer(services, writer.session, person.id, offer)
    EphemeralFeed.of(services).show(person.id, message)


def holder_of(services: Services, bot: Bot) -> int:
    """Return where a bot takes calls: at its socket of Socket Mode, or by HTTP. Raises Problem `bot_offline`."""
    if is_called(services, bot.id):
        return BotCalls.of(services).http_holder(bot.id)
    place = services.replica.state.bot_places.by_bot.get(bot.id)
    if place is None or not place.holder or bot.session is None:
        raise offline(services, bot)
    return place.holder


def offline(services: Services, bot: Bot) -> Problem:
    if bot.id in services.replica.state.bot_endpoints.by_bot:
        return Problem(
            "bot_offline",
            "{bot} is not connected. Administrators see why in its status.",
            cause="bot_unreachable",
            bot=bot.account.name,
        )
    return Problem(
        "bot_offline",
        "{bot} is not connected. Try again when its program runs.",
        cause="bot_unreachable",
        bot=bot.account.name,
    )
