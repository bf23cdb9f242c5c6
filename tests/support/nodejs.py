"""The Node.js that runs JavaScript in tests: Playwright's, which is pinned with it.

Debian 12 has version 18, whose mock timers differ from those that the tests use.
"""

from __future__ import annotations

from importlib import metadata

NODEJS = str(metadata.distribution("playwright").locate_file("playwright/driver/node"))
