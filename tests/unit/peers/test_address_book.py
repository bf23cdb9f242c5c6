"""Which of two nodes that claim one id is the member."""

from __future__ import annotations

from raftchat.peers.address_book import AddressBook, Announcement


def test_only_a_more_recent_url_displaces_a_node() -> None:
    book = AddressBook(lambda: {2: "http://former"}, lambda: 5)
    assert not book.has_moved(2, Announcement("http://former", 20)), "a second process with the same options"
    successor = Announcement("http://successor", 20)
    assert book.has_moved(2, successor)
    book.announce(2, successor)
    assert not book.has_moved(2, Announcement("http://former", 10))
