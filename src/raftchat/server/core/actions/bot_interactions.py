"""Using what a bot offers: the controls of its messages and forms, its shortcuts, its home, its assistant's threads.

Nothing is kept for a bot that is away. The person waits for its acknowledgement, and is told if none comes.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import NamedTuple

from msgspec import convert, to_builtins

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots import layout
from raftchat.chat.bots.bots import Bot
from raftchat.chat.errors import Refused
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.rights import require_all_rooms, require_unarchived
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.read_access import Message, reach_message, reach_room
from raftchat.server.core.actions.rooms import open_direct
from raftchat.server.core.actions.slash_commands import EPHEMERAL, holder_of, issue_pass, offline
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.bot_endpoints.status import is_called
from raftchat.server.core.feeds.interactions import holder_of_clicks
from raftchat.server.core.http.problems import Kind, Problem, as_problem, declare
from raftchat.server.core.services.bot_calls import BotCalls
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.interaction import Interaction, Offer, Reaction, opened_offer
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.shown_views import ShownViews

NEW_THREAD = "New conversation"

declare("not_offered", Kind(409, False, "The message, form or bot does not offer that. It may have changed."))
declare("bot_failed", Kind(409, False, "The bot failed, or its answer was refused; `detail` says why."))


class Choice(NamedTuple):
    """What a client says that a person did. Without a control, the whole form."""

    block: str
    control: str
    values: Sequence[str]
    state: Mapping[str, Mapping[str, Sequence[str]]]
    trigger: str


async def click(services: Services, writer: Writer, room: bytes, message_id: int, choice: Choice) -> None:
    """Use a control of a message. On return the bot has acknowledged it. Raises Problem."""
    session = logged_in(writer)
    found = await reach_message(services, writer, room, message_id)
    posting.require_may_post(services, session, room, thread := found.members.get("Thread", 0))
    offer = Offer(
        "message", found.members.get("Layout", []), found.members.get("Source", ""), "", room.decode(), thread
    )
    given = _click(services, session, offer, choice)
    given.message, bot = message_id, _author(services, room, found)
    place = services.replica.state.bot_places.by_bot.get(bot.id)
    if (place is not None and place.holder) or is_called(services, bot.id):
        await _tell_with_pass(services, session, bot, given, thread)
    else:
        await _tell(services, bot, given, holder_of_clicks(bot.id))


async def use_offer(services: Services, writer: Writer, sealed: str, operation: str, choice: Choice) -> Reaction:
    """`click` in an ephemeral message, a form or a home; or `submit` or `close` a form. Raises Problem."""
    session = await _caught_up(services, writer)
    bot, offer = opened_offer(services, session.account.id, sealed)
    if offer.room:
        await reach_room(services, writer, offer.room.encode())
        require_unarchived(services, offer.room.encode())
        _require_reader(services, bot, offer.room.encode())
    if operation == "click":
        return await _tell_with_pass(services, session, bot, _click(services, session, offer, choice), offer.thread)
    if offer.kind != "form":
        raise Problem("not_offered")
    blocks, exists = layout.layout_of(offer.layout), partial(_exists, services, session)
    given = Interaction("close", services.replica.applied_index, session.account.id, offer, trigger=choice.trigger)
    given.state = layout.checked_state(blocks, choice.state, exists)
    if operation == "submit":
        if mistakes := layout.mistakes_in(blocks, choice.state, exists):
            return Reaction("taken", mistakes=mistakes)
        given.operation = "submit"
        for block, control in layout.controls_in(blocks):
            if control.takes_answer and (rooms := given.state.get(block.name, {}).get(control.name)):
                given.block, given.name, given.room = block.name, control.name, rooms[0]
        async with ShownViews.of(services).submitting(bot.id, offer.id):
            return await _tell_with_pass(services, session, bot, given, 0)
    return await _tell_with_pass(services, session, bot, given, 0)


async def use_shortcut(
    services: Services, writer: Writer, name: str, shortcut: str, message: tuple[bytes, int] | None, trigger: str
) -> None:
    """`name`: the bot's. `message`: its room and ID, for a shortcut on messages. Raises Problem."""
    session = await _caught_up(services, writer)
    bot, thread = _named(services, session, name), 0
    if not any((each.name, each.on_message) == (shortcut, message is not None) for each in bot.options.shortcuts):
        raise Problem("not_offered")
    given = Interaction("shortcut", services.replica.applied_index, session.account.id, name=shortcut, trigger=trigger)
    if message is not None:
        thread = (await reach_message(services, writer, *message)).members.get("Thread", 0)
        _require_reader(services, bot, message[0])
        given.room, given.message = message[0].decode(), message[1]
    await _tell_with_pass(services, session, bot, given, thread)


async def open_home(services: Services, writer: Writer, name: str) -> None:
    """Tell a bot that the person looks at its home, which it then shows. Raises Problem."""
    session = await _caught_up(services, writer)
    if not (bot := _named(services, session, name)).options.home:
        raise Problem("not_offered")
    holder_of(services, bot)
    room = await open_direct(services, writer, lambda: [bot.account.name])
    given = Interaction("home", services.replica.applied_index, session.account.id, room=room.decode())
    await _tell(services, bot, given, holder_of(services, bot))


