"""Worker fixtures: one shared by a module's tests that do not reconfigure it, and one for a single test."""

from tests.support.server.fixtures import shared, worker

__all__ = ["shared", "worker"]
