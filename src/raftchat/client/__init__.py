"""The Python client for raft-chat: failover between nodes, no duplicate posts, no silent gaps in streams.

    async with Client(["http://127.0.0.1:12380", "http://127.0.0.1:22380"]) as chat:
        posted = await chat.post("general", "hello", user="bot")
        async with chat.stream(["general"], since=posted.id) as stream:
            async for event in stream:
                match event:
                    case Arrival(room, message):
                        print(room, message.user, message.text)
                    case Reset(reason=reason):
                        print("some of the history is no longer available:", reason)

A post is retried with one Idempotency-Key, node after node, until one reports the outcome. A stream resumes after its
last delivered ID, on any node. Retries back off with full jitter.

`SyncClient` has the same calls without `async` and `await`. The package imports nothing of the server.
"""

from importlib import import_module
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from raftchat.client.exports import *  # noqa: F403
else:
    # The public names are imported at their first use, so that importing one submodule does not load all the others.

    def __getattr__(name):
        if name == "__all__" or name[:1].isupper():
            exports = vars(import_module("raftchat.client.exports"))
            offered = {each: value for each, value in exports.items() if each[0].isupper()}
            globals().update(offered, __all__=sorted(offered))
        if name not in globals():
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        return globals()[name]

    def __dir__():
        return sorted({*__getattr__("__all__"), *globals()})
