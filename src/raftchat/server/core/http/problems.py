"""Every error a client can get, as RFC 9457 problem details with a stable `code` and a `retryable` flag."""

from __future__ import annotations

from collections.abc import Iterable
from http import HTTPStatus
from typing import Any

import orjson

from raftchat.chat.accounts.accounts import ACCOUNTS_MAX, SESSIONS_MAX
from raftchat.chat.bots.bots import BOTS_MAX
from raftchat.chat.conversation._render import EMOJI_PER_MESSAGE_MAX
from raftchat.chat.conversation.store import EMOJI_MAX
from raftchat.chat.errors import ErrorValue, Refused, filled
from raftchat.config import KIB, Config
from raftchat.ipc.outcome import Failure
from raftchat.server.core.http.security import Headers

CONTENT_TYPE = b"application/problem+json"
RETRY_AFTER_S = 1
"""An election takes one to two election timeouts (dissertation 9.3), so the next try may well succeed."""


class Kind:
    def __init__(self, status: int, retryable: bool, meaning: str, **values: ErrorValue) -> None:
        self.status = status
        self.retryable = retryable
        """Sending the same request again, unchanged, is safe and may succeed."""
        self.meaning = filled(meaning, values)
        """The text in the reference, and the default `detail` of a problem."""
        self.values = values
        """The values of a problem that has `meaning` as its `detail`."""


_LIMITS = Config()


