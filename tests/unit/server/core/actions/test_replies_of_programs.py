"""A reply that a program posts leaves its account's mentions in that thread unread."""

import pytest

from tests.support.server.company import new_company

__all__ = ["new_company"]


@pytest.mark.parametrize(
    ("sender", "more", "unread"),
    [("token", {}, 2), ("bot", {}, 2), ("token", {"KeepUnread": False}, 0), ("login", {}, 0)],
)
def test_only_a_login_marks_the_thread_as_read_unasked(new_company, sender, more, unread):
    company = new_company()
    name, token = "bob", company.bob
    if sender == "token":
        token = company.must("POST", "/me/tokens", token, {"Label": "script"})["Token"]
    elif sender == "bot":
        name, token = "clerk", company.must("POST", "/team/bots", company.ada, {"Name": "clerk"})["Token"]
    company.must("PUT", "/rooms/hall", company.ada, {"Create": True})
    root = company.must("POST", "/rooms/hall", company.ada, {"Message": "Lunch?"})["ID"]
    reply = {"ReplyTo": root, "ThreadOnly": True}
    # The second reply takes the fast path.
    for _ in range(2):
        company.must("POST", "/rooms/hall", company.ada, {"Message": f"@{name} well?", **reply})
        company.must("POST", "/rooms/hall", token, {"Message": "done", **reply, **more})
    assert company.must("GET", "/me/inbox/count", token) == {"Unread": unread}
