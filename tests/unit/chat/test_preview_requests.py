"""The messages that wait for a link's preview: what a snapshot keeps of them, and what ends their wait."""

import pytest

from raftchat.chat.events import EntriesLost, MessagesRemoved, Restored
from raftchat.chat.links.requests import PreviewRequest, PreviewRequests
from raftchat.chat.state import ChatState

WAITING = {9: PreviewRequest(b"a", 1, True), 5: PreviewRequest(b"a", 2, False), 6: PreviewRequest(b"b", 2, False)}


def test_snapshot_keeps_the_order_of_requests_and_who_may_read_the_intranet():
    stored, state = ChatState().preview_requests, ChatState()
    stored.waiting = dict(WAITING)
    state.preview_requests.load(list(stored.to_json()), state)
    assert list(state.preview_requests.waiting.items()) == list(WAITING.items())


@pytest.mark.parametrize(
    ("event", "left"),
    [
        (MessagesRemoved(b"a", below=9, last_id=8), [9, 6]),
        (MessagesRemoved(b"a", below=None, last_id=9), [6]),
        (Restored(keeps_retention=True), []),
        (EntriesLost(None, 0), []),
    ],
    ids=["retention", "room removed", "restore", "recover"],
)
def test_request_ends_with_its_message_and_after_a_restore_or_recover(event, left):
    state = ChatState()
    state.preview_requests.waiting = dict(WAITING)
    PreviewRequests.handlers[type(event)](state.preview_requests, state, event)
    assert list(state.preview_requests.waiting) == left
