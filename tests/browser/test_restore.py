"""An older backup is put in the place of the cluster while the page is open."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.support.nodes.cluster import Node, command


@pytest.mark.sampled(group="medium")
def test_after_a_restore_the_page_says_so_and_shows_what_there_is(page: Page, node: Node, tmp_path: Path) -> None:
    for n in range(3):
        node.must_post("general", f"kept {n}")
    backup = tmp_path / "backup"
    command("backup", backup, "--data-dir", node.data_dir)
    for n in range(5):
        node.must_post("general", f"lost {n}")
    expect(page.locator(".message .text")).to_have_text(node.texts("general"))
    node.stop()
    node.data_dir.rename(tmp_path / "before")
    peers = node.command[node.command.index("--cluster") + 1]
    command("restore", backup, "--data-dir", node.data_dir, "--cluster", peers)
    node.start()
    node.wait_ready()
    expect(page.locator('#state[data-state="live"]')).to_be_visible(timeout=20_000)
    expect(page.locator(".mark")).to_contain_text("The cluster was restored")
    expect(page.locator(".message .text")).to_have_text(["kept 0", "kept 1", "kept 2"])
    page.fill("#user", "Ada")
    page.fill("#message", "goes on")
    page.press("#message", "Enter")
    expect(page.locator(".message[data-id] .text")).to_have_text(["kept 0", "kept 1", "kept 2", "goes on"])
    expect(page.locator(".mark")).to_have_count(1)
    assert node.texts("general") == ["kept 0", "kept 1", "kept 2", "goes on"]
