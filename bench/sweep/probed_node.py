"""Runs a node as `run_with_limits.py` does, with a probe in its one worker, which listens on the socket `probe`.

For each byte that it receives, the probe runs the worker's periodic work, so that what a request has left for later
counts for that request. It answers with the longest stall of the loop since the last byte, in seconds of the loop
thread's CPU time.
"""

import asyncio
import runpy
import time

from raftchat.server.server import WorkerServer

_LOOK_S = 0.005
"""The probe's sampling interval. A stall is the CPU time between two samples, so it may be too high by this much."""
_serve = WorkerServer.serve


class Probe(asyncio.Protocol):
    def __init__(self, server):
        self._server, self._looked_s, self._longest_s = server, time.thread_time(), 0.0

    def connection_made(self, transport):
        self._transport = transport
        self._keep_looking()

    def _keep_looking(self):
        self._look()
        asyncio.get_running_loop().call_later(_LOOK_S, self._keep_looking)

    def _look(self):
        before_s, self._looked_s = self._looked_s, time.thread_time()
        self._longest_s = max(self._longest_s, self._looked_s - before_s)

    def data_received(self, data):
        self._look()
        self._server.tick()
        self._look()
        self._transport.write(b"%f" % self._longest_s)
        self._longest_s = 0.0


async def serve(server, *arguments):
    with_probe = await asyncio.get_running_loop().create_unix_server(lambda: Probe(server), "probe")
    await _serve(server, *arguments)
    with_probe.close()


if __name__ == "__main__":
    WorkerServer.serve = serve  # The worker is a fork of this process.
    runpy.run_module("tests.support.nodes.run_with_limits", run_name="__main__")
