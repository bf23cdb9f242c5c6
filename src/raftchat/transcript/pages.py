"""The frame of a transcript's pages, and its first page, which says exactly what it holds."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from raftchat.chat.state import ChatState
from raftchat.languages.catalog import sentences
from raftchat.transcript.files import Files
from raftchat.transcript.markdown import as_html
from raftchat.transcript.names import Audience, Names, Slot, isolated_html, sentence_html
from raftchat.transcript.period import ALWAYS
from raftchat.transcript.selection import Choice
from raftchat.transcript.style import STYLE

INDEX = "index.html"
_POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self' file:; base-uri 'none'; form-action 'none'"


class Page(NamedTuple):
    path: str
    first_day: str


class Written(NamedTuple):
    """A room whose pages have been written, as the first page lists it."""

    key: bytes
    is_whole: bool
    messages: int
    pages: Sequence[Page]


class Scope(NamedTuple):
    """How the rooms of a `Choice` were found, for the first page."""

    are_named: bool = True
    """False: they are all rooms that `read_by` leaves."""
    read_by: int | None = None
    """Only the rooms that this account may read. 0: only public ones."""


class Pages:
    def __init__(self, state: ChatState, audience: Audience, names: Names, choice: Choice) -> None:
        self._state, self._words, self._zone, self._names, self._choice = (
            state,
            audience.words,
            audience.zone,
            names,
            choice,
        )

    def document(self, title: str, body: str) -> bytes:
        return (
            f'<!doctype html><html lang="{self._words.language}" dir="{self._words.direction}"><meta charset="utf-8">'
            f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">'
            '<meta http-equiv="x-dns-prefetch-control" content="off">'
            f'<meta name="viewport" content="width=device-width"><title>{as_html(title)}</title>'
            f"<style>{STYLE}</style><main>\n{body}</main></html>\n"
        ).encode()

    def title(self, key: bytes) -> str:
        room = self._names.room(key)
        return self._words.t("Thread in {room}", room=room) if self._choice.thread else room

    def heading(self, key: bytes, *, is_whole: bool, number: int = 0) -> str:
        """Return the top of a room's page. `number`: of the page, if the room has several."""
        words, room = self._words, isolated_html(self._names.room(key))
        facts = [as_html(self._kind(key, is_whole=is_whole))]
        facts.append(
            sentence_html(words.t("Time zone: {zone}", zone=Slot("zone")), zone=isolated_html(str(self._zone)))
        )
        facts += [as_html(words.t("Page {number}", number=number))] * bool(number)
        title = (
            sentence_html(words.t("Thread in {room}", room=Slot("room")), room=room) if self._choice.thread else room
        )
        return f'<h1>{title}</h1><div class="quiet">{" · ".join(facts)}</div>\n'

    def _kind(self, key: bytes, *, is_whole: bool) -> str:
        kind = self._names.kind_of_room(key)
        return kind if is_whole or self._choice.thread else " · ".join((kind, self._words.t("only some threads")))

    def links(self, previous: str, following: str, index: str) -> str:
        words = self._words
        each = ((index, words.t("Contents")), (previous, words.t("Previous page")), (following, words.t("Next page")))
        links = "".join(f'<a href="{url}">{as_html(label)}</a>' for url, label in each if url)
        return f'<div class="links">{links}</div>' if links else ""

    def about(self, scope: Scope, messages: int, files: Files, now_ms: int, *, is_single: bool) -> str:
        """Return the HTML that says what the transcript holds and lacks.

        With `is_single`, it stands below the heading of the transcript's only room.
        """
        words, names, choice = self._words, self._names, self._choice
        facts = {
            words.t("Team"): self._state.team.name and isolated_html(self._state.team.name),
            words.t("People"): ", ".join(isolated_html(names.person(person.id)) for person in choice.people),
            words.t("Rooms"): "" if is_single and scope.are_named and len(choice.keys) == 1 else self._rooms(scope),
            words.t("Period"): self._period(),
            words.t("Time zone"): "" if is_single else isolated_html(str(self._zone)),
            words.t("Messages"): str(messages),
            words.t("Exported"): names.time_html(now_ms),
        }
        notes = [as_html(self._rule_for_people())] * bool(choice.people)
        notes.append(
            as_html(words.t("Deleted and expired messages are missing, and edited ones have their last text."))
        )
        if files.missing:
            lack = words.t("Files that the server could not read: {count}. Try again later.", count=len(files.missing))
            notes.append(f"<strong>{as_html(lack)}</strong>")
        if count := len(files.over_limit):
            lack = words.t("Files that did not fit into the download: {count}. Choose a shorter period.", count=count)
            notes.append(f"<strong>{as_html(lack)}</strong>")
        rows = "".join(f"<dt>{as_html(name)}</dt><dd>{value}</dd>" for name, value in facts.items() if value)
        return f'<div class="about"><dl>{rows}</dl>{"".join(f"<p>{note}</p>" for note in notes)}</div>\n'

    def _rule_for_people(self) -> str:
        words = self._words
        return sentences(
            words.t(
                "These pages have the direct messages of the people named above, including what others wrote there."
            ),
            words.t("From other rooms, they have each message that these people wrote, with its whole thread."),
            "" if self._choice.period == ALWAYS else words.t("Of all that, only the period's messages are shown."),
            words.t("Other messages are left out, even if these people read them, reacted or were mentioned."),
        )

    def _rooms(self, scope: Scope) -> str:
        words = self._words
        if scope.are_named:
            return ", ".join(isolated_html(self._names.room(key)) for key in self._choice.keys)
        if scope.read_by:
            name = isolated_html(self._names.person(scope.read_by))
            return sentence_html(words.t("All that {name} may read", name=Slot("name")), name=name)
        return as_html(words.t("Public, private and direct") if scope.read_by is None else words.t("All public ones"))

    def _period(self) -> str:
        words, (from_ms, until_ms) = self._words, self._choice.period
        if from_ms is None and until_ms is None:
            return as_html(words.t("The whole history"))
        if until_ms is None:
            text = words.t("From {first}", first=Slot("first"))
        else:
            text = (
                words.t("Up to and including {last}", last=Slot("last"))
                if from_ms is None
                else words.t("From {first} up to and including {last}", first=Slot("first"), last=Slot("last"))
            )
        first, last = self._names.time(from_ms or 0), self._names.time((until_ms or 1) - 1)
        ends = {"first": first.removesuffix(" 00:00"), "last": last.removesuffix(" 23:59")}
        return sentence_html(text, **{name: f'<bdi dir="ltr">{end}</bdi>' for name, end in ends.items()})

    def index(self, about: str, rooms: Sequence[Written]) -> bytes:
        """Return the first page of a transcript that has several rooms, or none."""
        words, people = self._words, self._names.people(person.id for person in self._choice.people)
        title = words.t("Conversations of {names}", names=people) if people else words.t("Conversations")
        counts = [words.tn("{count} message", "{count} messages", room.messages) for room in rooms]
        rows = "".join(
            f'<li><a href="{room.pages[0].path}">{isolated_html(self._names.room(room.key))}</a> <small>'
            f"{as_html(self._kind(room.key, is_whole=room.is_whole))} · "
            f"{as_html(count)}</small>"
            f"{self.page_list(room.pages)}</li>\n"
            for room, count in zip(rooms, counts, strict=True)
        )
        nothing = words.t("No messages match.")
        body = f'<ul class="rooms">{rows}</ul>' if rows else f"<p>{as_html(nothing)}</p>"
        return self.document(title, f"<h1>{as_html(title)}</h1>{about}{body}")

    def page_list(self, pages: Sequence[Page]) -> str:
        """Return links to a room's pages by their first days, if it has several."""
        links = (f'<a href="{page.path}" dir="ltr">{at}: {page.first_day}</a>' for at, page in enumerate(pages, 1))
        return f'<div class="pages">{"".join(links)}</div>' if len(pages) > 1 else ""
