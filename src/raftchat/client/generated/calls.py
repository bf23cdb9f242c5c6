"""The calls of `Client` that are one request each.

`make reference` writes this file from the server's declarations.
"""

from __future__ import annotations

from collections.abc import (Iterable, Mapping)
from datetime import datetime
from typing import (Any, Literal)
from raftchat.client.addresses import AddressCalls
from raftchat.client.json_values import (
    names as _names,
    null_if_empty as _null_if_empty,
    null_if_none as _null_if_none,
)
from raftchat.client.paths import segment as _segment
from raftchat.client.lazy import (answers, answers as _answers, events, events as _events)


class PlainCalls(AddressCalls):
    async def add_people(
        self,
        room: str,
        *,
        users: Iterable[str] | None = None,
        everybody: bool | None = None,
    ) -> answers.AddedPeople:
        """Add many people to a public or private room. `POST /rooms/{room}/people`

        For owners of the room and for administrators. If one of the people cannot be added, nobody is. More than
        500 are added in steps of that many, so repeat a request that got no answer. Those who had left the room
        are added again.

        - `room`: Its name, or one of its `Aliases`.
        - `users`: Names of accounts.
        - `everybody`: `true`, in place of `Users`: all enabled members and administrators. No bot or external
        person.
        """
        _answer = await self._call(
            "POST",
            f"/rooms/{_segment(room)}/people",
            body={"Users": _names(users), "Everybody": everybody},
        )
        return _answers.AddedPeople.from_json(_answer)

    async def add_person(self, room: str, user: str) -> None:
        """Add a colleague to a public room. `PUT /rooms/{room}/people/{user}`

        For accounts. The colleague joins the room as if by choice, and can leave it. Private rooms have
        `/rooms/{room}/members` instead (403 `room_private`). It counts for `--post-rate`. Only its owners and
        administrators add an external person, who can then read the room's whole history.

        - `room`: Its name, or one of its `Aliases`.
        - `user`: The account's name, in any case.
        """
        await self._call("PUT", f"/rooms/{_segment(room)}/people/{_segment(user)}")

    async def add_to_answer(
        self,
        room: str,
        message_id: int,
        text: str = '',
        *,
        end: bool | None = None,
        layout: Iterable[Mapping[str, Any]] | None = None,
        key: str | None = None,
    ) -> None:
        """Add a piece to a growing message, or end it. `POST /rooms/{room}/answers/{id}`

        For the bot that began it, on any node. Send one piece at a time. Pieces do not count for `--post-rate`.
        The end is one edit, without `EditedAt`. An answer that gets no piece for a minute ends as `interrupted`;
        so does one whose nodes have mostly restarted since its last piece. While the bot has a socket of Slack's
        Socket Mode, it has five minutes. No answer stays open for more than 30 minutes.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `text`: Markdown. It may be empty. All pieces together have the limits of a message.
        - `end`: This piece is the last, and ends the message.
        - `layout`: With `End`: shown below the text.
        - `key`: after `Unknown`, repeat the call with that error's `key`, and it takes effect once.
        """
        room = await self.resolve_room(room)
        await self._call(
            "POST",
            f"/rooms/{_segment(room)}/answers/{int(message_id)}",
            body={"Text": text, "End": end, "Layout": layout},
            key=self._key(key),
        )

    async def assistant_settings(self) -> answers.AssistantSettings:
        """Whether assistants can log in by OAuth. `GET /team/assistants`

        For administrators.
        """
        _answer = await self._call("GET", "/team/assistants")
        return _answers.AssistantSettings.from_json(_answer)

    async def audit_limit(self) -> int | None:
        """How long the audit log keeps its records. `GET /team/audit-limit`

        For administrators.
        """
        _answer = await self._call("GET", "/team/audit-limit")
        _result: int | None = _answer["MaxDays"]
        return _result

    async def availability(self, user: str) -> answers.Availability:
        """Whether a person's notifications are paused. `GET /users/{user}/availability`

        For every account that sees this person. It does not tell when the pause ends.

        - `user`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/users/{_segment(user)}/availability")
        return _answers.Availability.from_json(_answer)

    async def begin_mail_address(self, email: str, *, password: str | None = None) -> answers.MyMail:
        """Mail a link that confirms an address as yours. `POST /me/mail/address`

        It needs a login. The link lasts a day. Until it is used, your present address stays.

        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        _answer = await self._call(
            "POST",
            "/me/mail/address",
            body={"Email": email, "Password": password},
            idempotent=False,
        )
        return _answers.MyMail.from_json(_answer)

    async def begin_totp(self, password: str, *, qr: bool | None = None) -> answers.TotpSecret:
        """Begin to set up an authenticator app. `POST /me/totp`

        It needs a login and the password, which counts for `--login-attempts`. Nothing changes until `PUT
        /me/totp`, within 60 minutes.

        - `password`: 8 characters to 1 KiB of UTF-8.
        - `qr`: `true`: also the QR code of `URI`.
        """
        _answer = await self._call("POST", "/me/totp", query={"qr": qr}, body={"Password": password})
        return _answers.TotpSecret.from_json(_answer)

    async def bot_status(self, name: str) -> answers.BotStatus:
        """Whether a bot is connected, what waits for it, and its refused calls. `GET /team/bots/{user}/status`

        For administrators.

        - `name`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/team/bots/{_segment(name)}/status")
        return _answers.BotStatus.from_json(_answer)

    async def bots(self) -> tuple[answers.Bot, ...]:
        """The bots in order of name, without their tokens. `GET /team/bots`

        For administrators.
        """
        _answer = await self._call("GET", "/team/bots")
        return tuple([_answers.Bot.from_json(each) for each in _answer])

    async def bucket(self) -> Mapping[str, Any]:
        """The state of the team's bucket for files. `GET /team/bucket`

        For administrators.
        """
        _answer = await self._call("GET", "/team/bucket")
        _result: Mapping[str, Any] = _answer
        return _result

    async def call_credentials(self) -> answers.CallCredentials:
        """Get the STUN and TURN servers with credentials, to check them. `POST /team/calls/credentials`

        For administrators. Participants get theirs by the frame `CallJoined`.
        """
        _answer = await self._call("POST", "/team/calls/credentials")
        return _answers.CallCredentials.from_json(_answer)

    async def call_settings(self) -> answers.CallSettings:
        """The team's settings for calls. `GET /team/calls`

        For administrators.
        """
        _answer = await self._call("GET", "/team/calls")
        return _answers.CallSettings.from_json(_answer)

    async def certificates(self) -> Mapping[str, Any]:
        """The certificates of `--domain`. `GET /team/certificates`

        For administrators. A node without a leader answers from what it knows.
        """
        _answer = await self._call("GET", "/team/certificates")
        _result: Mapping[str, Any] = _answer
        return _result

    async def change_password(self, password: str, new_password: str) -> None:
        """Change one's own password. `PUT /me/password`

        All other logins of the account end. An API token may not do this. Wrong passwords count for
        `--login-attempts`.

        - `password`: 8 characters to 1 KiB of UTF-8.
        - `new_password`: 8 characters to 1 KiB of UTF-8.
        """
        await self._call(
            "PUT",
            "/me/password",
            body={"Password": password, "NewPassword": new_password},
            idempotent=False,
        )

    async def change_section(self, section_id: int, *, name: str | None = None, collapsed: bool | None = None) -> None:
        """Rename, collapse or expand a section. `PATCH /me/sections/{id}`

        Fields that are left out keep their values. The request counts for `--post-rate`.

        - `section_id`: The section's ID.
        - `name`: From 1 to 60 characters.
        """
        await self._call("PATCH", f"/me/sections/{int(section_id)}", body={"Name": name, "Collapsed": collapsed})

    async def claim_bucket(self, *, force: bool | None = None) -> None:
        """Make this cluster the one that writes to the bucket. `POST /team/bucket/claim`

        For administrators. For a restored, recovered or copied cluster, after a move out, and after the bucket
        has lost its marker. The former owner then only reads. That one first gets three minutes to answer that it
        still runs: repeat the request while it gets `bucket_owner_asked`. `Force`: at once, also while it runs.
        """
        await self._call("POST", "/team/bucket/claim", body={"Force": force})

    async def claim_notification(self, room: str, message_id: int, *, if_meant: bool | None = None) -> bool:
        """Ask whether this device should notify of a message. `POST /me/notifications`

        `Show` is true for the account's first request on any node, unless the message is read, gone or not for
        this account. Running nodes remember the last 20,000 of these. During an election, two requests may both
        be the first.

        `room` may be an address, such as `@bob` or `#general`.

        - `message_id`: An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes.
        - `if_meant`: `true`: only if a push would be sent for the message, given the account's settings and quiet
        hours.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "POST",
            "/me/notifications",
            body={"RoomName": room, "ID": message_id, "IfMeant": if_meant},
        )
        _result: bool = _answer["Show"]
        return _result

    async def close_poll(self, room: str, message_id: int, *, closed: bool = True) -> None:
        """Close a poll, or reopen it. `PUT /rooms/{room}/polls/{id}`

        For its author, the room's owners and administrators. It is an edit that sets `Closed` in `Poll`. From
        then on, to give or take back a vote answers `poll_closed`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `closed`: `false` reopens the poll.
        """
        room = await self.resolve_room(room)
        await self._call("PUT", f"/rooms/{_segment(room)}/polls/{int(message_id)}", body={"Closed": closed})

    async def confirm_grant(self, grant_id: str) -> None:
        """Confirm a suspended grant. `POST /team/grants/{id}/confirm`

        It then works again. An API token may not do this. Members confirm their own hooks, passkeys, mail address
        and sign-on, and administrators any grant.

        - `grant_id`: The grant's ID.
        """
        await self._call("POST", f"/team/grants/{_segment(grant_id)}/confirm")

    async def confirm_totp(self, code: str, *, keep_recovery_codes: bool = True) -> tuple[str, ...]:
        """Turn the authenticator app on, with its first code. `PUT /me/totp`

        It replaces an earlier app. The account's first factor ends its other logins. The account gets a direct
        message about it. From then on `POST /login` needs `Code`. Each code works once. After 10 wrong ones in a
        row, each further one waits longer, from a minute to an hour (429 `too_many_codes`).

        - `keep_recovery_codes`: Unused recovery codes stay valid, and the answer then has no new ones. False
        replaces them.
        """
        _answer = await self._call(
            "PUT",
            "/me/totp",
            body={"Code": code, "KeepRecoveryCodes": keep_recovery_codes},
            idempotent=False,
        )
        return tuple(_answer["RecoveryCodes"])

    async def create_hook(
        self,
        room: str,
        label: str = '',
        *,
        target: str | None = None,
        word: str | None = None,
        urgent_for: str | None = None,
    ) -> answers.Hook:
        """Create an incoming or outgoing hook. `POST /rooms/{room}/hooks`

        For accounts that may write in the room, but not with an API token. A hook ends with its room, its
        creator's account, or that account's membership. Limits: 500 a room, 5000 an account, 50,000 in all, 200
        of them outgoing. For an outgoing hook, the leader posts `{"RoomName","Post"}` of each new message to
        `Target`, in order, signed as Standard Webhooks. Without a 2xx in 15 s it repeats the message with the
        same `webhook-id`, after 1 s to 300 s; later messages wait. 410, or 1,000 failures, stop the hook. Deleted
        messages are not sent. All hooks together send at most 100 requests a second.

        - `room`: Its name, or one of its `Aliases`.
        - `label`: At most 255 bytes of UTF-8, without control or invisible characters.
        - `target`: The receiver's URL. Missing: an incoming hook.
        - `word`: Outgoing: send only messages that begin with it, in any case.
        - `urgent_for`: Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose
        `severity` is `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
        """
        _answer = await self._call(
            "POST",
            f"/rooms/{_segment(room)}/hooks",
            body={"Label": label, "Target": target, "Word": word, "UrgentFor": urgent_for},
            idempotent=False,
        )
        return _answers.Hook.from_json(_answer)

    async def create_join_token(self, *, replace: int | None = None) -> Mapping[str, Any]:
        """A token with which a server joins. `POST /raft/join-tokens`

        For administrators. Not with an API token. It works once, within an hour, and while its maker is an
        administrator. Whoever uses it gets the cluster key and all messages.

        - `replace`: A member that is down. It is removed when the server joins with its id, unless it is up again
        by then.
        """
        _answer = await self._call("POST", "/raft/join-tokens", query={"replace": replace})
        _result: Mapping[str, Any] = _answer
        return _result

    async def create_login_code(self, password: str) -> str:
        """Create a code for one login where your passkey does not work. `POST /me/login-code`

        It needs a login and the password, which counts for `--login-attempts`. The code works once as `Code` of
        `POST /login`, within 10 minutes. It replaces an earlier one.

        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        _answer = await self._call("POST", "/me/login-code", body={"Password": password})
        _result: str = _answer["Code"]
        return _result

    async def create_reset_link(
        self,
        user: str,
        *,
        address: str | None = None,
        expires_in: str | int | None = None,
    ) -> answers.ResetLink:
        """Create a password reset link. `POST /users/{user}/reset-link`

        For administrators. An API token may not do this. The link is shown only once, and begins as that of an
        invite. The old password works until it is used. It ends with the account's next link or password, when
        the account is disabled, when its creator is reset or stops being an administrator, and at a restore.

        - `user`: The account's name, in any case.
        - `address`: The URL of the web client, with which the link begins.
        - `expires_in`: Missing: 7d.
        """
        _answer = await self._call(
            "POST",
            f"/users/{_segment(user)}/reset-link",
            body={"Address": address, "ExpiresIn": expires_in},
        )
        return _answers.ResetLink.from_json(_answer)

    async def default_rooms(self) -> answers.DefaultRooms:
        """The rooms in which new people start. `GET /team/default-rooms`

        For administrators. A room leaves the list when it becomes private or is removed for good.
        """
        _answer = await self._call("GET", "/team/default-rooms")
        return _answers.DefaultRooms.from_json(_answer)

    async def delete(self, room: str, message_id: int) -> None:
        """Delete a message. `DELETE /rooms/{room}/messages/{id}`

        For its author, for owners of a private room, and for administrators. 204 also if there is no such
        message. The message still counts for `MaxMessages` and `MaxBytes` until retention would have removed it.
        The old text usually leaves each disk after three times `--delete-grace`. Like all removed text, it leaves
        after 24 times that period at the latest. Backups keep it.

        Deletions count towards `--post-rate`. Their number has no limit.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/rooms/{_segment(room)}/messages/{int(message_id)}")

    async def delete_bot(self, name: str) -> None:
        """Delete a bot. `DELETE /team/bots/{user}`

        For administrators. Its name and its commands are free again. Its messages stay.

        - `name`: The account's name, in any case.
        """
        await self._call("DELETE", f"/team/bots/{_segment(name)}")

    async def delete_hook(self, room: str, hook_id: int) -> None:
        """Remove a hook. `DELETE /rooms/{room}/hooks/{id}`

        For its creator, the room's owners and administrators.

        - `room`: Its name, or one of its `Aliases`.
        """
        await self._call("DELETE", f"/rooms/{_segment(room)}/hooks/{int(hook_id)}")

    async def delete_room(self, room: str, *, dry_run: bool | None = None) -> Mapping[str, Any] | None:
        """Remove a room and all its messages. `DELETE /rooms/{room}`

        For administrators. Owners may remove their private room, too. The room's policy goes as well. 204 also if
        there is no such room. A later room of this name has higher IDs. WebSockets that watch it stay open. The
        name of a private room stays private: posts are refused until somebody creates the room again, or an
        administrator makes it public.

        - `room`: Its name, or one of its `Aliases`.
        - `dry_run`: `true`: change nothing, and show what would be removed now. Owners see only what their room's
        policy removes.
        """
        _answer = await self._call("DELETE", f"/rooms/{_segment(room)}", query={"dry_run": dry_run})
        _result: Mapping[str, Any] | None = _answer
        return _result

    async def delete_scheduled(self, id: int) -> None:
        """Delete a scheduled message or a reminder. `DELETE /me/scheduled/{id}`

        After 204 it will not be posted.
        """
        await self._call("DELETE", f"/me/scheduled/{int(id)}", idempotent=False)

    async def delete_section(self, section_id: int) -> None:
        """Remove a section. `DELETE /me/sections/{id}`

        The account stays in the section's rooms. 204 also if there is no such section.

        - `section_id`: The section's ID.
        """
        await self._call("DELETE", f"/me/sections/{int(section_id)}")

    async def delete_user(self, user: str, *, delete_rooms: bool | None = None) -> None:
        """Delete an account. `DELETE /users/{user}`

        For administrators. An API token cannot do this to an administrator. The name is free again. Messages stay
        under the name but belong to nobody: later owners of the name cannot edit them. The account leaves its
        private rooms. Rooms without another member are removed (`GET /users/{user}/sole-rooms`). `GET
        /users/{user}/grants` tells what else stops, and what goes on working.

        - `user`: The account's name, in any case.
        - `delete_rooms`: `true`: also if that erases private rooms with messages, which otherwise gets 409
        `has_sole_rooms`. The account's notes and direct rooms need no such consent.
        """
        await self._call("DELETE", f"/users/{_segment(user)}", query={"delete_rooms": delete_rooms})

    async def delete_user_messages(self, user: str) -> None:
        """Disable an account and delete all its messages. `DELETE /users/{user}/messages`

        For administrators. For spam. It covers all rooms, private ones too, and what the account's hooks posted.
        The answer comes at once. The leader then deletes, and a new leader continues. `GET /users/{user}` has
        `DeletingMessages` until it is done. It cannot be stopped or undone. An API token cannot do this to an
        administrator.

        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/users/{_segment(user)}/messages")

    async def demote_node(self, node_id: int, *, force: bool | None = None) -> None:
        """A voter becomes a learner. `POST /raft/{id}/demote`

        For administrators. A leader hands over first.

        - `node_id`: The member's number.
        - `force`: Go ahead although the other voters lack files. Those that only this member has may be lost.
        """
        await self._call("POST", f"/raft/{int(node_id)}/demote", query={"force": force}, idempotent=False, is_slow=True)

    async def devices(self) -> tuple[answers.Device, ...]:
        """The devices that get the account's pushes. `GET /me/devices`"""
        _answer = await self._call("GET", "/me/devices")
        return tuple([_answers.Device.from_json(each) for each in _answer])

    async def disable_user(self, user: str) -> None:
        """Disable an account. `POST /users/{user}/disable`

        For administrators. All its sessions end, it cannot log in, and its hooks are suspended. `GET
        /users/{user}/grants` tells what else stops, and what goes on working. Administrators are told if it
        leaves anything behind that `POST /users/{user}/handover` would hand over.

        - `user`: The account's name, in any case.
        """
        await self._call("POST", f"/users/{_segment(user)}/disable")

    async def dismiss_health(
        self,
        code: Literal["backups_on_same_disk", "backups_outlive_files", "bucket_versioned", "calls_failing", "clock_not_synchronized", "history_ended", "metrics_public", "no_alarm", "off_since_restore", "offsite_ended", "offsite_lacks_files", "paused_since_recover", "proxy_misconfigured"],
    ) -> None:
        """Dismiss a hint or a problem that is intended. `POST /team/health/dismiss`

        For administrators. It holds for all of them, until the next restore, and turns nothing on. Only
        `paused_since_recover` has an effect: retention and the trash remove messages again.
        """
        await self._call("POST", "/team/health/dismiss", body={"Code": code})

    async def dns(self) -> Mapping[str, Any]:
        """The DNS records of `--domain`, and which to add, change or delete. `GET /team/dns`

        For administrators. It makes the check of health at once, and needs no leader. That takes some seconds if
        an address is silent, and up to a minute if DNS is.
        """
        _answer = await self._call("GET", "/team/dns")
        _result: Mapping[str, Any] = _answer
        return _result

    async def drop_former_domain(self, name: str) -> None:
        """Stop serving and renewing a former domain and its nodes' names. `DELETE /team/former-domains/{domain}`

        For administrators. Refused until all running nodes serve the new domain.

        - `name`: A `Name` from `GET /team/former-domains`.
        """
        await self._call("DELETE", f"/team/former-domains/{_segment(name)}")

    async def enable_user(self, user: str) -> None:
        """Enable an account. `POST /users/{user}/enable`

        For administrators. It can log in again. An API token cannot do this to an administrator.

        - `user`: The account's name, in any case.
        """
        await self._call("POST", f"/users/{_segment(user)}/enable")

    async def factor_rule(self) -> answers.FactorRule:
        """Of whom the team requires a second factor. `GET /team/factors`

        For administrators.
        """
        _answer = await self._call("GET", "/team/factors")
        return _answers.FactorRule.from_json(_answer)

    async def factors(self) -> answers.Factors:
        """Your second factors. `GET /me/factors`"""
        _answer = await self._call("GET", "/me/factors")
        return _answers.Factors.from_json(_answer)

    async def file_texts(self) -> answers.FileTexts:
        """How many files were read for search. `GET /team/file-texts`

        For administrators. A file counts once for each message that shows it. All numbers are 0 while
        `SearchInFiles` of `/team/settings` is off.
        """
        _answer = await self._call("GET", "/team/file-texts")
        return _answers.FileTexts.from_json(_answer)

    async def find_people(self, contains: str = '', limit: int = 100) -> tuple[answers.Profile, ...]:
        """Find people by a part of their name, display name or title. `GET /me/people`

        For every account. Disabled accounts are left out. External people find those in their rooms.

        - `contains`: Only accounts whose name, display name or title contains this, in any case and with any
        accents.
        - `limit`: How many at most. More than 1000 means 1000.
        """
        _answer = await self._call("GET", "/me/people", query={"contains": contains, "limit": limit})
        return tuple([_answers.Profile.from_json(each) for each in _answer])

    async def forgot_password(self, user: str) -> None:
        """Ask for a reset link by mail. `POST /login/forgot`

        Only a confirmed address gets the link, which lasts a day. An account that must use single sign-on gets a
        mail that says so. An account gets at most 5 such mails a day, and no new link within 5 minutes. A client
        can ask 10 times at once, and then once a minute.

        - `user`: An account's name, or its confirmed address.
        """
        await self._call("POST", "/login/forgot", body={"User": user})

    async def former_domains(self) -> list[Mapping[str, Any]]:
        """The former values of `--domain` that are still served, and who uses them. `GET /team/former-domains`

        For administrators. A node without a leader answers from what it knows.
        """
        _answer = await self._call("GET", "/team/former-domains")
        return [each for each in _answer]

    async def free_title(self, room: str, title: str) -> None:
        """Free a former title of a room. `DELETE /rooms/{room}/aliases/{title}`

        For the room's owners, and administrators who can read it. Links and programs that use this title no
        longer reach the room, and any room can take it. 204 also if it is none of the room's `Aliases`.

        - `room`: Its name, or one of its `Aliases`.
        - `title`: In any letter case. Write `-` for a `/`.
        """
        await self._call("DELETE", f"/rooms/{_segment(room)}/aliases/{_segment(title)}")

    async def hand_over(self, user: str, to: str) -> answers.Holdings:
        """Hand over what an account alone looks after. `POST /users/{user}/handover`

        For administrators. An API token may not do this. Call it before disabling the account, so that its hooks
        miss no post. Nobody is added to a private room: what is in a room where the successor cannot read or post
        goes to another owner, or else to the private room's longest-standing member. Whoever gets something is
        told. Hooks keep their URLs and secrets, so an outgoing one is stopped until somebody retries it. After a
        failure, repeat the request to hand over the rest.

        - `user`: The account's name, in any case.
        - `to`: The successor's name.
        """
        _answer = await self._call("POST", f"/users/{_segment(user)}/handover", body={"To": to})
        return _answers.Holdings.from_json(_answer)

    async def health(self) -> Mapping[str, Any]:
        """Whether the cluster is healthy, and what to do if not. `GET /team/health`

        Open until there is an administrator, then for administrators. The status is 200 whatever the verdict. A
        node without a leader answers from what it knows.
        """
        _answer = await self._call("GET", "/team/health")
        _result: Mapping[str, Any] = _answer
        return _result

    async def holdings(self, user: str, *, to: str | None = None) -> answers.Holdings:
        """What an account alone looks after: rooms, groups, hooks, reminders and open tasks. `GET
        /users/{user}/holdings`

        For administrators. It leaves out private reminders, scheduled messages, the tasks and reminders of direct
        rooms, and hooks that a reset has suspended. None of these is handed over.

        - `user`: The account's name, in any case.
        - `to`: A successor, to see who would get what.
        """
        _answer = await self._call("GET", f"/users/{_segment(user)}/holdings", query={"to": to})
        return _answers.Holdings.from_json(_answer)

    async def hook_policy(self) -> answers.HookPolicy:
        """Whether outgoing hooks send, and where they may. `GET /hooks/outgoing`

        For administrators.
        """
        _answer = await self._call("GET", "/hooks/outgoing")
        return _answers.HookPolicy.from_json(_answer)

    async def inbox_count(self, *, collapse: bool | None = None) -> int:
        """How many messages of the inbox are unread. `GET /me/inbox/count`

        It covers the messages up to `X-Raft-Index`.

        - `collapse`: `true`: a thread counts once, as in the web client's badge.
        """
        _answer = await self._call("GET", "/me/inbox/count", query={"collapse": collapse})
        _result: int = _answer["Unread"]
        return _result

    async def lines(
        self,
        room: str,
        *,
        limit: int | None = None,
        before: int | None = None,
    ) -> tuple[answers.Line, ...]:
        """Who entered or left a private room, and what was moved or merged. `GET /rooms/{room}/lines`

        A private or direct room gets a line whenever somebody can newly read it: as a member, by an outgoing
        hook, or by a token, password or reset link of a member's account. Lines are no messages. They last as
        long as their room, and nobody can delete one.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `limit`: How many at most. More than 500 means 500.
        - `before`: Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/lines", query={"limit": limit, "before": before})
        return tuple([_answers.Line.from_json(each) for each in _answer])

    async def link_preview_settings(self) -> answers.LinkPreviewSettings:
        """Whether links get previews, and which internal ones. `GET /team/link-previews`

        For administrators.
        """
        _answer = await self._call("GET", "/team/link-previews")
        return _answers.LinkPreviewSettings.from_json(_answer)

    async def list_hooks(self, room: str) -> tuple[answers.Hook, ...]:
        """A room's hooks, with their last deliveries or requests. `GET /rooms/{room}/hooks`

        For accounts that see the room, and for administrators who would if it were not in the trash.

        - `room`: Its name, or one of its `Aliases`.
        """
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/hooks")
        return tuple([_answers.Hook.from_json(each) for each in _answer])

    async def mail_links(self, *, language: str | None = None, dry_run: bool | None = None) -> answers.MailedLinks:
        """Mail a personal link to everybody who cannot log in yet. `POST /team/mail/links`

        For administrators. An API token may not do this. Each enabled account without a password or single
        sign-on gets a reset link for 30 days at the address in its profile, unless a mailed one is still valid.
        So the request can be repeated. You get a direct message about each address that is refused.

        - `language`: The language of the mails, such as `de`. Missing: your own.
        - `dry_run`: Only say who would get a mail.
        """
        _answer = await self._call(
            "POST",
            "/team/mail/links",
            body={"Language": language, "DryRun": dry_run},
            is_slow=True,
        )
        return _answers.MailedLinks.from_json(_answer)

    async def mail_settings(self) -> answers.MailSettings:
        """The mail server, and how sending goes. `GET /team/mail`

        For administrators.
        """
        _answer = await self._call("GET", "/team/mail")
        return _answers.MailSettings.from_json(_answer)

    async def mark_all_read(self, *, up_to: int | None = None) -> None:
        """Mark everything as read, in all rooms and threads. `POST /me/read`

        Not with a token that is limited to rooms. It counts for `--post-rate`.

        - `up_to`: Only up to this ID, such as the `X-Raft-Index` of a list.
        """
        await self._call("POST", "/me/read", query={"up_to": up_to})

    async def mark_done(self, room: str, done_id: int) -> None:
        """Mark a room's items in the inbox as done, and leave the room unread. `PUT /me/rooms/{room}/done`

        They count as read in the inbox, and leave the room's `Mentions`. Replies with `ThreadOnly` are not
        affected. It counts for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `done_id`: The ID of the last message that is done. A lower one undoes the mark.
        """
        room = await self.resolve_room(room)
        await self._call("PUT", f"/me/rooms/{_segment(room)}/done", body={"DoneID": done_id})

    async def me(self) -> answers.Account:
        """The account and the session of the token. `GET /me`"""
        _answer = await self._call("GET", "/me")
        return _answers.Account.from_json(_answer)

    async def member(self, room: str, user: str) -> answers.RoomMember:
        """One member of a private room, or one owner of a public one. `GET /rooms/{room}/members/{user}`

        An account that is not in the room: 404 `not_a_member`.

        - `room`: Its name, or one of its `Aliases`.
        - `user`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/members/{_segment(user)}")
        return _answers.RoomMember.from_json(_answer)

    async def member_rights(self) -> answers.MemberRights:
        """What members may do. `GET /team/member-rights`

        For administrators. All switches are off at first.
        """
        _answer = await self._call("GET", "/team/member-rights")
        return _answers.MemberRights.from_json(_answer)

    async def members(self, room: str) -> tuple[answers.RoomMember, ...]:
        """The members of a private room, or the owners of a public one. `GET /rooms/{room}/members`

        For its members and for administrators. For others there is no such room. Administrators can also do this
        while the room is in the trash.

        - `room`: Its name, or one of its `Aliases`.
        """
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/members")
        return tuple([_answers.RoomMember.from_json(each) for each in _answer])

    async def merge_room(
        self,
        room: str,
        into: str,
        *,
        dry_run: bool | None = None,
        show_to_more: bool | None = None,
    ) -> answers.Merged:
        """Merge a room into another. `POST /rooms/{room}/merge`

        For who owns or administers both rooms, and is a member of this one if it is private. Its people and bots
        join the other room, with their stars and sections. Its hooks move, and so does its place among the
        default rooms. Its invites follow as far as their creators may grant that, and to a private room only from
        a private one. It keeps its messages, name and titles, and is archived with a line that leads on. If more
        people would read something private, it needs `ShowToMore` (409 `merge_shows_more`). After an
        interruption, repeat the request.

        - `room`: Its name, or one of its `Aliases`.
        - `into`: The room that remains.
        - `dry_run`: `true`: change nothing.
        - `show_to_more`: Merge although there are `NewReaders`.
        """
        _answer = await self._call(
            "POST",
            f"/rooms/{_segment(room)}/merge",
            query={"dry_run": dry_run},
            body={"Into": into, "ShowToMore": show_to_more},
            idempotent=False,
        )
        return _answers.Merged.from_json(_answer)

    async def message(self, room: str, message_id: int) -> answers.Message:
        """One message. `GET /rooms/{room}/messages/{id}`

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/messages/{int(message_id)}")
        return _answers.Message.from_json(_answer)

    async def message_at(self, room: str, time: datetime) -> int | None:
        """The ID of a room's first message at or after a time. `GET /rooms/{room}/at`

        If all messages are older, the ID is that of the last one. It is null if the room has no messages.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `time`: The time to look for, with its offset from UTC.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/at", query={"time": time})
        _result: int | None = _answer["ID"]
        return _result

    async def missing(self, room: str, message_id: int) -> answers.MissingPeople:
        """Who has not confirmed a message, or not voted in a poll. `GET /rooms/{room}/messages/{id}/missing`

        For the message's author, the room's owners and administrators. The people who are in the room now are
        asked, also those who joined after the message. Bots, disabled accounts and the author are not.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/messages/{int(message_id)}/missing")
        return _answers.MissingPeople.from_json(_answer)

    async def move(
        self,
        room: str,
        message_id: int,
        *,
        to_room: str | None = None,
        reply_to: int | None = None,
        show_to_more: bool | None = None,
    ) -> answers.MovedMessage:
        """Move a message with its replies to another room or thread. `POST /rooms/{room}/messages/{id}/move`

        For its author, the room's owners and administrators, if they can read it and may write at the target. As
        its author alone, you take other people's replies only to a room that they can read and you do not own.
        Nothing moves into or out of a direct room. Each message gets a new ID and `Moved`, and keeps its author,
        files, reactions, pin, saved marks and followers. Nobody is notified, and no hook or bot is called. A
        later reply to an old ID is posted at the new place. Repeating the request is safe. It counts for
        `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `to_room`: The room to move it to. The default is its own.
        - `reply_to`: A message in that room, whose thread it joins. Without it, it becomes a first message.
        - `show_to_more`: Agrees that people can read it who could not before. Without it: 409 `move_shows_more`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "POST",
            f"/rooms/{_segment(room)}/messages/{int(message_id)}/move",
            body={"Room": to_room, "ReplyTo": reply_to, "ShowToMore": show_to_more},
        )
        return _answers.MovedMessage.from_json(_answer)

    async def move_out_of_bucket(self, *, force: bool | None = None) -> None:
        """Let all nodes keep all files again. `POST /team/bucket/move-out`

        For administrators. The nodes fetch the files in the background. A cluster that only reads the bucket may
        do so too. `Force`: also if a disk is too small, or the bucket cannot be read now.
        """
        await self._call("POST", "/team/bucket/move-out", body={"Force": force})

    async def moved(self, room: str, message_id: int) -> answers.MovedMessage:
        """Where a moved message is now. `GET /rooms/{room}/messages/{id}/moved`

        404 if it was not moved, is gone, or is in a room that the caller cannot read.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/messages/{int(message_id)}/moved")
        return _answers.MovedMessage.from_json(_answer)

    async def my_mail(self) -> answers.MyMail:
        """Your mail address and settings. `GET /me/mail`"""
        _answer = await self._call("GET", "/me/mail")
        return _answers.MyMail.from_json(_answer)

    async def my_rights(self) -> answers.OwnRights:
        """What the team's switches for members let the account do, and what it owns. `GET /me/rights`

        For external people and bots, all are off. Administrators may do all of it either way.
        """
        _answer = await self._call("GET", "/me/rights")
        return _answers.OwnRights.from_json(_answer)

    async def node(self, node_id: int) -> Mapping[str, Any]:
        """One member. `GET /raft/{id}`

        Open until there is an administrator, then for administrators. The node asks the others, for at most
        500ms, for what only they know.

        - `node_id`: The member's number.
        """
        _answer = await self._call("GET", f"/raft/{int(node_id)}")
        _result: Mapping[str, Any] = _answer
        return _result

    async def note(self, room: str) -> answers.Note:
        """The note of a room. `GET /rooms/{room}/note`

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/note")
        return _answers.Note.from_json(_answer)

    async def open_bot_home(self, bot: str) -> None:
        """Ask a bot for its home. `POST /me/bots/{user}/home`

        It comes as a `View` frame. It waits for the bot, and is never kept for later: 409 `bot_offline` or
        `bot_silent`. A repeated request counts again. It counts for `--post-rate`.

        - `bot`: The account's name, in any case.
        """
        await self._call("POST", f"/me/bots/{_segment(bot)}/home")

    async def order_certificates(self) -> None:
        """Order the certificates that are missing or due, now. `POST /team/certificates/order`

        For administrators. It ends the pause after a restore, and those after failed attempts. Let's Encrypt
        allows five failures an hour for a name.
        """
        await self._call("POST", "/team/certificates/order")

    async def order_sections(self, section_ids: Iterable[int]) -> None:
        """Put the sections in an order. `PUT /me/section-order`

        It sets their `Position`. Sections that are left out lose theirs, and the page shows them last, by name.
        The request counts for `--post-rate`.

        - `section_ids`: The IDs of sections, from top to bottom. Unknown ones are skipped.
        """
        await self._call("PUT", "/me/section-order", body={"Sections": section_ids})

    async def own_lines(self, *, limit: int | None = None, before: int | None = None) -> tuple[answers.Line, ...]:
        """Who has had a way into one's own account, or has entered one's private rooms as an administrator. `GET
        /me/lines`

        They last as long as the account, and cannot be deleted or marked as read.

        - `limit`: How many at most. More than 500 means 500.
        - `before`: Only lines with a lower ID. An answer has all those of its last ID, even beyond `limit`.
        """
        _answer = await self._call("GET", "/me/lines", query={"limit": limit, "before": before})
        return tuple([_answers.Line.from_json(each) for each in _answer])

    async def pictures(self, *, limits: bool | None = None) -> Mapping[str, Any]:
        """The hashes of the logo and of all avatars. `GET /team/pictures`

        `GET /files/{hash}/{name}` serves them, under any name.

        - `limits`: `true`: adds `Thumbnails`, and leaves `Avatars` empty.
        """
        _answer = await self._call("GET", "/team/pictures", query={"limits": limits})
        _result: Mapping[str, Any] = _answer
        return _result

    async def pins(self, room: str) -> tuple[answers.Message, ...]:
        """The pinned messages of a room, oldest first. `GET /rooms/{room}/pins`

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/pins")
        return tuple([_answers.Message.from_json(each) for each in _answer])

    async def post_ephemeral(self, room: str, user: str, text: str, *, thread: int | None = None) -> None:
        """Show a message to one person. `POST /rooms/{room}/ephemeral`

        For bots. It comes as an `Ephemeral` frame of `/ws`, and is not stored. It counts for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `user`: The account that sees it. It must be able to read the room.
        - `text`: Markdown, with the limits of a message.
        - `thread`: A message of the thread in which it should appear.
        """
        room = await self.resolve_room(room)
        await self._call(
            "POST",
            f"/rooms/{_segment(room)}/ephemeral",
            body={"User": user, "Text": text, "Thread": thread},
            idempotent=False,
        )

    async def profile(self) -> answers.Profile:
        """The account's profile. `GET /me/profile`"""
        _answer = await self._call("GET", "/me/profile")
        return _answers.Profile.from_json(_answer)

    async def promote_node(self, node_id: int) -> None:
        """A learner becomes a voter. `POST /raft/{id}/promote`

        For administrators.

        - `node_id`: The member's number.
        """
        await self._call("POST", f"/raft/{int(node_id)}/promote", idempotent=False, is_slow=True)

    async def push_settings(self) -> answers.PushSettings:
        """The key with which a browser subscribes to pushes. `GET /team/push`

        For accounts. Only administrators get `Contact`, `Allowed` and `Services`.
        """
        _answer = await self._call("GET", "/team/push")
        return _answers.PushSettings.from_json(_answer)

    async def remind_missing(self, room: str, message_id: int) -> int:
        """Remind those who have not confirmed a message, or not voted in a poll. `POST
        /rooms/{room}/messages/{id}/missing/remind`

        For the message's author, the room's owners and administrators. Each gets one direct message in their
        language, whose `Reminder` leads to the message. That is possible once in 60 minutes for a message (409
        `reminded_recently`), and 10 times in 24 hours for an account (409 `reminded_too_often`). So a repeated
        request reminds nobody twice.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("POST", f"/rooms/{_segment(room)}/messages/{int(message_id)}/missing/remind")
        _result: int = _answer["Count"]
        return _result

    async def remove_avatar(self, user: str) -> None:
        """Remove an account's avatar. `DELETE /users/{user}/avatar`

        For administrators.

        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/users/{_segment(user)}/avatar")

    async def remove_device(self, device_id: int) -> None:
        """Stop the pushes to a device. `DELETE /me/devices/{id}`

        204 also if the account has no such device.

        - `device_id`: The device's ID.
        """
        await self._call("DELETE", f"/me/devices/{int(device_id)}")

    async def remove_factors(self, user: str) -> None:
        """Remove all second factors of somebody who has lost their device. `DELETE /users/{user}/factors`

        For administrators. An API token may not do this. The account's logins end, and its password alone lets it
        in again. It gets a direct message about it.

        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/users/{_segment(user)}/factors")

    async def remove_link_preview(self, room: str, message_id: int) -> None:
        """Remove the preview of a link from a message. `DELETE /rooms/{room}/messages/{id}/link-preview`

        Only the author may. It counts as an edit, unless the preview has not come yet. The answer is 204 also if
        there was no preview.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/rooms/{_segment(room)}/messages/{int(message_id)}/link-preview")

    async def remove_mail_address(self) -> answers.MyMail:
        """Remove your confirmed address, and so get no mail at all. `DELETE /me/mail/address`

        It needs a login. The address is told.
        """
        _answer = await self._call("DELETE", "/me/mail/address")
        return _answers.MyMail.from_json(_answer)

    async def remove_mail_server(self) -> None:
        """Remove the mail server, with its password and the mails that wait. `DELETE /team/mail`

        For administrators. An API token may not do this, because the mail server sees reset links. People's
        addresses stay confirmed.
        """
        await self._call("DELETE", "/team/mail")

    async def remove_member(self, room: str, user: str) -> None:
        """Remove an account from a private room, or leave it. `DELETE /rooms/{room}/members/{user}`

        For owners of the room and for administrators; else 403 `owner_only`. Everybody may leave, except the last
        owner. Within a second, all nodes stop showing the room to the former member. Administrators can also do
        this while the room is in the trash.

        - `room`: Its name, or one of its `Aliases`.
        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/rooms/{_segment(room)}/members/{_segment(user)}")

    async def remove_node(self, node_id: int, *, force: bool | None = None) -> None:
        """Remove a member. `DELETE /raft/{id}`

        For administrators. The node ends with exit code 0, and does not start again as that member. A leader
        hands over first.

        - `node_id`: The member's number.
        - `force`: Go ahead although the other voters lack files. Those that only this member has may be lost.
        """
        await self._call("DELETE", f"/raft/{int(node_id)}", query={"force": force}, idempotent=False, is_slow=True)

    async def remove_passkey(self, passkey_id: int, password: str) -> None:
        """Remove a passkey. `DELETE /me/passkeys/{id}`

        It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
        factor. The account gets a direct message about it.

        - `passkey_id`: The passkey's ID.
        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        await self._call("DELETE", f"/me/passkeys/{int(passkey_id)}", body={"Password": password})

    async def remove_person(self, room: str, user: str) -> None:
        """Take a public room away from an external person or a bot. `DELETE /rooms/{room}/people/{user}`

        For administrators, also while the room is in the trash. Its owners may remove an external person. Other
        people leave by themselves (409 `not_external`).

        - `room`: Its name, or one of its `Aliases`.
        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/rooms/{_segment(room)}/people/{_segment(user)}")

    async def remove_task(self, room: str, message_id: int) -> None:
        """Make a task a plain message again. `DELETE /rooms/{room}/messages/{id}/task`

        204 also if there is no such task. It counts for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/rooms/{_segment(room)}/messages/{int(message_id)}/task")

    async def remove_totp(self, password: str) -> None:
        """Turn the authenticator app off. `DELETE /me/totp`

        It needs a login and the password, which counts for `--login-attempts`. Recovery codes end with the last
        factor. The account gets a direct message about it.

        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        await self._call("DELETE", "/me/totp", body={"Password": password})

    async def rename_user(self, user: str, name: str) -> None:
        """Rename an account. `POST /users/{user}/rename`

        For administrators. Its messages and the mentions of it show the new name at once. Logins, tokens and
        rooms stay, and the person is told. A former name stays reserved and leads to the account: in paths, at
        login, in a mention, and as `User` of a post. An account keeps at most 20.

        The leader then amends the stored messages. A stream tells them as `Changed`, and no hook or bot is
        called. Until that is done, `GET /users/{user}` has `Renaming`, and the account cannot be deleted (409
        `account_busy`).

        - `user`: The account's name, in any case.
        - `name`: At most 255 bytes of UTF-8.
        """
        await self._call("POST", f"/users/{_segment(user)}/rename", body={"Name": name})

    async def renew_bot_tokens(self, name: str) -> answers.Bot:
        """Replace both tokens of a bot, and its signing secret if it has one. `POST /team/bots/{user}/tokens`

        For administrators. An API token may not do this. The tokens are shown only once, and do not expire. The
        old ones end at once, and their sockets are closed.

        - `name`: The account's name, in any case.
        """
        _answer = await self._call("POST", f"/team/bots/{_segment(name)}/tokens", idempotent=False)
        return _answers.Bot.from_json(_answer)

    async def replace_certificates(self, *, revoke: bool | None = None) -> None:
        """Replace all certificates and their keys, now. `POST /team/certificates/replace`

        For administrators. The leader orders them after the answer, and `GET /team/certificates` shows how far it
        is. Without `Revoke`, the old ones stay valid until they expire. It also ends the pause after a restore.
        Let's Encrypt issues five certificates a week for a name.

        - `revoke`: For stolen keys: also change the ACME account, and revoke each certificate once it is
        replaced.
        """
        await self._call("POST", "/team/certificates/replace", body={"Revoke": revoke})

    async def replace_recovery_codes(self, password: str) -> tuple[str, ...]:
        """Replace your recovery codes. `POST /me/recovery-codes`

        It needs a login and the password, which counts for `--login-attempts`. The account gets a direct message
        about it.

        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        _answer = await self._call("POST", "/me/recovery-codes", body={"Password": password})
        return tuple(_answer["RecoveryCodes"])

    async def require_factor(self, required: Literal["administrators", "everybody", "nobody"]) -> answers.FactorRule:
        """Require a second factor of administrators, of everybody, or of nobody. `PUT /team/factors`

        For administrators. An API token may not do this. It holds at once: until such an account has a factor,
        its logins by password can only set one up (403 `factor_required`). API tokens, bots and logins by single
        sign-on go on working.

        - `required`: Who needs a second factor beside a password.
        """
        _answer = await self._call("PUT", "/team/factors", body={"Required": required})
        return _answers.FactorRule.from_json(_answer)

    async def restore_room(self, room: str) -> None:
        """Restore a room from the trash. `POST /rooms/{room}/restore`

        For administrators. It has its messages, members, settings and hooks again. 204 also if the room exists
        outside the trash.

        - `room`: Its name, or one of its `Aliases`.
        """
        await self._call("POST", f"/rooms/{_segment(room)}/restore")

    async def retry_hook(self, room: str, hook_id: int) -> None:
        """Retry a failing or stopped hook now. `POST /rooms/{room}/hooks/{id}/retry`

        For its creator, the room's owners and administrators.

        - `room`: Its name, or one of its `Aliases`.
        """
        await self._call("POST", f"/rooms/{_segment(room)}/hooks/{int(hook_id)}/retry")

    async def revoke_grant(self, grant_id: str) -> None:
        """Revoke a grant. `DELETE /team/grants/{id}`

        An API token may not do this. Members revoke their own tokens, hooks, invites and sign-on. Administrators
        revoke any grant, also after its maker was deleted. A bot loses its tokens or its request URLs, and an
        account is disabled.

        - `grant_id`: The grant's ID.
        """
        await self._call("DELETE", f"/team/grants/{_segment(grant_id)}")

    async def revoke_invite(self, invite_id: int) -> None:
        """Revoke an invite. `DELETE /invites/{id}`

        For administrators. With `Invites` of `/team/member-rights`, also for members and their own invites.

        - `invite_id`: The invite's ID.
        """
        await self._call("DELETE", f"/invites/{int(invite_id)}")

    async def room_reminders(self, room: str) -> list[answers.RoomReminder]:
        """The reminders that a room will get. `GET /rooms/{room}/reminders`

        For accounts that may read the room, except external people. A reminder is left out while whoever set it
        may not post there.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/reminders")
        return [_answers.RoomReminder.from_json(each) for each in _answer]

    async def room_settings(self, room: str) -> answers.RoomSettings:
        """A room's settings, such as its title. `GET /rooms/{room}/settings`

        - `room`: Its name, or one of its `Aliases`.
        """
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/settings")
        return _answers.RoomSettings.from_json({"RoomName": room} | _answer)

    async def run_command(
        self,
        room: str,
        command: str,
        text: str = '',
        *,
        thread: int | None = None,
        trigger: str | None = None,
    ) -> None:
        """Use a slash command. `POST /rooms/{room}/commands`

        For accounts. Nothing is posted, and the text is not stored. The bot may answer with a message, or with an
        `Ephemeral` frame of `/ws`. A repeated request runs the command again. It counts for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `command`: The command's name with its slash, such as `/deploy`.
        - `text`: What was typed after it. It has the limits of a message, but may be empty.
        - `thread`: A message of the thread in which the bot's answers should appear.
        - `trigger`: A random name. A form that the bot opens in return comes as a `View` frame with this
        `Trigger`.
        """
        room = await self.resolve_room(room)
        await self._call(
            "POST",
            f"/rooms/{_segment(room)}/commands",
            body={"Command": command, "Text": text, "Thread": thread, "Trigger": trigger},
            idempotent=False,
        )

    async def save(self, room: str, message_id: int, *, remind_at: datetime | Literal[""] | None = None) -> None:
        """Save a message for later. `PUT /me/saved/{room}/{id}`

        It stays on the list until it is removed, or the account may no longer read it. Repeating it changes
        nothing. It counts for `--post-rate`. The body is optional.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `remind_at`: Then a direct message reminds you of it. Such as `2030-12-01T09:00:00Z`. Without an offset,
        it is in the account's `TimeZone`; there, an hour that daylight saving skips counts as the next, and one
        that it repeats as the first. null removes the reminder. An empty text is sent as null.
        """
        room = await self.resolve_room(room)
        await self._call(
            "PUT",
            f"/me/saved/{_segment(room)}/{int(message_id)}",
            body={"RemindAt": _null_if_empty(remind_at)},
        )

    async def saved_in(self, room: str) -> tuple[int, ...]:
        """Which messages of a room the account has saved. `GET /me/saved/{room}`

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/me/saved/{_segment(room)}")
        return tuple(_answer)

    async def sections(self) -> tuple[answers.Section, ...]:
        """The sections into which the account has sorted its rooms. `GET /me/sections`

        `Section` in `PUT /me/rooms/{room}` creates one. It stays until it is removed, also without rooms.
        """
        _answer = await self._call("GET", "/me/sections")
        return tuple([_answers.Section.from_json(each) for each in _answer])

    async def set_active(self, active: bool) -> None:
        """Report whether the person is active in this tab. `PUT /me/activity`

        It holds for 90 s, and is not stored. While it holds for one of the account's logins, a message is pushed
        only if it stays unread for 60 s.
        """
        await self._call("PUT", "/me/activity", body={"Active": active})

    async def set_assistant_settings(self, oauth: bool) -> answers.AssistantSettings:
        """Turn OAuth for assistants on or off. `PUT /team/assistants`

        For administrators. While it is on, `/.well-known/oauth-authorization-server` lists OAuth's endpoints.
        Turning it off disconnects all assistants that have logged in that way.

        - `oauth`: Whether assistants can log in by OAuth.
        """
        _answer = await self._call("PUT", "/team/assistants", body={"OAuth": oauth})
        return _answers.AssistantSettings.from_json(_answer)

    async def set_audit_limit(self, max_days: int | None) -> None:
        """Set how long the audit log keeps its records. `PUT /team/audit-limit`

        For administrators. Older records are removed soon afterwards, and do not come back.

        - `max_days`: Records that are older than this many days are removed. `null`: they stay.
        """
        await self._call("PUT", "/team/audit-limit", body={"MaxDays": _null_if_none(max_days)})

    async def set_calls(
        self,
        *,
        url: str | None = None,
        built_in: bool | None = None,
        servers: Iterable[str] | None = None,
        secret: str | None = None,
        relay_only: bool | None = None,
        username: str | None = None,
        password: str | None = None,
    ) -> answers.CallSettings:
        """Choose the team's meeting service, or set up built-in calls. `PUT /team/calls`

        For administrators. What is left out stays as it is. The service must open a meeting for any new name, as
        Jitsi Meet does.

        - `url`: The meeting service's URL, such as `https://meet.example.org/{id}`. Each call puts 128 random
        bits in place of `{id}`. Empty: there is none.
        - `built_in`: Up to 8 people can talk in the page itself.
        - `servers`: STUN and TURN servers for built-in calls, such as `turn:turn.example.org:3478`.
        - `secret`: coturn's `static-auth-secret`. It replaces a fixed login. No answer, backup or export has it.
        - `relay_only`: Built-in calls go only through a TURN server, so participants do not learn each other's
        addresses.
        - `username`: The name of a fixed login at the TURN servers, as hosted services have. A new one needs
        `Password`.
        - `password`: The fixed login's password. Whoever joins a call gets it. No backup or export has it.
        """
        _answer = await self._call(
            "PUT",
            "/team/calls",
            body={
                "URL": url,
                "BuiltIn": built_in,
                "Servers": _names(servers),
                "Secret": secret,
                "RelayOnly": relay_only,
                "Username": username,
                "Password": password,
            },
        )
        return _answers.CallSettings.from_json(_answer)

    async def set_default_rooms(self, rooms: Iterable[str] | None) -> answers.DefaultRooms:
        """Choose the rooms in which new people start. `PUT /team/default-rooms`

        For administrators. It applies to accounts that are created afterwards, and to external people who become
        members. They also join the rooms of their invite. Bots and existing members keep their rooms.

        - `rooms`: Public rooms. `null`: new people start in all public rooms. An empty list: in none.
        """
        _answer = await self._call("PUT", "/team/default-rooms", body={"Rooms": _null_if_none(_names(rooms))})
        return _answers.DefaultRooms.from_json(_answer)

    async def set_hook_policy(
        self,
        *,
        enabled: bool | None = None,
        allowed: Iterable[str] | None = None,
        allow: Iterable[str] | None = None,
        deny: Iterable[str] | None = None,
    ) -> answers.HookPolicy:
        """Change the allow list, or turn outgoing hooks on or off. `PUT /hooks/outgoing`

        For administrators. Fields that are left out keep their values.

        - `enabled`: False after a restore. Turning it on skips unsent messages, and resumes incoming hooks.
        - `allowed`: Origins of receivers (`https://bot.example.org`), at first none. A name that leads to an
        internal address also needs that address or its network (10.0.0.0/24).
        - `allow`: Entries to add to `Allowed`. Unlike a whole list, this undoes no other request.
        - `deny`: Entries to remove from `Allowed`. Unlike a whole list, this undoes no other request.
        """
        _answer = await self._call(
            "PUT",
            "/hooks/outgoing",
            body={"Enabled": enabled, "Allowed": _names(allowed), "Allow": _names(allow), "Deny": _names(deny)},
        )
        return _answers.HookPolicy.from_json(_answer)

    async def set_hook_urgency(self, room: str, hook_id: int, *, urgent_for: str) -> None:
        """Choose the group that an incoming hook's critical alerts ring. `PUT /rooms/{room}/hooks/{id}/urgent`

        For its creator, the room's owners and administrators.

        - `room`: Its name, or one of its `Aliases`.
        - `urgent_for`: Incoming: a group of at most 10 people. A firing alert of Alertmanager or Grafana whose
        `severity` is `critical` or `page` is an urgent message for them, at most once in 4 hours. Empty: none.
        """
        await self._call("PUT", f"/rooms/{_segment(room)}/hooks/{int(hook_id)}/urgent", body={"UrgentFor": urgent_for})

    async def set_keep_on_devices(self, keep: bool) -> answers.TeamProfile:
        """Allow or forbid that the web client keeps recent messages on people's devices. `PUT /team/devices`

        For administrators. It sets one field of `PUT /team/settings`, and answers with the team's profile.

        - `keep`: The web client may keep recent messages on people's devices. At first `true`.
        """
        _answer = await self._call("PUT", "/team/devices", body={"KeepOnDevices": keep})
        return _answers.TeamProfile.from_json(_answer)

    async def set_link_preview_settings(
        self,
        *,
        on: bool | None = None,
        allowed: Iterable[str] | None = None,
        allow: Iterable[str] | None = None,
        deny: Iterable[str] | None = None,
    ) -> answers.LinkPreviewSettings:
        """Turn previews of links on or off, or allow internal sites. `PUT /team/link-previews`

        For administrators. Fields that are left out keep their values. Messages keep their previews, but those
        that were only fetched so far can no longer be posted.

        - `on`: Whether links get previews. False at first, and after a restore or an import.
        - `allowed`: Origins of the intranet (`https://wiki.example.org`), and the networks that their names lead
        to (10.0.0.0/24). Every member can read the titles, descriptions and pictures there. The list of hooks
        does not count.
        - `allow`: Entries to add to `Allowed`. Unlike a whole list, this undoes no other request.
        - `deny`: Entries to remove from `Allowed`. Unlike a whole list, this undoes no other request.
        """
        _answer = await self._call(
            "PUT",
            "/team/link-previews",
            body={"On": on, "Allowed": _names(allowed), "Allow": _names(allow), "Deny": _names(deny)},
        )
        return _answers.LinkPreviewSettings.from_json(_answer)

    async def set_mail_settings(
        self,
        *,
        sender: str | None = None,
        url: str | None = None,
        password: str | None = None,
        address: str | None = None,
        on: bool | None = None,
        texts: bool | None = None,
        per_minute: int | None = None,
    ) -> answers.MailSettings:
        """Set the mail server, or change how it is used. `PUT /team/mail`

        For administrators. An API token may not do this, because the mail server sees reset links. The first
        request needs `URL` and `From`, and turns mail on. Later, fields that are left out keep their values. The
        password is kept outside the log, so no backup or export has it.

        - `sender`: The sender's address. Its name is the team's.
        - `url`: `smtp://user:password@host:587`, which needs STARTTLS except to loopback, or `smtps://…:465`. It
        may end with `?tls=off` for a relay with a private address and no login, or with `?tenant=ID&client_id=ID`
        for OAuth at Microsoft 365, where the password is the client secret. Another URL needs the password again.
        - `password`: In place of one in `URL`, and not percent-encoded.
        - `address`: The web client's URL, for links. At first that of `--domain`, `--public-urls` or this
        request.
        - `on`: False after a restore. Messages from while it is off are not mailed, unless it was suspended.
        - `texts`: False: mails name only the writer and the room of a message.
        - `per_minute`: The most mails in a minute. At first 60. With Microsoft 365, it is at most 30.
        """
        _answer = await self._call(
            "PUT",
            "/team/mail",
            body={
                "From": sender,
                "URL": url,
                "Password": password,
                "Address": address,
                "On": on,
                "Texts": texts,
                "PerMinute": per_minute,
            },
        )
        return _answers.MailSettings.from_json(_answer)

    async def set_member_rights(
        self,
        *,
        invites: bool | None = None,
        emoji: bool | None = None,
    ) -> answers.MemberRights:
        """Let members invite people or add emoji. `PUT /team/member-rights`

        For administrators. Fields that are left out keep their values. An API token may not turn on `Invites`,
        because it may not invite.

        - `invites`: `false` also revokes all invites of members.
        """
        _answer = await self._call("PUT", "/team/member-rights", body={"Invites": invites, "Emoji": emoji})
        return _answers.MemberRights.from_json(_answer)

    async def set_my_mail(self, missed: bool) -> answers.MyMail:
        """Turn mails about what you missed on or off. `PUT /me/mail`

        - `missed`: Mentions and direct messages that stay unread are mailed.
        """
        _answer = await self._call("PUT", "/me/mail", body={"Missed": missed})
        return _answers.MyMail.from_json(_answer)

    async def set_my_room(
        self,
        room: str,
        *,
        back: bool | None = None,
        joined: bool | None = None,
        starred: bool | None = None,
        notify: Literal["all", "mentions", "nothing"] | None = None,
        read_id: int | None = None,
        section: str | None = None,
    ) -> events.MyRoom:
        """Join, leave, star or mute a room, move it to a section, or mark it as read. `PUT /me/rooms/{room}`

        Fields that are left out keep their values. A `ReadID` above the room's `LastID` means `LastID`. Requests
        with only a `ReadID` share one log entry per second and node, so they may wait that long; the others count
        for `--post-rate`. A record ends with its room, its account, or the membership in a private room. Their
        number has no limit.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `back`: `true`: accept a `ReadID` below the stored one, which marks messages as unread.
        - `joined`: Members of a private room have always joined it.
        - `notify`: Which messages cause a notification. A room that is set to `Notify` of `/me/settings` follows
        that.
        - `read_id`: Messages up to this ID are read. Initially, messages older than the account count as read.
        - `section`: The name of the account's section that has the room, of at most 60 characters. A new name
        creates a section, and an empty one takes the room out. Sockets hear of it with `sections=true`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "PUT",
            f"/me/rooms/{_segment(room)}",
            query={"back": back},
            body={"Joined": joined, "Starred": starred, "Notify": notify, "ReadID": read_id, "Section": section},
        )
        return _events.MyRoom.from_json(_answer)

    async def set_note(
        self,
        room: str,
        text: str,
        *,
        base: str | None = None,
        overwrite: bool | None = None,
    ) -> answers.Note:
        """Write, change or remove the note of a room. `PUT /rooms/{room}/note`

        For every account that may begin a message there. Changes to different lines are merged, and lines that
        two people add at one place are both kept. If both changed the same line, nothing is saved (409
        `note_conflict`). A change that the note already has is not made again, so a request can be repeated.

        A note notifies nobody, and earlier versions are not kept. It outlasts retention, and ends with its room.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `text`: The new Markdown, at most 16,384 bytes of UTF-8. Empty: no note.
        - `base`: The `Text` that you read and then changed. What others have changed since is kept.
        - `overwrite`: `true`, in place of `Base`: replace the note, whatever it says now.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "PUT",
            f"/rooms/{_segment(room)}/note",
            body={"Text": text, "Base": base, "Overwrite": overwrite},
        )
        return _answers.Note.from_json(_answer)

    async def set_password(self, user: str, password: str) -> None:
        """Set the password of an account. `PUT /users/{user}/password`

        For administrators. All its sessions end. From feature level 7 on, its other grants are suspended. `GET
        /users/{user}/grants` tells what else stops, and what goes on working. An API token cannot do this to an
        administrator.

        - `user`: The account's name, in any case.
        - `password`: 8 characters to 1 KiB of UTF-8.
        """
        await self._call("PUT", f"/users/{_segment(user)}/password", body={"Password": password})

    async def set_push_settings(
        self,
        *,
        on: bool | None = None,
        contact: str | None = None,
        allowed: Iterable[str] | None = None,
    ) -> answers.PushSettings:
        """Turn pushes on or off, or set their contact and the allowed services. `PUT /team/push`

        For administrators. Fields that are left out keep their values.

        - `on`: False after a restore. Turning it on skips unsent messages.
        - `contact`: The operator's address, for push services. Empty: the domain of the device's page.
        - `allowed`: Origins of push services, as for outgoing hooks; a host may begin with `*.`. At first those
        of Apple, Google, Microsoft and Mozilla.
        """
        _answer = await self._call("PUT", "/team/push", body={"On": on, "Contact": contact, "Allowed": _names(allowed)})
        return _answers.PushSettings.from_json(_answer)

    async def set_room_settings(
        self,
        room: str,
        *,
        title: str | None = None,
        archived: bool | None = None,
        announcements: bool | None = None,
        task_per_thread: bool | None = None,
    ) -> answers.RoomSettings:
        """Change a room's settings: give it a title, archive it, or keep it for announcements. `PUT
        /rooms/{room}/settings`

        For administrators, and for the room's owners. Fields that are left out keep their values. From the answer
        on, no node takes a post that the settings forbid. A direct room has no settings (403 `room_direct`). They
        end with their room, or when a private room becomes public.

        - `room`: Its name, or one of its `Aliases`.
        - `title`: Shown instead of the name. It then works wherever the name does, and so do former titles.
        Empty: none.
        - `archived`: The room is read and searched, and its messages can be deleted. Posts, edits, reactions,
        pins and topics get 403 `room_archived`.
        - `announcements`: Only owners, administrators and their hooks can post (403 `announcements_only`). All
        may reply and react.
        - `task_per_thread`: Each new message that is no reply becomes an open task, except calls and automatic
        mails.
        """
        _answer = await self._call(
            "PUT",
            f"/rooms/{_segment(room)}/settings",
            body={
                "Title": title,
                "Archived": archived,
                "Announcements": announcements,
                "TaskPerThread": task_per_thread,
            },
        )
        return _answers.RoomSettings.from_json({"RoomName": room} | _answer)

    async def set_settings(
        self,
        *,
        time_zone: str | None = None,
        quiet_from: str | None = None,
        quiet_to: str | None = None,
        paused_until: datetime | Literal[""] | None = None,
        quiet_days: Iterable[Literal["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]] | None = None,
        keywords: Iterable[str] | None = None,
        notify: Literal["all", "mentions", "nothing"] | None = None,
        name_in_muted: bool | None = None,
        sound: Literal["chime", "none", "system"] | None = None,
        language: str | None = None,
        browser_language: str | None = None,
        urgent_from: Literal["everybody", "nobody", "people"] | None = None,
    ) -> answers.Settings:
        """Change the account's settings. `PUT /me/settings`

        Fields that are left out keep their values. Other accounts see only the time zone.

        - `time_zone`: An IANA name, such as Europe/Berlin. Empty: none.
        - `quiet_from`: Such as `19:00`, in `TimeZone` or else UTC. From then until `QuietTo`, nothing rings.
        - `quiet_to`: When the quiet hours end. If it or `QuietFrom` is empty, there are none.
        - `paused_until`: Nothing rings before this time. null: no pause. An empty text is sent as null.
        - `quiet_days`: Nothing rings on these days, in `TimeZone`. Answers leave it out if there are none.
        - `keywords`: At most 50 words or phrases, of up to 50 characters and without commas. A later message that
        has one reaches the account as `@all` would. Case does not matter, and `*` at an end stands for any
        letters. Plurals and other forms count too, unless the keyword stands in quotation marks. Its accents
        matter there, and in short words.
        - `notify`: Which messages notify in rooms without their own choice, except direct ones. At first
        `mentions`.
        - `name_in_muted`: A mention by name reaches the account in muted rooms too.
        - `sound`: The sound of notifications. Only an open page plays `chime`. At first `system`.
        - `language`: The language of the web client, pushes and notices, such as `de`. `/web/languages.json`
        lists those with a translation. Empty, or any other: the browser's. Bots always get English.
        - `browser_language`: The language of pushes and notices without `Language`. The web client sets it to the
        browser's.
        - `urgent_from`: Whose urgent messages ring through quiet times and muted rooms. `people`: not those of
        hooks, bots, assistants and API tokens. A refused one arrives as a usual message, and its writer is told.
        At first `everybody`.
        """
        _answer = await self._call(
            "PUT",
            "/me/settings",
            body={
                "TimeZone": time_zone,
                "QuietFrom": quiet_from,
                "QuietTo": quiet_to,
                "PausedUntil": _null_if_empty(paused_until),
                "QuietDays": _names(quiet_days),
                "Keywords": _names(keywords),
                "Notify": notify,
                "NameInMuted": name_in_muted,
                "Sound": sound,
                "Language": language,
                "BrowserLanguage": browser_language,
                "UrgentFrom": urgent_from,
            },
        )
        return _answers.Settings.from_json(_answer)

    async def set_task(
        self,
        room: str,
        message_id: int,
        *,
        state: Literal["done", "open"] | None = None,
        assignee: str | None = None,
        replaces: str | None = None,
    ) -> answers.Task:
        """Make a message a task, or change its task. `PUT /rooms/{room}/messages/{id}/task`

        For a message that is no reply, and for every account that may post in the room. What is left out stays. A
        few seconds later, a direct message tells a new assignee, or those who wait that it is done. It counts for
        `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `state`: A new task is `open`.
        - `assignee`: An account that can read the room. null or empty: nobody. An empty text is sent as null.
        - `replaces`: The present assignee. Without it, changing somebody else's assignment gets 409 `task_taken`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "PUT",
            f"/rooms/{_segment(room)}/messages/{int(message_id)}/task",
            body={"State": state, "Assignee": _null_if_empty(assignee), "Replaces": replaces},
        )
        return _answers.Task.from_json(_answer)

    async def set_team_settings(
        self,
        *,
        keep_on_devices: bool | None = None,
        search_in_files: bool | None = None,
    ) -> answers.TeamSettings:
        """Change the team's settings. `PUT /team/settings`

        For administrators. Fields that are left out keep their values.

        - `keep_on_devices`: The web client may keep recent messages on people's devices. At first `true`.
        - `search_in_files`: The text of documents is read, so that search finds it. Turning this off erases what
        was read, and turning it on reads all files again. At first `true`.
        """
        _answer = await self._call(
            "PUT",
            "/team/settings",
            body={"KeepOnDevices": keep_on_devices, "SearchInFiles": search_in_files},
        )
        return _answers.TeamSettings.from_json(_answer)

    async def set_thread(
        self,
        room: str,
        message_id: int,
        *,
        back: bool | None = None,
        following: bool | None = None,
        read_id: int | None = None,
    ) -> answers.MyThread:
        """Follow a thread, leave it, or mark its replies as read or unread. `PUT /me/threads/{room}/{id}`

        `id` is any message of the thread. Fields that are left out keep their values. An account follows a thread
        by itself when it has written or is mentioned in the first message or in a reply. `Following` and `back`
        count for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        - `back`: `true`: follow the replies above `ReadID`, and mark them as unread.
        - `following`: Following begins with the next reply.
        - `read_id`: Replies up to this ID are read. A lower one needs `back`.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "PUT",
            f"/me/threads/{_segment(room)}/{int(message_id)}",
            query={"back": back},
            body={"Following": following, "ReadID": read_id},
        )
        return _answers.MyThread.from_json(_answer)

    async def set_time_back(self) -> None:
        """Set the chat's time back to that of the servers' clocks. `POST /team/time/set-back`

        For administrators. For the health problem `log_time_ahead`, and only if the clocks are right: later dates
        of accounts, members, invites and logins are moved back for good.
        """
        await self._call("POST", "/team/time/set-back", idempotent=False)

    async def set_topic(self, room: str, text: str) -> None:
        """Set or remove the topic of a room. `PUT /rooms/{room}/topic`

        For every account that may post there. The topic ends with its room, or when a private room becomes
        public.

        - `room`: Its name, or one of its `Aliases`.
        - `text`: One line of at most 1,000 bytes of UTF-8. Empty: none.
        """
        await self._call("PUT", f"/rooms/{_segment(room)}/topic", body={"Topic": text})

    async def set_writing_marks(self, marks: Literal["markdown", "slack"]) -> None:
        """Choose Markdown's or Slack's marks for the web client. `PUT /me/writing`

        Texts in the API are Markdown with either choice.

        - `marks`: With `slack`, the web client converts `*bold*` and `~struck~` to Markdown.
        """
        await self._call("PUT", "/me/writing", body={"Marks": marks})

    async def settings(self) -> answers.Settings:
        """The account's settings. `GET /me/settings`

        `Keywords` and each field after it is left out while it has its default, unless that is `true`.
        """
        _answer = await self._call("GET", "/me/settings")
        return _answers.Settings.from_json(_answer)

    async def sole_rooms(self, user: str) -> tuple[answers.SoleRoom, ...]:
        """The private rooms whose only member is this account. `GET /users/{user}/sole-rooms`

        For administrators. Deleting the account removes them with their messages, also from the trash.

        - `user`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/users/{_segment(user)}/sole-rooms")
        return tuple([_answers.SoleRoom.from_json(each) for each in _answer])

    async def start_answer(
        self,
        room: str,
        text: str = '',
        *,
        reply_to: int | None = None,
        thread_only: bool | None = None,
        require_thread: bool | None = None,
        key: str | None = None,
    ) -> int:
        """Begin a message that grows. `POST /rooms/{room}/answers`

        For bots. It posts a message whose `Streaming` is `open`, and notifies as any other. Sockets with
        `answers=true` get its further text. A bot has at most 100 open answers.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `text`: Markdown. It may be empty. All pieces together have the limits of a message.
        - `reply_to`: An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes.
        - `require_thread`: Refuses a `ReplyTo` that is 0, empty or false. One whose message is gone is always
        refused.
        - `key`: after `Unknown`, repeat the call with that error's `key`, and it takes effect once.
        """
        room = await self.resolve_room(room)
        _answer = await self._call(
            "POST",
            f"/rooms/{_segment(room)}/answers",
            body={"Text": text, "ReplyTo": reply_to, "ThreadOnly": thread_only, "RequireThread": require_thread},
            key=self._key(key),
        )
        _result: int = _answer["ID"]
        return _result

    async def start_call(self, room: str, *, key: str | None = None) -> str:
        """Start a call. `POST /rooms/{room}/calls`

        For accounts. It posts a message whose `Call` is a new meeting's URL. In a direct room, that rings.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `key`: after `Unknown`, repeat the call with that error's `key`, and it takes effect once.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("POST", f"/rooms/{_segment(room)}/calls", key=self._key(key))
        _result: str = _answer["URL"]
        return _result

    async def status(self) -> Mapping[str, Any]:
        """The members, and what this node knows of them. `GET /raft`

        Open until there is an administrator, then for administrators. The node asks the others, for at most
        500ms, for what only they know.
        """
        _answer = await self._call("GET", "/raft")
        _result: Mapping[str, Any] = _answer
        return _result

    async def stop_room_reminder(self, room: str, id: int) -> None:
        """Stop a room's reminder. `DELETE /rooms/{room}/reminders/{id}`

        For accounts that may post in the room, except external people. Whoever set it is told who stopped it, and
        keeps it with the `Error` `stopped`. Your own is deleted.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/rooms/{_segment(room)}/reminders/{int(id)}", idempotent=False)

    async def take_over_hook(self, user: str, hook_id: int) -> None:
        """Make a hook of this account your own. `POST /users/{user}/hooks/{id}/take-over`

        For administrators. An API token may not do this. In a private room, you must be a member. The hook keeps
        its URL and its secret, which its creator may still know.

        - `user`: The account's name, in any case.
        """
        await self._call("POST", f"/users/{_segment(user)}/hooks/{int(hook_id)}/take-over")

    async def team_profile(self) -> answers.TeamProfile:
        """The team's name and logo, and whether it is closed. `GET /team/profile`

        Also for guests with `--auth required`: the login page shows them.
        """
        _answer = await self._call("GET", "/team/profile")
        return _answers.TeamProfile.from_json(_answer)

    async def team_rooms(self) -> tuple[answers.TeamRoom, ...]:
        """All rooms, with their owners and figures. `GET /team/rooms`

        For administrators. Private rooms are included. Direct rooms and the trash are not.
        """
        _answer = await self._call("GET", "/team/rooms")
        return tuple([_answers.TeamRoom.from_json(each) for each in _answer])

    async def team_settings(self) -> answers.TeamSettings:
        """The team's settings. `GET /team/settings`

        For administrators. `GET /team/profile` shows some of them to everybody.
        """
        _answer = await self._call("GET", "/team/settings")
        return _answers.TeamSettings.from_json(_answer)

    async def test_device(self, device_id: int) -> answers.PushAnswer:
        """Push a test to a device, and tell what its service answered. `POST /me/devices/{id}/test`

        At most once in 2 s, also in quiet hours. 404 and 410 remove the device.

        - `device_id`: The device's ID.
        """
        _answer = await self._call("POST", f"/me/devices/{int(device_id)}/test", is_slow=True)
        return _answers.PushAnswer.from_json(_answer)

    async def test_mail(self, to: str | None = None) -> str:
        """Send a test mail, and wait for the mail server's answer. `POST /team/mail/test`

        For administrators. An API token may not do this, because the mail server sees reset links. The node that
        is asked sends it. A failure is 409 `mail_not_sent`, with the reason.

        - `to`: The address that gets the test. Missing: your own.
        """
        _answer = await self._call("POST", "/team/mail/test", body={"To": to}, idempotent=False, is_slow=True)
        _result: str = _answer["To"]
        return _result

    async def topic(self, room: str) -> str:
        """The topic of a room. `GET /rooms/{room}/topic`

        - `room`: Its name, or one of its `Aliases`.
        """
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/topic")
        _result: str = _answer["Topic"]
        return _result

    async def transfer_leadership(self, to: int | None = None) -> None:
        """Hand leadership over. `POST /raft/transfer`

        For administrators. `{"To":2}` names the voter. With `{}`, or without a body, it is the most up-to-date
        voter.

        - `to`: The number of the voter that is to lead. 0: the most up-to-date one.
        """
        await self._call("POST", "/raft/transfer", body={"To": to}, idempotent=False, is_slow=True)

    async def trash(self) -> tuple[Mapping[str, Any], ...]:
        """The deleted rooms that can be restored. `GET /team/trash`

        For administrators.
        """
        _answer = await self._call("GET", "/team/trash")
        return tuple(_answer)

    async def trash_room(self, room: str) -> None:
        """Delete a room so that it can be restored. `POST /rooms/{room}/trash`

        For administrators. Owners may delete their private room, too. For 7 days, the room is hidden from
        everybody, and posts to its name get 403 `room_in_trash`. Retention still applies to it. Then it is
        removed as by `DELETE /rooms/{room}`, which also removes it from the trash at once. Not for direct rooms.

        - `room`: Its name, or one of its `Aliases`.
        """
        await self._call("POST", f"/rooms/{_segment(room)}/trash")

    async def typing(self, room: str) -> None:
        """Tell the readers of a room that you are typing. `POST /rooms/{room}/typing`

        For accounts. The request is ignored within 3 s of your last one, and if you cannot see such a room.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        """
        room = await self.resolve_room(room)
        await self._call("POST", f"/rooms/{_segment(room)}/typing")

    async def unlink_user(self, user: str) -> None:
        """Unlink an account from its single sign-on identity. `DELETE /users/{user}/sign-on`

        For administrators. An API token may not do this. Its logins through the provider end. If that person
        signs on again, they get a new account, unless this one is external.

        - `user`: The account's name, in any case.
        """
        await self._call("DELETE", f"/users/{_segment(user)}/sign-on")

    async def unpin(self, room: str, message_id: int) -> None:
        """Unpin a message. `DELETE /rooms/{room}/pins/{id}`

        For every account that may write in the room. Repeating it changes nothing. It counts for `--post-rate`.
        204 also if there is no such message.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/rooms/{_segment(room)}/pins/{int(message_id)}")

    async def unsave(self, room: str, message_id: int) -> None:
        """Remove a message from the saved list. `DELETE /me/saved/{room}/{id}`

        204 also if it was not saved.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        await self._call("DELETE", f"/me/saved/{_segment(room)}/{int(message_id)}")

    async def urgent_addressees(self, room: str, message_id: int) -> tuple[answers.UrgentAddressee, ...]:
        """Who has seen an urgent message. `GET /rooms/{room}/messages/{id}/urgent`

        For its writer. A hook's message: for all who read the room, except external people. The list is empty if
        the message is not urgent, is from before an import or a restore, or is not among the newest 1,000.

        `room` may be an address, such as `@bob` or `#general`.

        - `room`: Its name, or one of its `Aliases`.
        - `message_id`: The message's ID.
        """
        room = await self.resolve_room(room)
        _answer = await self._call("GET", f"/rooms/{_segment(room)}/messages/{int(message_id)}/urgent")
        return tuple([_answers.UrgentAddressee.from_json(each) for each in _answer])

    async def usage(self) -> tuple[answers.MonthOfUse, ...]:
        """Active people and messages by month. `GET /team/usage`

        For administrators. Counting begins with version 0.7.0. A month's messages are counted from the moment at
        which the first person is active in it.
        """
        _answer = await self._call("GET", "/team/usage")
        return tuple([_answers.MonthOfUse.from_json(each) for each in _answer])

    async def use_shortcut(
        self,
        bot: str,
        name: str,
        *,
        message_id: int | None = None,
        room: str | None = None,
        trigger: str | None = None,
    ) -> None:
        """Use a bot's shortcut. `POST /me/bots/{user}/shortcuts`

        The `Bots` frame lists them. It waits for the bot, and is never kept for later: 409 `bot_offline` or
        `bot_silent`. A repeated request counts again. It counts for `--post-rate`.

        `room` may be an address, such as `@bob` or `#general`.

        - `bot`: The account's name, in any case.
        - `message_id`: An ID is an index in the Raft log, so IDs are unique, ascending and the same on all nodes.
        - `room`: With `ID`, for a shortcut on messages.
        - `trigger`: A random name. A form that the bot opens in return comes as a `View` frame with this
        `Trigger`.
        """
        room = room and await self.resolve_room(room)
        await self._call(
            "POST",
            f"/me/bots/{_segment(bot)}/shortcuts",
            body={"Name": name, "ID": message_id, "RoomName": room, "Trigger": trigger},
            idempotent=False,
        )

    async def user(self, user: str) -> answers.Account:
        """One account. `GET /users/{user}`

        For administrators.

        - `user`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/users/{_segment(user)}")
        return _answers.Account.from_json(_answer)

    async def user_hooks(self, user: str) -> tuple[answers.UserHook, ...]:
        """The hooks of an account, in all rooms. `GET /users/{user}/hooks`

        For administrators. They are suspended while the account is disabled, and end when it is deleted.

        - `user`: The account's name, in any case.
        """
        _answer = await self._call("GET", f"/users/{_segment(user)}/hooks")
        return tuple([_answers.UserHook.from_json(each) for each in _answer])

    async def writing_marks(self) -> str:
        """Which marks the account types in the web client. `GET /me/writing`"""
        _answer = await self._call("GET", "/me/writing")
        _result: str = _answer["Marks"]
        return _result
