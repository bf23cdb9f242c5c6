"""Messages and files as Slack's objects, for answers and events alike."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from pathlib import PurePosixPath
from typing import Any
from urllib.parse import quote

import orjson

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.bots.answers import ENDED, OPEN
from raftchat.chat.files.attachments import Attachment
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.slack_ts import message_ts, ts_of
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.mrkdwn import Names, escaped, is_plain, to_mrkdwn
from raftchat.server.drivers.slack.short_names import emoji_name
from raftchat.slack_text.elements import objects_in
from raftchat.slack_text.text_block import is_verbatim, text_block

Json = dict[str, Any]

_STREAMING_STATES = {OPEN: "in_progress", ENDED: "completed"}
REPLIES_READ_MAX = 200
"""How many replies are read to fill `reply_users`.

No index has the authors of a thread, so each reply costs a read of the log.
"""
_REPLY_USERS_MAX = 5
"""How many authors `reply_users` lists, as at Slack."""
_EPOCH, _MILLISECOND = datetime.fromtimestamp(0, UTC), timedelta(milliseconds=1)


def time_ms_of(served: str) -> int:
    """Of a `PostedAt` or an `EditedAt`."""
    return (datetime.fromisoformat(served) - _EPOCH) // _MILLISECOND


def source_of(members: Json) -> Json:
    """A message's `Source`. An import may have brought anything."""
    try:
        source = orjson.loads(members.get("Source", "{}"))
    except orjson.JSONDecodeError:
        return {}
    return source if isinstance(source, dict) else {}


def blocks_below(answer: Json) -> list[Json]:
    """Those that came with the end of a streamed answer. Without controls, they have become a part of its text."""
    return objects_in(source_of(answer).get("blocks")) if "Layout" in answer else []


def own_text(source: Json) -> str | None:
    """The Markdown that stands beside the other blocks and the attachments of a `Source`, if it is known."""
    if blocks := objects_in(source.get("blocks")):
        return next((block["text"] for block in blocks if is_verbatim(block)), None)
    return str(source.get("markdown_text", "")) if source.get("attachments") else None


