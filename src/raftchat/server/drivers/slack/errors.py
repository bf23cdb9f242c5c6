"""Slack's errors, and which of them stands for each of our problems."""

from __future__ import annotations

from raftchat.server.core.http.problems import Problem

_NAMES = {
    "token_invalid": "invalid_auth",
    "login_required": "not_authed",
    "token_read_only": "missing_scope",
    "room_forbidden": "missing_scope",
    "room_not_found": "channel_not_found",
    "room_private": "channel_not_found",
    "room_in_trash": "channel_not_found",
    "room_is_person": "invalid_name_specials",
    "room_archived": "is_archived",
    "room_direct": "method_not_supported_for_channel_type",
    "announcements_only": "restricted_action_read_only_channel",
    "last_owner": "last_member",
    "account_not_found": "user_not_found",
    "account_disabled": "user_disabled",
    "recipient_disabled": "user_disabled",
    "users_invalid": "too_many_users",
    "message_not_found": "message_not_found",
    "thread_moved": "restricted_action",
    "message_empty": "no_text",
    "message_too_long": "msg_too_long",
    "answer_ended": "message_not_in_streaming_state",
    "answer_open": "streaming_state_conflict",
    "call_not_editable": "cant_update_message",
    "poll_closed": "not_reactable",
    "confirm_not_editable": "cant_update_message",
    "poll_not_editable": "cant_update_message",
    "bots_only": "not_allowed_token_type",
    "offer_too_large": "msg_blocks_too_long",
    "time_in_past": "time_in_past",
    "scheduled_not_found": "invalid_scheduled_message_id",
    "scheduled_due": "invalid_scheduled_message_id",
    "too_many_scheduled": "restricted_too_many",
    "topic_too_long": "too_long",
    "emoji_invalid": "invalid_name",
    "too_many_reactions": "too_many_reactions",
    "too_many_pins": "too_many_pins",
    "file_not_found": "file_not_found",
    "file_unknown": "file_not_found",
    "file_too_large": "file_upload_size_restricted",
    "too_many_uploads": "storage_limit_reached",
    "invalid_json": "invalid_json",
    "body_too_large": "request_too_large",
    "outcome_unknown": "fatal_error",
}
_BY_STATUS = {400: "invalid_arguments", 415: "invalid_post_type", 422: "invalid_arguments", 429: "ratelimited"}


class SlackError(Exception):
    """Becomes `{"ok":false,"error":name}`. `detail` goes into `response_metadata.messages`, which the clients show."""

    def __init__(self, name: str, detail: str = "") -> None:
        super().__init__(name)
        self.name, self.detail = name, detail


def invalid_argument(detail: str) -> SlackError:
    return SlackError("invalid_arguments", detail)


def name_of(problem: Problem | SlackError) -> str:
    if isinstance(problem, SlackError):
        return problem.name
    if name := _NAMES.get(problem.code) or _BY_STATUS.get(problem.status):
        return name
    if problem.retryable:
        return "service_unavailable"
    return "restricted_action" if problem.status < 500 else "internal_error"
