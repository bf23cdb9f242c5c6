"""`chat.postEphemeral`."""

from __future__ import annotations

from raftchat.server.core.actions.slash_commands import show_to
from raftchat.server.drivers.slack.drafts import linked_files, payload_of, required_draft
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.methods.chat import destination, reply_of
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method


@method("chat.postEphemeral", writes=True, errors={"account_not_found": "user_not_in_channel"})
async def _post_ephemeral(call: Call) -> Json:
    services, user = call.services, call.text("user", required=True)
    room = await destination(call, call.text("channel", required=True))
    if not call.session.account.is_bot:
        # A person could write to anybody without a trace, also in a room for announcements.
        raise SlackError("not_allowed_token_type", "Only a bot can send ephemeral messages.")
    draft = await required_draft(call, room, payload_of(call))
    if linked_files(call, room, draft):
        call.warn("file_not_shared", "The link leads to a file that is not posted in this room.")
    if (person := call.person(user)) is None:
        raise SlackError("user_not_in_channel")
    reply = reply_of(call, room)
    await show_to(services, call.writer, room, person, draft, reply.parent if reply else 0)
    return {"message_ts": f"{services.time_ms() / 1000:.6f}"}