class Shapes:
    """For one reader. The caller has checked that it may see the room. Methods raise the log's read errors."""

    def __init__(self, services: Services, session: Session, base_url: str) -> None:
        """`base_url`: the chat's address as the reader knows it, without a slash at its end."""
        self.services = services
        self.session = session
        self.base_url = base_url
        self.team = ids.team_id(services.replica.cluster_id)

    def message(self, room: bytes, served: Json) -> Json:
        """`served`: a decoded element of `Replica.messages`."""
        replica = self.services.replica
        ts = ts_of(served["ID"], time_ms_of(served["PostedAt"]), replica.state)
        author = self.author(served)
        shown: Json = {"type": "message", **author, "text": self.text(served["Message"]), "ts": ts, "team": self.team}
        shown |= self.parts(served, shown["text"])
        if "Assistant" in served:
            shown |= {
                "subtype": "assistant_app_thread",
                "assistant_app_thread": {"title": shown["text"], "artifacts": []},
            }
        if "Moved" in served:  # Slack has no such field, and `ts` must follow from the ID.
            shown["written_at"] = time_ms_of(served["Moved"]["PostedAt"]) // 1000
        if "Streaming" in served:
            shown["streaming_state"] = _STREAMING_STATES.get(served["Streaming"], "errored")
        if "Thread" in served:
            # Also for a reply that the room shows: bots ignore the subtype `thread_broadcast`, and would miss it.
            shown["thread_ts"] = message_ts(replica, room, served["Thread"])
            if (first := replica.stored_fields(room, served["Thread"])) is not None:
                shown["parent_user_id"] = self.author(first | {"ID": served["Thread"]}).get("user", "")
        elif "Replies" in served:
            shown |= {"thread_ts": ts, **self.replies(room, served)}
        if "EditedAt" in served:
            edited_ms = time_ms_of(served["EditedAt"])
            shown["edited"] = {"user": author.get("user", ""), "ts": f"{edited_ms // 1000}.{edited_ms % 1000:03}000"}
        if "Reactions" in served:
            shown["reactions"] = [self._reaction(each) for each in served["Reactions"]]
        if "Pinned" in served:
            shown["pinned_to"] = [ids.channel_id(replica.state, room)]
        if "Files" in served:
            shown["files"] = [self.posted_file(room, served, at) for at in range(len(served["Files"]))]
        return shown

    def replies(self, room: bytes, first: Json) -> Json:
        """The members with which a thread's first message sums up its replies."""
        replica = self.services.replica
        replies = replica.replies(room, first["ID"])
        authors = (
            self.author(fields | {"ID": id})
            for id in replies[:REPLIES_READ_MAX]
            if (fields := replica.stored_fields(room, id)) is not None
        )
        users = [*dict.fromkeys(author.get("user") or author["bot_id"] for author in authors)]
        return {
            "reply_count": first["Replies"],
            "latest_reply": message_ts(replica, room, first["LastReplyID"]),
            "reply_users": users[:_REPLY_USERS_MAX],
            **({"reply_users_count": len(users)} if len(replies) <= REPLIES_READ_MAX else {}),
        }

    def permalink(self, room: bytes, message_id: int) -> str:
        return f"{self.base_url}/#/{quote(room, safe='')}/{message_id}"

    def parts(self, served: Json, text: str) -> Json:
        """`blocks`, `attachments` and `metadata` as they were given, and the `text` that came with them."""
        if "Source" not in served and "Streaming" not in served:
            return {"blocks": [text_block(text)]} if text else {}
        source = source_of(served)
        parts: Json = {name: source[name] for name in ("blocks", "attachments", "metadata") if name in source}
        if "Streaming" in served:
            return parts | {"blocks": [text_block(text), *blocks_below(served)]}
        if "attachments" in parts:
            parts["attachments"] = [{"id": at, **each} for at, each in enumerate(objects_in(parts["attachments"]), 1)]
        if source.get("text"):
            parts["text"] = text = source["text"]
        elif (own := own_text(source)) is not None:
            parts["text"] = self.text(own) or (text if self._reads_attachments_as_text() else "")
            text = parts["text"] if own else ""
        if "blocks" in parts:
            given = objects_in(parts["blocks"])
            parts["blocks"] = [text_block(self.text(each["text"])) if is_verbatim(each) else each for each in given]
        return ({"blocks": [text_block(text)]} if text else {}) | parts

    def _reads_attachments_as_text(self) -> bool:
        state, account = self.services.replica.state, self.session.account
        since_ms = account.created_ms if account.is_bot else self.session.created_ms
        return state.bots.reads_attachments_as_text(state, account, since_ms)

    def author(self, served: Json) -> Json:
        """`user`, and the members that tell a program's message from a person's."""
        if "Hook" in served:
            return {"subtype": "bot_message", "bot_id": ids.bot_id(served["Hook"]["ID"]), "username": served["User"]}
        account = self.account(served)
        if account is None:
            return {"user": ids.stranger_id(served["User"])}
        if not account.is_bot:
            return {"user": ids.user_id(account.id)}
        bot = self.bot(account)
        return {"user": bot["user_id"], "bot_id": bot["id"], "app_id": bot["app_id"], "bot_profile": bot}

    def account(self, served: Json) -> Account | None:
        """The account that posted the message, if its name proves that."""
        if (account := self.services.replica.state.accounts.author_of(served["ID"], served)) is None:
            return None
        # With `--auth open` names prove nothing. A bot must still know its own messages, or it would answer them.
        return account if self.services.auth != "open" or account.is_bot else None

    def bot(self, account: Account) -> Json:
        return {
            "id": ids.bot_id(account.id),
            "app_id": ids.app_id(account.id),
            "user_id": ids.user_id(account.id),
            "team_id": self.team,
            "name": account.name,
            "deleted": account.disabled,
            "updated": account.created_ms // 1000,
            "icons": {},
        }

    def text(self, markdown: str) -> str:
        """As mrkdwn, with the IDs of people, and of the rooms that the reader sees."""
        if is_plain(markdown):
            return escaped(markdown)
        accounts = self.services.replica.state.accounts
        return to_mrkdwn(markdown, Names(self._user, self._channel, accounts.begins_name))

    def posted_file(self, room: bytes, served: Json, position: int) -> Json:
        user, time_ms = self.author(served).get("user", ""), time_ms_of(served["PostedAt"])
        shown = self.file(ids.file_id(served["ID"], position), served["Files"][position], user, time_ms)
        return shown | self.shares([(room, served)])

    def shares(self, posts: Iterable[tuple[bytes, Json]]) -> Json:
        """The members of a file that say where it was posted. `posts`: rooms, each with a served message."""
        replica, state = self.services.replica, self.services.replica.state
        shown: Json = {"channels": [], "groups": [], "ims": [], "shares": {}}
        for room, served in posts:
            channel, kind = ids.channel_id(state, room), ids.channel_type(state, room)
            ts = ts_of(served["ID"], time_ms_of(served["PostedAt"]), state)
            share = {"ts": ts, "channel_name": room.decode(), "team_id": self.team}
            if "Thread" in served:
                share["thread_ts"] = message_ts(replica, room, served["Thread"])
            by_channel = shown["shares"].setdefault("public" if kind == "channel" else "private", {})
            if channel not in by_channel:
                shown[{"channel": "channels", "im": "ims"}.get(kind, "groups")].append(channel)
            by_channel.setdefault(channel, []).append(share)
        return shown | {"is_public": bool(shown["channels"])}

    def file(self, file_id: str, file: Attachment, user: str, time_ms: int) -> Json:
        """Without the places where it was shared."""
        url = f"{self.base_url}/files/{file['Hash']}/{quote(file['Name'], safe='')}"
        ending = PurePosixPath(file["Name"]).suffix.removeprefix(".").lower() or "binary"
        others = {"alt_txt": "Alt", "original_w": "Width", "original_h": "Height"}
        return {
            "id": file_id,
            "created": time_ms // 1000,
            "timestamp": time_ms // 1000,
            "name": file["Name"],
            "title": escaped(file["Name"]),
            "mimetype": file["Type"],
            "filetype": ending,
            "pretty_type": ending.upper(),
            "user": user,
            "user_team": self.team,
            "size": file["Size"],
            "mode": "hosted",
            "external_type": "",
            "username": "",
            **dict.fromkeys(("editable", "is_external", "is_public", "public_url_shared", "display_as_bot"), False),
            "url_private": url,
            "url_private_download": f"{url}?download=true",
            "permalink": url,
            "channels": [],
            "groups": [],
            "ims": [],
            "shares": {},
            **{theirs: file[ours] for theirs, ours in others.items() if ours in file},
        }

    def _reaction(self, served: Json) -> Json:
        users = list(filter(None, map(self._user, served["Users"])))
        return {"name": emoji_name(served["Emoji"]), "users": users, "count": served["Count"]}

    def _user(self, name: str) -> str | None:
        account = self.services.visibility.person(self.session, self.services.replica.state.accounts.resolve(name))
        return None if account is None else ids.user_id(account.id)

    def _channel(self, name: str) -> str | None:
        sees = self.services.visibility.sees(self.session, room := name.encode())
        return ids.channel_id(self.services.replica.state, room) if sees else None
