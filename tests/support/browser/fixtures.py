"""Fixtures for a real node, and a real browser with nothing in it. A conftest.py imports them."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import Literal

import pytest
from playwright.sync_api import Browser, BrowserContext, Dialog, Page, Playwright, expect, sync_playwright

from tests.support.browser.page import visit
from tests.support.nodes.cluster import Cluster, Node

ARGUMENTS = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]

# How long it takes says nothing but how busy the machine is; Playwright's own 5 s are too few on a slow one.
expect.set_options(timeout=20_000)

QUICK = {"password_memory_kib": 8, "password_passes": 1, "retention_interval_ms": 500, "brotli_delay_ms": 10**9}
"""The shared node's limits: cheap password hashes, frequent retention and no Brotli, which make the tests quicker."""
NewContext = Callable[..., BrowserContext]


def browser_scope(fixture_name: str, config: pytest.Config) -> Literal["session", "module"]:
    """Share Playwright between files if only tests/browser runs. Beside its event loop, no test can start another."""
    paths = [(config.invocation_params.dir / argument.partition("::")[0]).resolve() for argument in config.args]
    return "session" if all(path.is_relative_to(config.rootpath / "tests/browser") for path in paths) else "module"


@pytest.fixture(scope=browser_scope)
def playwright() -> Iterator[Playwright]:
    with sync_playwright() as started:
        yield started


@pytest.fixture(scope=browser_scope)
def launch(playwright: Playwright) -> Iterator[Callable[..., Browser]]:
    """Debian's Chromium, started once for the same arguments: that takes longer than many a test.

    Its headless shell if it is there: the same engine, and a tenth of the work for each context, as there is no desktop
    browser around the page.
    """
    chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    if chromium is None:
        pytest.skip("chromium is not installed")

    @cache
    def launched(*arguments: str) -> Browser:
        browsers.append(playwright.chromium.launch(executable_path=chromium, args=[*ARGUMENTS, *arguments]))
        return browsers[-1]

    browsers: list[Browser] = []
    yield launched
    for browser in browsers:
        browser.close()


@pytest.fixture
def new_context(launch: Callable[..., Browser]) -> Iterator[NewContext]:
    """Make contexts with a page, each with a profile of its own; complaints of a page fail the test."""
    contexts: list[BrowserContext] = []
    complaints: list[str] = []

    def answer(dialog: Dialog, confirms_leaving: bool) -> None:
        if confirms_leaving and dialog.type == "beforeunload":
            dialog.accept()
        else:
            complaints.append(f"dialog: {dialog.message}")
            dialog.dismiss()

    def make(*, arguments: Sequence[str] = (), confirms_leaving: bool = False, **options: object) -> BrowserContext:
        """`confirms_leaving`: for a test that reloads a page during a call, which the browser asks about."""
        # A service worker takes time to install, and hides requests from `page.route`.
        options.setdefault("service_workers", "block")
        # Tests would wait for each menu to come to rest, and measure colours and places while it fades in.
        options.setdefault("reduced_motion", "reduce")
        context = launch(*arguments).new_context(**options)  # type: ignore[arg-type]
        contexts.append(context)
        context.on("weberror", lambda error: complaints.append(error.error.stack or str(error.error)))
        context.on("console", lambda line: complaints.append(line.text) if "Content Security" in line.text else None)
        context.on("dialog", lambda dialog: answer(dialog, confirms_leaving))
        context.set_default_timeout(20_000)
        context.new_page()
        return context

    yield make
    for context in contexts:
        context.close()
    assert not complaints, "\n".join(complaints)


@pytest.fixture
def node(new_cluster: Callable[..., Cluster]) -> Node:
    """A new node, for benchmarks. Tests get a shared one from `tests/browser/conftest.py`."""
    return new_cluster(1).start()[1]


@pytest.fixture
def page(new_context: NewContext, node: Node) -> Page:
    """The web client, live."""
    return visit(new_context().pages[0], node)
