"""The client's calls about assistants that log in by OAuth."""

from __future__ import annotations

from dataclasses import dataclass

from raftchat.client.connection import Connection


@dataclass(frozen=True, slots=True)
class AssistantSettings:
    oauth: bool
    url: str
    """What people give their assistant, by the address that this client uses."""
    connected: int
    """How many assistants people have connected by OAuth."""


class AssistantCalls(Connection):
    async def assistant_settings(self) -> AssistantSettings:
        """Whether assistants can log in by OAuth. For administrators."""
        answer = await self._get("/team/assistants")
        return AssistantSettings(answer["OAuth"], answer["URL"], answer["Connected"])

    async def set_assistant_settings(self, *, oauth: bool) -> None:
        """Turn OAuth on or off. Off disconnects all assistants that have logged in that way. For administrators."""
        await self._request("PUT", "/team/assistants", json={"OAuth": oauth})