KINDS = {
    "bad_request": Kind(400, False, "The request is not HTTP/1.1, or does not have exactly one `Host`."),
    "incomplete_request": Kind(400, False, "The connection ended before the request did."),
    "invalid_json": Kind(400, False, "The body or frame is not JSON in UTF-8. Lone surrogates are refused, too."),
    "invalid_form": Kind(400, False, "The body is not the multipart/form-data that its Content-Type announces."),
    "invalid_path": Kind(
        400, False, "A part of the path is not percent-encoded UTF-8, or not a number where it should be one."
    ),
    "invalid_query": Kind(
        400, False, "A query parameter is wrong, given twice, or unknown to a request that changes something."
    ),
    "invalid_search": Kind(400, False, "The search is empty, too long, or has a wrong operator or time zone."),
    "invalid_key": Kind(
        400,
        False,
        f"The `Idempotency-Key` is not 1 to {_LIMITS.key_size_max_bytes} visible ASCII characters, or is given twice.",
    ),
    "login_required": Kind(401, False, "The request needs a token."),
    "login_failed": Kind(401, False, "There is no account of that name with that password."),
    "name_registered": Kind(
        401, False, "The name, or one that looks like it, belongs to an account: log in, or choose another."
    ),
    "token_invalid": Kind(401, False, "The token expired or was revoked before the request took effect. Log in."),
    "auth_open": Kind(
        403,
        False,
        "These nodes run with `--auth open`, where names prove nothing: nobody may do this, logged in or not.",
    ),
    "loopback_only": Kind(
        403, False, "There is no administrator yet: this needs the setup link, or a command on the node's machine."
    ),
    "factor_required": Kind(403, False, "The team requires a second factor. Set one up in the web client to go on."),
    "not_for_bots": Kind(403, False, "A bot has no password, role, further token or device."),
    "not_for_externals": Kind(403, False, "External people create no rooms or hooks, and add nobody to a public room."),
    "not_author": Kind(
        403,
        False,
        "Only the account that posted a message may edit it. Owners of its room and administrators may delete it as"
        " well.",
    ),
    "account_disabled": Kind(403, False, "This account is disabled."),
    "recipient_disabled": Kind(403, False, "Nobody would read this direct message: the other accounts are disabled."),
    "hook_off": Kind(403, False, "The chat was restored, and no administrator has turned hooks on since."),
    "address_not_allowed": Kind(403, False, "No administrator has allowed outgoing hooks to send to this origin."),
    "admin_only": Kind(403, False, "Only administrators may do this."),
    "api_token": Kind(403, False, "An API token may not do this: it needs a login with a password."),
    "origin_forbidden": Kind(
        403, False, "Pages of this origin may not do this, or the request has a cookie and no `Origin`."
    ),
    "registration_closed": Kind(
        403, False, "In a closed team, and with `--auth required`, administrators create or invite the accounts."
    ),
    "setup_invalid": Kind(403, False, "This is not the setup link of this chat. Each node logs the link at its start."),
    "setup_done": Kind(403, False, "The setup link is no longer valid: this chat has an administrator."),
    "invite_invalid": Kind(403, False, "This invite link is incomplete, or was revoked. Ask for a new one."),
    "invite_expired": Kind(403, False, "This invite link has expired. Ask for a new one."),
    "invite_used_up": Kind(403, False, "This invite link is used up. Ask for a new one."),
    "owner_external": Kind(409, False, "An external person cannot own a public room or a group."),
    "owner_only": Kind(403, False, "Only owners of this room, and administrators, may do this."),
    "room_in_trash": Kind(403, False, "This room was deleted. Its name is reserved while it can be restored."),
    "room_archived": Kind(403, False, "This room is archived. It can be read, but not written in."),
    "announcements_only": Kind(403, False, "Only owners and administrators begin messages here. Everybody may reply."),
    "room_direct": Kind(403, False, "A direct room keeps its people: nobody joins or leaves, and it stays private."),
    "token_read_only": Kind(403, False, "This token is read-only: it changes nothing."),
    "room_forbidden": Kind(403, False, "The token is for other rooms."),
    "room_private": Kind(
        403, False, "A private room has this name: ask one of its owners to add you, or choose another name."
    ),
    "user_not_yours": Kind(403, False, "`User` must be the name of your account, or be missing."),
    "account_not_found": Kind(404, False, "There is no such account."),
    "session_not_found": Kind(404, False, "There is no such session, or it has ended."),
    "bot_not_found": Kind(404, False, "There is no bot of that name."),
    "invite_not_found": Kind(404, False, "There is no such invite."),
    "hook_not_found": Kind(404, False, "There is no such hook, or it was removed."),
    "not_found": Kind(404, False, "There is nothing at this path."),
    "not_a_member": Kind(404, False, "The account is not in the room."),
    "room_not_found": Kind(404, False, "There is no room of this name, or it is private and you are not in it."),
    "message_not_found": Kind(404, False, "There is no such message in the room."),
    "file_not_found": Kind(404, False, "There is no such file, it was removed, or you may not read its room."),
    "member_not_found": Kind(404, False, "The cluster has no such member."),
    "method_not_allowed": Kind(405, False, "The path does not take this method; `Allow` has those that it takes."),
    "request_timeout": Kind(
        408, True, f"Head and body did not arrive within {_LIMITS.request_header_timeout_ms // 1000} s."
    ),
    "member_exists": Kind(409, False, "The node is a member already."),
    "join_by_certificate": Kind(
        409, False, "These members use `--peer-cert`, which a token cannot provide. Use `raft-chat member add`."
    ),
    "join_token_unknown": Kind(
        403, False, "It does not know this join token, which is too old or from before a restore. Make a new one."
    ),
    "join_token_used": Kind(
        403,
        False,
        "This join token is used. Make one for each server. The node that used it needs its own --data-dir. If that is "
        "lost, make a token with `raft-chat member invite --replace ID`.",
    ),
    "join_token_expired": Kind(403, False, "This join token is older than an hour. Make a new one."),
    "join_token_revoked": Kind(403, False, "The maker of this join token is no longer an administrator."),
    "join_unreachable": Kind(409, False, "The cluster cannot connect to the server that wants to join."),
    "member_not_replaceable": Kind(409, False, "This member is up, or another server has already replaced it."),
    "turn_unavailable": Kind(409, True, "Another node is restarting, or the others cannot do without this one yet."),
    "version_failed": Kind(409, False, "This version did not get ready on another node."),
    "url_in_use": Kind(409, False, "Another member is at this URL."),
    "key_reused": Kind(
        409, False, "This idempotency key was used for another message, or in another room. Nothing was posted."
    ),
    "team_not_closed": Kind(
        409, False, "External people need a closed team, or they could read all public rooms as guests. Close it first."
    ),
    "auth_required": Kind(
        409,
        False,
        "This node has `--auth required` or `--domain`, which keeps the team closed. Restart all nodes with"
        " `--auth optional` first.",
    ),
    "externals_exist": Kind(
        409, False, "The team has external people or invites for them. Disable or revoke these before you open it."
    ),
    "not_external": Kind(409, False, "This is only for external people. Others leave a public room by themselves."),
    "access_ended": Kind(409, False, "This account's access has ended. Give its role a later end, or none, first."),
    "last_admin": Kind(409, False, "There must be an administrator: make somebody else one first."),
    "last_owner": Kind(
        409, False, "A room with members needs an owner: make somebody else one first, or remove the room."
    ),
    "room_in_use": Kind(409, False, "This is a public room, and in use: only an administrator may make it private."),
    "room_not_empty": Kind(
        409, False, "Private messages and notes cannot become public: remove the room first, then make the name public."
    ),
    "name_taken": Kind(409, False, "This name, or one that looks like it, is taken."),
    "password_changed": Kind(409, False, "The password was changed meanwhile. Log in with the new one."),
    "token_in_use": Kind(409, False, "This token is in use already."),
    "too_many_accounts": Kind(409, False, "The limit of {max:,} accounts is reached.", max=ACCOUNTS_MAX),
    "command_taken": Kind(409, False, "Another bot has one of these slash commands."),
    "too_many_bots": Kind(409, False, "The team has {max:,} bots.", max=BOTS_MAX),
    "too_many_invites": Kind(409, False, "The cluster has reached its limit of valid invites: revoke one first."),
    "too_many_hooks": Kind(409, False, "The room, this account or the cluster has reached its limit of hooks."),
    "too_many_pins": Kind(409, False, "This room has reached its limit of pins: remove one first."),
    "poll_closed": Kind(409, False, "This poll is closed. Its votes cannot change."),
    "too_many_reactions": Kind(
        409, False, f"This message has {EMOJI_PER_MESSAGE_MAX} different emoji, or has reached its limit of reactions."
    ),
    "conversation_full": Kind(409, False, f"The cluster has {EMOJI_MAX:,} different emoji in use."),
    "too_many_private_rooms": Kind(409, False, "This account has reached its limit of private or direct rooms."),
    "too_many_rooms": Kind(409, False, "The cluster has reached its limit of created rooms, or its `MaxRooms`."),
    "too_many_tokens": Kind(
        409, False, "This account has {max} API tokens, which is the limit: revoke one first.", max=SESSIONS_MAX
    ),
    "too_many_uploads": Kind(409, False, "The account or the cluster has too many uploads that are not posted yet."),
    "files_not_copied": Kind(
        409,
        True,
        "The other voters still lack files. `Members` of `GET /raft` tells how many.",
    ),
    "last_voter": Kind(409, False, "The node is the only voter: without it nothing could be committed any more."),
    "upgrade_pending": Kind(
        409,
        True,
        "Not every member runs a version that has this feature, or one is unreachable. `raft-chat status` says which.",
    ),
    "not_a_voter": Kind(409, False, "The node is a learner, and only voters lead."),
    "already_voter": Kind(409, False, "The node is a voter already."),
    "already_learner": Kind(409, False, "The node is a learner already."),
    "not_caught_up": Kind(409, True, "The learner cannot vote yet; `detail` says why."),
    "change_in_progress": Kind(409, True, "Another change of the members is not committed yet."),
    "change_refused": Kind(409, False, "The leader refused the change; `detail` says why."),
    "would_lose_quorum": Kind(409, True, "After this change, too few voters would be reachable for a majority."),
    "transfer_failed": Kind(409, True, "The other voter does not answer, has a full disk, or did not take over."),
    "file_gone": Kind(410, False, "No node has an intact copy of this file. Only a backup can bring it back."),
    "body_too_large": Kind(
        413,
        False,
        f"The body is above {_LIMITS.body_size_max_bytes // KIB} KiB, or {_LIMITS.hook_body_size_max_bytes >> 20} MiB"
        " for a hook. It is refused before it is read.",
    ),
    "file_too_large": Kind(413, False, "The file is above `--max-upload`, `MaxFileBytes`, or the limit for pictures."),
    "body_encoded": Kind(415, False, "The body is compressed, by its `Content-Encoding`: send it as it is."),
    "json_required": Kind(415, False, "With a cookie, the body has to be sent as application/json."),
    "range_not_satisfiable": Kind(416, False, "The `Range` begins after the end of the file."),
    "invalid_body": Kind(
        422,
        False,
        "The body is JSON, and a field of it is missing or wrong.\n\n"
        "`code` names the field and its fault. Most fields have codes that end in `_missing`, `_wrong_type` and"
        " `_invalid`, such as `archived_wrong_type`. These are the codes with further checks or other names:\n\n"
        "- a post: `message_…` or `room_…` with `missing`, `wrong_type`, `empty`, `too_long`, `nul` or"
        " `invalid_utf8`;\n"
        "- its files: `files_invalid`, `files_too_many`, `file_name_invalid`;\n"
        "- a poll: `question_…` and `options_…` with `missing`, `wrong_type` or `invalid`; `multiple_wrong_type`;\n"
        "- a room: `users_invalid`, `people_invalid`, `keep_invalid`;"
        " `topic_…` and `title_…` with `too_long` or `control_character`;"
        " `title_invisible_character`;\n"
        "- a note: `note_too_long`, `note_control_character`, `base_missing`, `base_invalid`;\n"
        "- your own rooms: `notify_invalid`, `read_id_invalid`, `notification_invalid`;\n"
        "- an account: `password_…` with `missing`, `wrong_type`, `too_short` or `too_long`; `newpassword_…`;\n"
        "- a profile and settings: `profile_character`, `profile_too_long`, `email_invalid`, `time_zone_unknown`,"
        " `quiet_invalid`, `quiet_days_invalid`, `paused_until_invalid`, `too_many_keywords`, `keyword_invalid`,"
        " `sound_invalid`, `marks_invalid`;\n"
        "- a role: `until_invalid`;\n"
        "- a token: `label_…` with `too_long`, `control_character` or `invisible_character`; `rooms_…`,"
        " `expires_in_invalid`;\n"
        "- the team and invites: `name_…`, `setup_…`, `invite_…`, `closed_invalid`, `uses_invalid`, `address_…`;\n"
        "- a hook or a bot: `target_…`, `word_…`, `allowed_invalid`, `commands_invalid`, `shortcuts_invalid`,"
        " `manifest_invalid`, `layout_invalid`, `layout_too_large`;\n"
        "- pushes: `endpoint_…`, `keys_invalid`, `page_invalid`, `contact_invalid`;\n"
        "- mail: `url_invalid`, `from_…`, `to_…`, `email_invalid`, `language_invalid`;\n"
        "- a retention policy: `retention_…` with `unknown_member`, `wrong_type`, `invalid` or `out_of_range`;\n"
        "- the audit log's limit: `max_days_invalid`;\n"
        "- the body as a whole: `body_wrong_type`, `body_unknown_member`.",
    ),
    "room_is_person": Kind(
        422, False, "No room has this name, which means a person. `POST /direct` gives the room for a direct message."
    ),
    "channel_is_person": Kind(
        422,
        False,
        "The payload's `channel` names a person, but others can read the hook's room. For a direct message, run"
        " `raft-chat post @NAME`, or create a hook in the room that `POST /direct` gives.",
    ),
    "channel_is_private": Kind(
        422, False, "The payload's `channel` names a private room that is not the hook's. Create a hook in that room."
    ),
    "room_lookalike": Kind(
        422, False, "No room has this name. It is a title, resembles your private room's, or is a new name with `#`."
    ),
    "invalid_name": Kind(
        422,
        False,
        "The name of a room or user is not allowed. `code` is one of `room_…` or `user_…` with `missing`, `wrong_type`,"
        " `empty`, `too_long`, `control_character`, `invisible_character`, `nul`, `slash`, `dot`, `space`,"
        " `mixed_scripts`.",
    ),
    "emoji_invalid": Kind(422, False, "A reaction is neither exactly one emoji, nor `:name:` of one of the team's."),
    "file_unknown": Kind(422, False, "You neither uploaded this file within a day, nor may you read it: upload it."),
    "picture_invalid": Kind(422, False, "The body is not a PNG, JPEG, GIF or WebP."),
    "url_invalid": Kind(422, False, "The body is not the new member's peer URL, as `http://10.0.0.4:12379`."),
    "transfer_invalid": Kind(422, False, 'The body is not JSON like `{"To":2}`.'),
    "upgrade_required": Kind(426, False, "`/ws` is a WebSocket."),
    "too_many_connections": Kind(429, True, "The address has too many connections: see `--connections-per-address`."),
    "too_many_logins": Kind(429, True, "Too many wrong passwords: see `--login-attempts`."),
    "too_many_posts": Kind(429, True, "Too many posts of the account or address: see `--post-rate`."),
    "too_many_registrations": Kind(429, True, "Too many new accounts from the address: see `--registrations`."),
    "head_too_large": Kind(
        431, False, f"The head of the request is above {_LIMITS.request_head_max_bytes // KIB} KiB."
    ),
    "internal_error": Kind(500, False, "Internal server error. The server's log has the details."),
    "no_leader": Kind(503, True, "No leader is known: an election is under way, or a majority is not reachable."),
    "not_committed": Kind(
        503, True, "The leader changed before the message was committed. It was not posted and will not be."
    ),
    "not_applied": Kind(
        503,
        True,
        "The node is behind: it does not know current names and rooms yet, or has not applied `min_index`. Ask another"
        " node.",
    ),
    "not_ready": Kind(503, True, "The node has not read its log, knows no leader, or is behind; `detail` says which."),
    "raft_process_silent": Kind(
        503, True, f"The Raft process did not answer `/raft` within {_LIMITS.status_timeout_ms // 1000} s."
    ),
    "outcome_unknown": Kind(
        503,
        False,
        "The message was handed to the cluster, but no decision came in time. It may be posted, now or later: look for"
        " it in the room before posting it again.",
    ),
    "outcome_unknown_keyed": Kind(
        503,
        True,
        "The message was handed to the cluster, but no decision came in time. Send it again with the same key, to any"
        " node.",
    ),
    "overloaded": Kind(503, True, "More is being posted than a majority of the nodes can store."),
    "lists_busy": Kind(503, True, "Too many requests for lists of rooms or accounts wait on this node."),
    "search_busy": Kind(503, True, "The node is running too many searches."),
    "uploads_busy": Kind(503, True, "The node is receiving too many uploads at once."),
    "file_not_stored": Kind(503, True, "A majority of the nodes did not confirm the file. Nothing was posted."),
    "file_unavailable": Kind(503, True, "No reachable node has an intact copy of this file."),
    "passwords_busy": Kind(503, True, "The node has too many password checks waiting."),
    "shutting_down": Kind(503, True, "This node is shutting down. Post to another one."),
    "too_many_sockets": Kind(503, True, f"A worker has at most {_LIMITS.sockets_max:,} WebSockets."),
    "unreadable": Kind(503, False, "This node cannot read its log; its error output says why. Ask another node."),
    "disk_full": Kind(
        507,
        True,
        "The disk of this node is full, or the disks of a majority are. Reads still work. Posts work again once"
        " there is space, and perhaps on another node.",
    ),
}
"""Three keys are never sent as codes. `invalid_body` and `invalid_name` stand for the finer codes of `chat.commands`,
and `outcome_unknown_keyed` stands for `outcome_unknown`."""


