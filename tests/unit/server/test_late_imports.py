"""What few teams use is imported at its first use, so that a worker starts sooner."""

import subprocess
import sys

import pytest


@pytest.mark.slow
def test_a_worker_starts_without_mcp_slacks_api_and_the_library_for_metrics() -> None:
    code = "import sys, raftchat.server.__main__, raftchat.server.drivers.routing as r; r.declared_routes()"
    loaded = subprocess.check_output([sys.executable, "-c", f"{code}; print(*sys.modules)"], text=True).split()
    assert "raftchat.server.drivers.routes.slack" in loaded
    late = {"raftchat.server.drivers.mcp", "raftchat.server.drivers.slack.shapes", "prometheus_client", "aiosmtplib"}
    assert not late.intersection(loaded)
