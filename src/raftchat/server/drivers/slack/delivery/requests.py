"""Hands slash commands and interactions to a bot's program, and carries out what it answers in its acknowledgement.

Unlike events, these are never repeated or kept.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Coroutine
from contextlib import suppress
from functools import partial
from typing import Any, Literal, Protocol

from msgspec import UNSET, convert, to_builtins
from starlette.types import Scope

from raftchat.languages.catalog import Catalog, Phrase
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.actions.slash_commands import Use
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.feeds.ephemeral import EphemeralFeed, EphemeralMessage
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.interaction import Interaction, Reaction
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.drivers.slack.delivery.payloads import Payloads, command_payload
from raftchat.server.drivers.slack.errors import SlackError, name_of
from raftchat.server.drivers.slack.responses import find_pass, respond
from raftchat.server.drivers.slack.shapes import Json, Shapes
from raftchat.server.drivers.slack.views import open_form, update_view
from raftchat.server.drivers.slack.web_api import Call
from raftchat.slack_text.layout import label_of

log = logging.getLogger(__name__)


class NotTaken(Exception):
    """A request failed, and the transport knows why."""

    def __init__(self, outcome: Literal["offline", "failed"], why: str, detail: str, status: int = 0) -> None:
        """`offline`: the program did not get it.

        `why` is for the person, and follows the bot's name. `detail` is for the bot's status.
        `status` is that of the program's HTTP answer, if it gave one.
        """
        super().__init__(detail)
        self.outcome, self.why, self.detail, self.status = outcome, why, detail, status

    def notice(self, words: Catalog, command: str) -> str:
        """Tell a person what became of their command."""
        if self.status:
            return words.t(
                "{command} may or may not have run: the bot answered with the error {status}.",
                command=command,
                status=self.status,
            )
        if self.outcome == "failed":
            return words.t("{command} may or may not have run: the bot gave no answer.", command=command)
        return {
            "is not connected": words.t("{command} did not run: the bot is not connected.", command=command),
            "has no request URL for this": words.t(
                "{command} did not run: the bot has no request URL for this.", command=command
            ),
            "is busy": words.t("{command} did not run: the bot is busy.", command=command),
        }.get(self.why) or words.t("{command} did not run: the bot cannot be reached.", command=command)


class Transport(Protocol):
    """The way to one bot's program."""

    scope: Scope
    """Stands for the request when an acknowledgement is carried out."""
    shapes: Shapes

    async def is_reading(self) -> bool:
        """False if the program is known to be frozen. It would act on the request long after the person gave up."""

    async def ask(self, envelope: str, kind: str, payload: Json) -> Json:
        """Send a request. Returns the payload of its acknowledgement, which may be empty.

        `envelope`: its unique name. `kind`: `slash_commands`, `interactive` or `events_api`.
        Raises TimeoutError or NotTaken.
        """


