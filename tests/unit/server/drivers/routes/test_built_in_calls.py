"""Built-in calls as programs meet them: the line by REST, MCP and Slack's API."""

import pytest

from raftchat.server.drivers.slack import ids
from tests.support.server.calls import office
from tests.unit.server.social_team import team

__all__ = ["office", "team"]

FORGED = {"BuiltInCall": {"State": "open"}}


@pytest.mark.slow
def test_programs_read_a_line_as_text_and_can_neither_edit_nor_forge_one(office, team):
    def slack(method, **arguments):
        channel = ids.channel_id(team.state, b"vault")
        return team.ask("POST", f"/slack/api/{method}", team.zoe, {"channel": channel, **arguments}).json()

    def tool(name, **arguments):
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": name, "arguments": arguments}}
        return team.ask("POST", "/mcp", team.zoe, call).json()

    tabs = office.tab("zoe").join(), office.tab("yan").join()
    office.noted(2)
    for tab in tabs:
        tab.leave()
    line = office.last_line()
    in_slack = slack("conversations.history")["messages"][0]
    in_mcp = tool("read_room", RoomName="vault")["result"]["structuredContent"]["Messages"][-1]
    assert in_slack["text"].endswith("Call: zoe, yan · 0 s")
    assert (in_mcp["Message"], "edited" in in_slack, "EditedAt" in in_mcp) == ("📞 Call: zoe, yan · 0 s", False, False)

    assert slack("chat.update", ts=in_slack["ts"], text="other")["error"] == "cant_update_message"
    assert slack("chat.postMessage", text="forged", **FORGED)["ok"]
    assert "BuiltInCall" in str(tool("post", RoomName="vault", Message="forged", **FORGED))
    id = team.ask("POST", "/rooms/vault", team.zoe, {"Message": "forged", **FORGED}).json()["ID"]
    team.ask("PATCH", f"/rooms/vault/messages/{id}", team.zoe, {"Message": "again", **FORGED}).raise_for_status()
    assert (office.lines(), team.state.built_in_calls.lines) == ([line], {})
