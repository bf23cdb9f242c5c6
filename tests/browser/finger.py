"""Touches that last, which Playwright cannot make."""

from playwright.sync_api import expect


def middle(locator):
    box = locator.bounding_box()
    return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2


class Finger:
    def __init__(self, page):
        self._session = page.context.new_cdp_session(page)

    def _send(self, kind, *points):
        self._session.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": [*points]})

    def down(self, x, y):
        self._send("touchStart", {"x": x, "y": y})

    def move(self, *points):
        for x, y in points:
            self._send("touchMove", {"x": x, "y": y})

    def up(self):
        self._send("touchEnd")

    def hold(self, grip):
        self.down(*middle(grip))
        expect(grip).to_have_attribute("data-held", "")