class Requests:
    """The slash commands and interactions that one worker has sent to bots."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._tasks: set[asyncio.Task[None]] = set()

    def take(self, to: Transport, call: bot_calls.Call) -> None:
        serve = (
            self._interact(to, convert(call, Interaction))
            if "operation" in call
            else self._command(to, convert(call, Use))
        )
        self.start(serve)

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        self._tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(self._tasks.discard)

    def _note(self, to: Transport, what: str, error: Problem | SlackError | None) -> None:
        name, detail = (
            (name_of(error), error.detail) if error else ("not_acknowledged", "No listener called ack() in time.")
        )
        BotRefusals.of(self._services).note(to.shapes.session, what, name, detail)

    async def _command(self, to: Transport, use: Use) -> None:
        services, bot = self._services, to.shapes.session.account.name
        with suppress(Problem):
            await services.wait_applied(use.index)
        is_in_time = await to.is_reading()
        if is_in_time:  # A node that was frozen finds old signals when it wakes up.
            is_in_time = await bot_calls.BotCalls.of(services).call(use.asker, {})
        if (found := find_pass(services, use.secret)) is None:
            return
        given, session = found
        if not services.visibility.sees(session, given.room.encode()):
            return

        command = f"`{use.command}`"

        async def tell(phrase: Phrase) -> None:
            notice = phrase(Markdown(await load_catalog_for(services.replica.state, given.person)))
            EphemeralFeed.of(services).show(
                given.person, EphemeralMessage(given.room, bot, notice, given.thread or UNSET)
            )

        if not is_in_time:
            await tell(lambda words: words.t("{command} did not run: the bot does not respond.", command=command))
            return
        try:
            if answer := await to.ask(f"command-{use.index}", "slash_commands", command_payload(to.shapes, given, use)):
                await respond(services, to.scope, use.secret, answer)
        except TimeoutError:
            self._note(to, use.command, None)
            await tell(
                lambda words: words.t("{command} got no answer in time. It may or may not have run.", command=command)
            )
        except NotTaken as error:
            BotRefusals.of(services).note(session, use.command, "request_failed", error.detail)
            await tell(partial(error.notice, command=command))
        except (Problem, SlackError) as error:
            # An acknowledgement gets no answer, so the bot cannot be told.
            if (name := name_of(error)) != "no_text":
                log.warning("A bot's answer to a command was refused", extra={"bot": bot, "why": name})
                code = f"`{name}`"
                await tell(
                    lambda words: words.t("The answer to {command} was refused: {code}.", command=command, code=code)
                )

    async def _interact(self, to: Transport, given: Interaction) -> None:
        services, calls = self._services, bot_calls.BotCalls.of(self._services)
        what = f"{given.operation} {given.name}".rstrip()
        try:
            await services.wait_applied(given.index)
            if not await to.is_reading():
                reaction = Reaction("frozen")
            elif await calls.call(given.asker, {}):
                reaction = await self._hand_over(to, given)
            else:
                return  # The person has been told that it failed.
        except TimeoutError:
            self._note(to, what, None)
            reaction = Reaction("silent")
        except NotTaken as error:
            BotRefusals.of(services).note(to.shapes.session, what, "request_failed", error.detail)
            reaction = Reaction(error.outcome, error.why)
        except (Problem, SlackError) as error:
            self._note(to, what, error)
            reaction = Reaction("refused", f"{name_of(error)} {error.detail}".rstrip())
        except Exception as error:
            self._services.faults.note("handing an interaction to its bot", error)
            reaction = Reaction("refused", "fatal_error The server's log has the details.")
        await calls.call(given.asker, to_builtins(reaction))

    async def _hand_over(self, to: Transport, given: Interaction) -> Reaction:
        services, session = self._services, to.shapes.session
        if given.room and not services.visibility.sees(session, given.room.encode()) and given.operation != "submit":
            return Reaction("offline")
        payloads = Payloads(to.shapes, given)
        payload = payloads.payload()
        kind = "events_api" if payload["type"] == "event_callback" else "interactive"
        options = services.replica.state.bots.options_of(session.account.id)
        if kind == "events_api" and not options.subscribes_to(name := payload["event"]["type"]):
            if given.operation == "home":  # The person would wait for a home that never comes.
                raise NotTaken("offline", f"does not subscribe to {name}", f"A home needs a subscription to {name}.")
            return Reaction("taken")
        answer = await to.ask(f"interaction-{given.asker}", kind, payload)
        if payload["type"] == "interactive_message" and answer:
            await respond(services, to.scope, given.secret, answer)
        if given.operation != "submit":
            return Reaction("taken")
        assert given.offer is not None
        action = answer.get("response_action")
        if action not in ("errors", "update", "push"):
            return Reaction("taken", closes="all" if action == "clear" else "form")
        call = Call(services, to.scope, "", admit(services, Caller(session, to.scope.get("client"))), answer)
        if action == "errors":
            return Reaction(
                "taken", mistakes={block: label_of(text)[:500] for block, text in call.object("errors").items()}
            )
        if action == "push":
            await open_form(call, payloads.trigger, call.object("view"), pushes=True)
        else:
            await update_view(call, given.offer.id, call.object("view"))
        return Reaction("taken")
