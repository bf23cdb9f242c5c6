"""Makes a change of settings wait for the feature level that they need."""

from __future__ import annotations

from raftchat.chat.settings.setting import Json, Settings
from raftchat.server.core.services.services import Services


async def storable(services: Services, declared: type[Settings], values: Json) -> Json:
    """Return the values for a command that all nodes can parse. Raises Problem `upgrade_pending`.

    Below its level a setting has its default, so that value is left out: a client may send back what it has read.
    """
    fields = declared.fields()
    if any(fields[name].setting.level > services.replica.state.level for name in values):
        await services.wait_current()
    for name in declared().differences(values):
        await services.require_level(fields[name].setting.level)
    return {name: value for name, value in values.items() if fields[name].setting.level <= services.replica.state.level}
