"""`raft-chat room` and `search` with titles and merges."""

from __future__ import annotations

from tests.support.server.closed_team import founded


def test_room_commands_accept_titles_free_them_and_merge_rooms(tmp_path):
    with founded(tmp_path) as team:
        operator = team.operator
        operator.done("room", "set", "hall", "--title", "Sales / EMEA")
        operator.done("room", "set", "sales-emea", "--title", "Big Plans")
        operator.done("post", "Big Plans", "second")
        assert "second" in operator.done("search", "in:sales-emea")
        assert "free-title hall" in operator.run("room", "create", "sales-emea").output

        operator.done("room", "free-title", "big-plans", "Sales / EMEA")
        assert "No room is called sales-emea" in operator.run("search", "in:sales-emea").output

        assert "--show-to-more" in operator.run("room", "merge", "big-plans", "board").output
        assert "hooks that move:" in operator.done("room", "merge", "big-plans", "board", "--show-to-more")
        assert team.must("GET /rooms/hall/settings")["Archived"]