def declare(code: str, kind: Kind) -> None:
    """Add a code that only one feature raises, from that feature's module."""
    assert code not in KINDS, f"{code} is declared already"
    KINDS[code] = kind


class Problem(Exception):
    def __init__(
        self,
        code: str,
        detail: str = "",
        *,
        kind: str | None = None,
        headers: Iterable[tuple[bytes, bytes]] = (),
        **values: ErrorValue,
    ) -> None:
        """`detail`: by default the kind's meaning. `kind`: the key in KINDS, if it differs from `code`. `headers`:
        additional response headers. `values` fill the detail and are served beside it, like those of `Refused`."""
        declared = KINDS[kind or code]
        self.status, self.retryable, self.code = declared.status, declared.retryable, code
        self.detail = filled(detail, values) or declared.meaning
        self.values = values if detail else declared.values | values
        super().__init__(self.detail)
        self._headers = list(headers)

    def headers(self) -> Headers:
        headers = [(b"content-type", CONTENT_TYPE), (b"cache-control", b"no-store"), *self._headers]
        if self.status == 401:
            headers.append((b"www-authenticate", b"Bearer"))  # RFC 9110 section 11.6.1, RFC 6750 section 3
        # No Retry-After unless retryable: the request could take effect twice.
        if self.retryable and self.status in (503, 507) and b"retry-after" not in dict(self._headers):
            headers.append((b"retry-after", b"%d" % RETRY_AFTER_S))
        return headers

    def in_frame(self) -> dict[str, Any]:
        """The problem as the `Error` member of a WebSocket frame."""
        members = {"status": self.status, "code": self.code, "detail": self.detail, "retryable": self.retryable}
        return members | {"values": self.values} if self.values else members

    def body(self) -> bytes:
        return orjson.dumps(
            {
                "type": "about:blank",
                "title": HTTPStatus(self.status).phrase,
                "status": self.status,
                "detail": self.detail,
                "code": self.code,
                "retryable": self.retryable,
            }
            | ({"values": self.values} if self.values else {})
        )