async def open_thread(services: Services, writer: Writer, name: str, context: str, thread: int) -> tuple[bytes, int]:
    """Begin a conversation with an assistant, or return to `thread`. Returns its room and first message.

    `context`: the room that the person comes from. The bot is told if both can read it. Raises Problem.
    """
    session = await _caught_up(services, writer)
    if not (bot := _named(services, session, name)).options.assistant:
        raise Problem("not_offered")
    holder_of(services, bot)
    room = await open_direct(services, writer, lambda: [bot.account.name])
    if not all(each and services.visibility.sees(each, context.encode()) for each in (session, bot.session)):
        context = ""
    if not thread:
        new = NewPost(Draft(NEW_THREAD, members={"Assistant": {"Context": context}}))
        value = posting.check_as(services, bot.account, room, new)
        return room, (await posting.commit(services, session, room, value, None)).id
    if "Assistant" not in (await reach_message(services, writer, room, thread)).members:
        raise Problem("not_offered")
    index = services.replica.applied_index
    given = Interaction("context", index, session.account.id, room=room.decode(), message=thread, name=context)
    await _tell(services, bot, given, holder_of(services, bot))
    return room, thread


async def _caught_up(services: Services, writer: Writer) -> Session:
    require_all_rooms(session := logged_in(writer))
    await services.wait_current()
    require_current(services, session)
    return session


def _named(services: Services, session: Session, name: str) -> Bot:
    state = services.replica.state
    account = services.visibility.person(session, state.accounts.named(name))
    if account is None or account.id not in state.bots.by_id:
        raise Problem("bot_not_found")
    return state.bots.by_id[account.id]


def _author(services: Services, room: bytes, found: Message) -> Bot:
    state = services.replica.state
    account = state.accounts.named(found.user)
    if account is None or not found.is_by(account) or (bot := state.bots.by_id.get(account.id)) is None:
        raise Problem("bot_offline", "The bot that posted this was deleted.", cause="bot_deleted")
    _require_reader(services, bot, room)
    return bot


def _require_reader(services: Services, bot: Bot, room: bytes) -> None:
    if bot.session is None:
        raise offline(services, bot)
    if not services.visibility.sees(bot.session, room):
        raise Problem(
            "bot_offline",
            "{bot} cannot read this room. One of its owners can add it.",
            cause="bot_not_in_room",
            bot=bot.account.name,
        )


def _exists(services: Services, session: Session, kind: str, name: str) -> bool:
    if kind == "rooms":
        return services.visibility.sees(session, name.encode())
    account = services.visibility.person(session, services.replica.state.accounts.named(name))
    return account is not None and account.name == name


def _click(services: Services, session: Session, offer: Offer, choice: Choice) -> Interaction:
    blocks, exists = layout.layout_of(offer.layout), partial(_exists, services, session)
    try:
        values = layout.checked_use(blocks, choice.block, choice.control, choice.values, exists)
    except Refused as refused:
        raise as_problem(refused) from None
    state = layout.checked_state(blocks, choice.state, exists)
    if choice.control in state.get(choice.block, ()):
        state[choice.block][choice.control] = values
    index, what = services.replica.applied_index, (choice.block, choice.control, values, state, choice.trigger)
    return Interaction("click", index, session.account.id, offer, offer.room, 0, *what)


async def _tell_with_pass(services: Services, session: Session, bot: Bot, given: Interaction, thread: int) -> Reaction:
    holder_of(services, bot)
    if given.room:
        clicked = (
            ""
            if given.operation != "click" or given.offer is None
            else str(given.message or EPHEMERAL + given.offer.id)
        )
        given.index, given.secret = await issue_pass(services, session, bot, given.room.encode(), thread, clicked)
    return await _tell(services, bot, given, holder_of(services, bot))


async def _tell(services: Services, bot: Bot, given: Interaction, holder: int) -> Reaction:
    answer = await BotCalls.of(services).ask(holder, to_builtins(given))
    reaction = convert(answer, Reaction) if answer else Reaction("offline" if answer is None else "silent")
    match reaction.outcome:
        case "offline" if reaction.detail:
            raise Problem(
                "bot_offline",
                f"{{bot}} {reaction.detail}, and did not get this.",
                cause="bot_unreachable",
                bot=bot.account.name,
            )
        case "failed":
            raise Problem("bot_failed", f"{bot.account.name} {reaction.detail}. It may or may not have acted.")
        case "offline":
            raise offline(services, bot)
        case "frozen":
            why = "Its socket is open, but answered no ping."
            BotRefusals.of(services).note(
                bot.session, f"{given.operation} {given.name}".rstrip(), "not_responding", why
            )
            raise Problem(
                "bot_offline",
                "{bot} does not respond, and did not get this.",
                cause="bot_unreachable",
                bot=bot.account.name,
            )
        case "silent":
            raise Problem("bot_silent", f"{bot.account.name} gave no answer in time. It may or may not have acted.")
        case "refused":
            raise Problem("bot_failed", f"The answer of {bot.account.name} was refused: {reaction.detail}")
    return reaction
