"""The warning on an administrator's open page while the chat takes no posts."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.page import visit_as
from tests.support.nodes.people import register
from tests.support.nodes.small_disk import fill_all, mounted
from tests.support.waiting import wait_for


@pytest.mark.sampled(group="medium")
def test_only_administrators_see_why_posts_fail(new_context, new_cluster):
    cluster = new_cluster(1, "--segment-size", "260KiB")
    with mounted(cluster[1].data_dir) as disk:
        (disk / "old-backup").write_bytes(bytes(6 << 20))
        node = cluster.start()[1]
        register(node, "ada", Role="admin")
        register(node, "bob")
        admin, member = pages = [new_context().pages[0] for _ in range(2)]
        for page, user in zip(pages, ("ada", "bob"), strict=True):
            page.add_init_script("{ const old = setInterval; setInterval = (f, ms) => old(f, ms == 5000 ? 200 : ms) }")
            # On a machine with only loopback, Chromium is offline, and the page then blames no server.
            page.add_init_script("Object.defineProperty(navigator, 'onLine', { value: true })")
            visit_as(page, node, user, "/#/quiet")
        fill_all(cluster)
        warning = admin.locator("#outage")
        expect(warning).to_contain_text("The disk of server 1 has no space for posts.", timeout=30_000)
        expect(member.locator("#outage")).to_have_count(0)
        assert warning.bounding_box()["height"] < 100, "it leaves the room its space"
        (disk / "old-backup").unlink()
        wait_for("space", lambda: node.get("/team/check").is_success)
        expect(warning).to_have_count(0, timeout=30_000)
        node.kill()
        # To the page, this is the same as a tunnel.
        expect(warning).to_contain_text("This device cannot reach the chat.", timeout=30_000)
        expect(command := warning.get_by_text("raft-chat status")).to_be_hidden()
        warning.locator("summary").click()
        expect(command).to_be_visible()
        expect(member.locator("#outage")).to_have_count(0)
