"""Renders one message of a transcript as HTML, with its files, poll and reactions."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import NamedTuple

from raftchat.chat.bots.layout import layout_of
from raftchat.chat.conversation.polls import Poll, option_emoji, poll_in
from raftchat.chat.files.attachments import Attachment
from raftchat.common.archives import Host
from raftchat.common.units import format_size
from raftchat.languages.catalog import Catalog
from raftchat.transcript.files import Files
from raftchat.transcript.markdown import EMOJI_CODE, Markdown, as_html, emoji_html, link_html
from raftchat.transcript.names import Names, Slot, isolated_html, sentence_html
from raftchat.transcript.selection import History, Post

_SHORT_CHARACTERS = 2000
"""A longer text is rendered in a thread, because one full of marks would stall a worker."""


class Signature(NamedTuple):
    """Who wrote a message, and when."""

    user: str
    time_ms: int


class Messages:
    def __init__(self, history: History, names: Names, words: Catalog, host: Host, files: Files, top: str) -> None:
        """`top` is the relative path from a room's page to the transcript's top folder."""
        self._history, self._state, self._names, self._words = history, history.state, names, words
        self._host, self._files, self._top = host, files, top

    async def html(self, key: bytes, post: Post, day: str, answered: Signature | None = None) -> str:
        """Render a message, and copy its files.

        `day` is the date in the heading above it, and `answered` is the reply that it quotes.
        """
        parts = [self._header(post, day)]
        if answered:
            name, time = isolated_html(answered.user), self._names.time_html(answered.time_ms, on_day=day)
            quoted = sentence_html(
                self._words.t("In reply to {name}, {time}", name=Slot("name"), time=Slot("time")), name=name, time=time
            )
            parts.append(f'<div class="quiet">{quoted}</div>')
        poll, reactions = poll_in(post), {each["Emoji"]: each["Users"] for each in post.get("Reactions", ())}
        if poll:
            parts.append(self._poll(poll, reactions))
        elif post["Message"]:
            parts.append(await self.text_html(post["Message"], post.get("Mentions", ())))
        for block in layout_of(post["Layout"]) if "Layout" in post and "Fallback" not in post else ():
            parts.append(await self.text_html(block.text) if block.text else "")
            parts.append(_chips([isolated_html(control.label) for control in block.controls if control.label]))
            await self._host.pause()
        if (preview := post.get("LinkPreview")) and preview["URL"].startswith(("http://", "https://")):
            link = link_html(preview["URL"], as_html(preview["Title"]))
            more = as_html(preview.get("Description", ""))
            parts.append(f'<div class="preview" dir="auto">{link}<div class="quiet">{more}</div></div>')
        parts += [await self._file(key, post["ID"], file) for file in post.get("Files", ())]
        votes = option_emoji(poll)
        parts.append(_chips([await self._reaction(*each) for each in reactions.items() if each[0] not in votes]))
        return f'<article id="m{post["ID"]}">{"".join(parts)}</article>\n'

    async def text_html(self, text: str, mentioned: Sequence[str] = ()) -> str:
        markdown = Markdown(mentioned, await self._emoji_in(text))
        return markdown.html(text) if len(text) <= _SHORT_CHARACTERS else await asyncio.to_thread(markdown.html, text)

    def _header(self, post: Post, day: str) -> str:
        names, id = self._names, post["ID"]
        shown = names.display_name(self._state.accounts.author_of(id, post))
        parts = [f"<b>{isolated_html(shown or post['User'])}</b>"]
        parts += [f"<small>{isolated_html(post['User'])}</small>"] * bool(shown)
        parts.append(f"<small>{names.time_html(self._history.written_ms(post), on_day=day)}</small>")
        parts += (f'<span class="tag">{tag}</span>' for tag in self._tags(post, day))
        return f"<header>{' '.join(parts)}</header>"

    def _tags(self, post: Post, day: str) -> list[str]:
        words, id = self._words, post["ID"]
        present = self._state.accounts.named(post["User"])
        is_namesake = present is not None and self._names.sees(present) and not present.wrote(id, post)
        tags = [
            "Guest" in post and words.t("guest"),
            "Hook" in post and words.t("Webhook"),
            "Bot" in post and words.t("bot"),
            is_namesake
            and post.keys().isdisjoint(("Guest", "Hook"))
            and words.t("not the account that now has this name"),
            "ByAssistant" in post and words.t("via assistant"),
            "Urgent" in post and words.t("Urgent"),
            "Confirm" in post and words.t("asks for confirmation"),
            "Pinned" in post and words.t("Pinned"),
        ]
        done = [as_html(tag) for tag in tags if tag]
        if task := post.get("Task"):
            state = words.t("Done task") if task["State"] == "done" else words.tc("state of a task", "Open task")
            done.append(as_html(state) + (f" · {isolated_html(task['Assignee'])}" if "Assignee" in task else ""))
        if "Moved" in post:
            time = self._names.time_html(self._history.dated_ms(id, post["PostedAt"]), on_day=day)
            done.append(sentence_html(words.t("moved here {time}", time=Slot("time")), time=time))
        if "EditedAt" in post:
            change = self._state.changes.of(id)
            time = self._names.time_html(
                self._history.dated_ms(change.entry if change else id, post["EditedAt"]), on_day=day
            )
            done.append(sentence_html(words.t("edited {time}", time=Slot("time")), time=time))
        return done

    def _poll(self, poll: Poll, reactions: dict[str, list[str]]) -> str:
        voters = len({user for option in poll.options for user in reactions.get(option.emoji, ())})
        parts = [f'<div dir="auto"><b>{as_html(poll.question)}</b></div>']
        for option in poll.options:
            users = reactions.get(option.emoji, [])
            parts.append(f"<p>{isolated_html(option.text)}<b>{len(users)}</b></p>")
            if users:
                parts.append(f'<div class="bar" style="width:{100 * len(users) // voters}%"></div>')
                parts.append(f"<small>{_users(users)}</small>")
        total = self._words.tn("{count} person voted", "{count} people voted", voters)
        notes = [self._words.t("Closed poll") if poll.closed else self._words.t("Poll"), total]
        return f'<div class="poll">{"".join(parts)}<p class="quiet">{as_html(" · ".join(notes))}</p></div>'

    async def _file(self, key: bytes, id: int, file: Attachment) -> str:
        name, words = isolated_html(file["Name"]), self._words
        if not self._state.files.references.shows(key, id, file["Hash"]):
            why = words.t("This file was removed.")
        elif (copy := await self._files.copy(file)) is not None:
            url, size = self._top + copy.url, f'<bdi dir="ltr">{format_size(file["Size"])}</bdi>'
            if not copy.is_picture:
                return f'<figure>📎 <a href="{url}">{name}</a> <small>{size}</small></figure>'
            picture = f'<img src="{url}" alt="{as_html(file.get("Alt") or file["Name"])}" loading="lazy">'
            return (
                f'<figure><a href="{url}">{picture}</a><figcaption class="quiet">{name} · {size}</figcaption></figure>'
            )
        elif file["Hash"] in self._files.missing:
            why = words.t("The server could not read this file.")
        else:
            why = words.t("This file did not fit into the download.")
        return f"<figure>📎 {name} <small>{as_html(why)}</small></figure>"

    async def _reaction(self, emoji: str, users: list[str]) -> str:
        name = emoji[1:-1]
        url = (await self._emoji_in(emoji)).get(name)
        return f"{emoji_html(name, url) if url else isolated_html(emoji)} {_users(users)}"

    async def _emoji_in(self, text: str) -> dict[str, str]:
        """Copy the pictures of the team's emoji that a text has, and return their URLs by name."""
        known, urls = self._state.emoji.by_name, {}
        for name in dict.fromkeys(EMOJI_CODE.findall(text)) if known else ():
            if (picture := known.get(name)) is not None:
                copy = await self._files.copy({"Hash": picture[0], "Size": picture[1], "Name": name})
                if copy and copy.is_picture:
                    urls[name] = self._top + copy.url
        return urls


def _users(names: list[str]) -> str:
    return f'<span dir="ltr">{", ".join(map(isolated_html, names))}</span>'


def _chips(chips: list[str]) -> str:
    return f'<div class="chips">{"".join(f"<span>{chip}</span>" for chip in chips)}</div>' if chips else ""
