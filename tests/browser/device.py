"""Waits for what the page keeps in the browser: its own files, and the copy of recent rooms."""

import json

from playwright.sync_api import Page, expect

from tests.support.waiting import wait_for

STORED = """async () => {
  if (!(await indexedDB.databases()).some(({ name }) => name === "raft-chat.recent")) return null;
  const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
  const database = await result(indexedDB.open("raft-chat.recent"));
  const records = await result(database.transaction("blobs").objectStore("blobs").getAll());
  database.close();
  return records.join("");
}"""


def stored_text(page):
    """Return all that the copy's database holds, or "" if there is none."""
    return page.evaluate(STORED) or ""


def stored_rooms(page):
    """Return the texts of the stored messages, by room."""
    rooms = json.loads(stored_text(page) or "{}").get("rooms", [])
    return {each["room"]: [message["Message"] for message in each["messages"]] for each in rooms}


def wait_until_stored(page, is_right):
    """Wait until `is_right` accepts the result of `stored_rooms`."""
    try:
        wait_for("the stored rooms", lambda: is_right(stored_rooms(page)), 40, 0.3)
    except TimeoutError as error:
        error.add_note(f"Stored: {stored_rooms(page)}")
        raise


def wait_until_kept(page: Page) -> None:
    """Wait until the service worker has cached the page."""
    wait_for("the page is kept", lambda: page.evaluate("caches.match('/', { ignoreVary: true }).then(Boolean)"), 30)


def expect_live(page: Page) -> None:
    expect(page.locator("#state")).to_have_attribute("data-state", "live", timeout=40_000)
