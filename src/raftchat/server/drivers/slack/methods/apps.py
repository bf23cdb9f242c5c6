"""`apps.connections.open`: the URL of a socket for a bot's events (`socket_mode/`)."""

from __future__ import annotations

from urllib.parse import urlencode

from raftchat.chat.bots.bot_passes import IssuePass
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import digest_of
from raftchat.server.core.actions.slash_commands import new_secret
from raftchat.server.core.actions.writers import admit
from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method


@method("apps.connections.open", own_token=True)
async def _open_connection(call: Call) -> Json:
    """Slack's clients send no token with the handshake. So the URL has a ticket, spent before a proxy logs it."""
    services = call.services
    if not call.token.startswith("xapp-"):
        raise SlackError("not_allowed_token_type")
    if (bot := services.replica.state.bots.by_app_token(digest_of(call.token.encode()))) is None:
        raise SlackError("invalid_auth")
    admit(services, Caller(bot.session, call.caller.address))
    ticket, digest = new_secret(services)
    await commit_account_change(services, bot.session, IssuePass(digest, bot.id).command())
    # Slack's client for Python leaves the port out of the handshake's `Host`, and the socket's events have URLs.
    query = urlencode({"base": call.base_url, "ticket": ticket})
    return {"url": f"ws{call.base_url.removeprefix('http')}/slack/socket?{query}"}