def as_problem(error: Refused, kind: str | None = None) -> Problem:
    problem = Problem(error.code, error.detail, kind=kind)
    problem.values = error.values  # The detail is filled already.
    return problem


def refused_name(error: Refused) -> Problem:
    return as_problem(error, "invalid_name")


def refused_body(error: Refused) -> Problem:
    return as_problem(error, "invalid_body")


_FAILURES = {
    Failure.NOT_COMMITTED: "not_committed",
    Failure.UNKNOWN: "outcome_unknown",
    Failure.NO_LEADER: "no_leader",
    Failure.OVERLOADED: "overloaded",
    Failure.DISK_FULL: "disk_full",
    Failure.SHUTTING_DOWN: "shutting_down",
    Failure.KEY_REUSED: "key_reused",
    **{failure: failure.name.lower() for failure in Failure if failure.is_refusal},
}


_CHANGE_DETAILS = {
    Failure.NOT_COMMITTED: "The leader changed before this was committed. It was not done and will not be.",
    Failure.UNKNOWN: "The change was handed to the cluster, but no decision came in time. It may be done, now or "
    "later: look before asking for it again.",
    Failure.OVERLOADED: "More is waiting than a majority of the nodes can store.",
    Failure.DISK_FULL: "The disk of this node is full, or the disks of a majority are. Retry the change "
    "once there is space, or try another node.",
    Failure.SHUTTING_DOWN: "This node is shutting down. Ask another one.",
}


