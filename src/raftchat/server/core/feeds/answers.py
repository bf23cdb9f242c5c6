"""Streamed answers as they grow, and what a bot says about its work meanwhile."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType, convert, to_builtins

from raftchat.server.core.feeds.feed import ShownRoomFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.answer_tails import AnswerTails
from raftchat.server.core.services.services import Services

_PACE_S = 0.05
"""Faster pieces share a frame."""
_PACE_PER_FRAME_S = 0.000_05
"""Several times what a frame costs, so that many answers with many readers leave a worker time for the rest."""
_WAITING_MAX = 100
LINE_MAX, PROMPT_MAX = 200, 4000
_Line = Annotated[str, Meta(max_length=LINE_MAX)]


class Growth(Shape):
    room_name: str
    id: int
    text: str
    whole: Annotated[bool, Rule("`Text` is all of the answer so far. Otherwise it follows the last frame's.")]


class GrowthFrame(Frame):
    meaning = "more text of a message whose `Streaming` is `open`. An edit ends it."
    growth: Growth


class Prompt(Shape):
    label: _Line
    text: Annotated[str, Meta(min_length=1, max_length=PROMPT_MAX), Rule("A click posts it in the person's name.")]


class NewHint(Shape, kw_only=True):
    thread: Annotated[int, Meta(ge=0), Rule("A message of the thread. 0: the room itself.")] = 0
    status: Annotated[_Line | UnsetType, Rule("Until the bot posts there, for two minutes at most.")] = UNSET
    loading: Annotated[
        Annotated[list[_Line], Meta(max_length=10)] | UnsetType, Rule("Shown in turn, in place of `Status`.")
    ] = UNSET
    title: Annotated[_Line | UnsetType, Rule("Stands above `Prompts`.")] = UNSET
    prompts: Annotated[list[Prompt], Meta(max_length=10)] | UnsetType = UNSET


class Hint(NewHint):
    room_name: str
    user: str


class HintFrame(Frame):
    meaning = "a bot's status or suggested prompts, as plain text. What is left out stays as it was. It is not stored."
    hint: Hint


class AnswersFeed(ShownRoomFeed):
    flag, frames = "answers", (GrowthFrame, HintFrame)
    note = "With `focus`, only of the rooms in `Show`, and the hints of all direct rooms."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._told: dict[int, tuple[str, set[Subscription]]] = {}
        """By answer: a text, and the sockets that have it."""
        self._grown: set[int] = set()
        self._frames = 0
        """How many the last pieces took."""
        self._hints: deque[tuple[int, Hint]] = deque(maxlen=_WAITING_MAX)
        """With the sender's applied index. Before that, this worker may not know that somebody has lost the room."""
        AnswerTails.of(services).on_change = self._note_growth
        services.replica.subscribe(
            lambda _: self._send_hints() if self._hints else None, posts_too=self._hints, recover=self.recover
        )
        services.signals.on("hint", self._on_hint, int, dict)

    def hint(self, hint: Hint) -> None:
        """The caller checks the bot's right to the room."""
        self._services.signals.send("hint", self._services.replica.applied_index, to_builtins(hint))

    def tick(self) -> None:
        """A socket that has just opened, or shows another room, need not wait for the next piece."""
        answers = self._services.replica.state.answers.open
        self._told = {id: told for id, told in self._told.items() if id in answers}
        for id in answers:
            self._send_growth(id)

    def _readers(self, key: bytes) -> list[Subscription]:
        sees = self._services.visibility.sees
        return [each for each in self._showing(key) if each.watches(key) and sees(each.login.session, key)]

    def _note_growth(self, id: int) -> None:
        if not self._grown:
            pause_s = max(_PACE_S, self._frames * _PACE_PER_FRAME_S)
            asyncio.get_running_loop().call_later(pause_s, self._send_grown)
        self._grown.add(id)

    def _send_grown(self) -> None:
        grown, self._grown = self._grown, set()
        self._frames = sum(map(self._send_growth, grown & self._services.replica.state.answers.open.keys()))

    def _send_growth(self, id: int) -> int:
        """Returns the number of its readers."""
        key = self._services.replica.state.answers.open[id].key
        # The readers stay connected: they get the whole text with the next piece, or with the edit that ends it.
        with self.serving([]):
            return self._send_text(key, id, AnswerTails.of(self._services).text(id))
        self._told.pop(id, None)
        return 0

    def _send_text(self, key: bytes, id: int, text: str) -> int:
        (before, told), readers = self._told.get(id, ("", set())), set(self._readers(key))
        if not text:
            return 0
        current = readers & told if text.startswith(before) else set()
        if current and text != before:
            self.send(key, GrowthFrame(Growth(key.decode(), id, text[len(before) :], False)), list(current))
        if others := readers - current:
            self.send(key, GrowthFrame(Growth(key.decode(), id, text, True)), list(others))
        self._told[id] = text, readers
        return len(readers)

    def _on_hint(self, applied_index: int, hint: object) -> None:
        self._hints.append((applied_index, convert(hint, Hint)))
        self._send_hints()

    def _send_hints(self) -> None:
        while self._hints and self._hints[0][0] <= self._services.replica.applied_index:
            key = (hint := self._hints.popleft()[1]).room_name.encode()
            # An assistant greets before the page has said that it shows the new thread's room.
            is_direct = key in self._services.replica.state.directs.people
            sockets = [*self._subscriptions, *self._focused.values()] if is_direct else self._showing(key)
            with self.serving_room(key):
                self.send(key, HintFrame(hint), sockets)
