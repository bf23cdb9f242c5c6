"""The Node.js that runs JavaScript in tests: Playwright's, which is pinned with it."""

from __future__ import annotations

from importlib import metadata

NODEJS = str(metadata.distribution("playwright").locate_file("playwright/driver/node"))