def failed_post(failure: Failure, *, keyed: bool = False) -> Problem:
    """`keyed`: the post has an idempotency key, so a retry is safe whatever the outcome was."""
    if keyed and failure is Failure.UNKNOWN:
        return Problem("outcome_unknown", kind="outcome_unknown_keyed")
    if failure is Failure.BAD:
        return Problem("internal_error", "The log rejected the encoding of this record.")
    return Problem(_FAILURES[failure])


def failed_change(failure: Failure) -> Problem:
    """The problem for a failed administrative command. The codes are the same as for posts."""
    problem = failed_post(failure)
    return Problem(problem.code, _CHANGE_DETAILS.get(failure, problem.detail))


def refused_command(reason: str) -> Problem:
    """The problem for a command on accounts, private rooms or messages that was rejected when it was applied."""
    if reason == "forbidden":
        return Problem("admin_only", "The account that requested this is no longer an administrator.")
    return Problem(reason)


def upgrade_pending() -> Problem:
    return Problem(
        "upgrade_pending",
        "Not every node of the cluster runs a version that supports this, or one is unreachable. "
        "`raft-chat status` says which.",
    )


def unreadable() -> Problem:
    return Problem("unreadable")


def no_leader() -> Problem:
    return failed_post(Failure.NO_LEADER)


def internal_error() -> Problem:
    return Problem("internal_error")
