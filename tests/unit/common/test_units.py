"""Parsing of peer URLs and durations: equivalent URLs get one form, invalid ones a reason; durations
convert both ways.
"""

from __future__ import annotations

import pytest

from raftchat.common.units import format_duration, parse_duration_ms, parse_peer_url


@pytest.mark.parametrize(
    ("given", "normal"),
    [
        ("http://127.0.0.1:42379", "http://127.0.0.1:42379"),
        (" http://127.0.0.1:42379/\n", "http://127.0.0.1:42379"),
        ("HTTP://Node4.Example:65535", "http://node4.example:65535"),
        ("http://node_4:0042379", "http://node_4:42379"),
        ("HTTPS://node4:1/", "https://node4:1"),
        ("http://[::1]:1", "http://[::1]:1"),
        ("http://[0:0:0:0:0:0:0:1]:1", "http://[::1]:1"),
        ("http://[2001:DB8::A]:1/", "http://[2001:db8::a]:1"),
    ],
)
def test_what_means_the_same_is_the_same(given: str, normal: str) -> None:
    assert parse_peer_url(given) == normal
    assert parse_peer_url(normal) == normal


@pytest.mark.parametrize(
    ("bad", "why"),
    [
        ("", "is not a URL"),
        ("x", "is not a URL"),
        ("node4:1", "is not a URL"),
        ("ftp://node4:1", "is not a URL"),
        ("http://node4", "the port is missing"),
        ("http://node4:0", "the port is missing"),
        ("http://node4:99999", "is not a URL"),
        ("http://node4:one", "is not a URL"),
        ("http://:1", "is not a URL"),
        ("http://[::1", "is not a URL"),
        ("http://[v1.x]:1", "is not a"),
        ("http://node4..lan:1", "is not a"),
        ("http://.node4:1", "is not a"),
        (f"http://{'n' * 64}.lan:1", "is not a"),
        ("http://[::g]:1", "is not a"),
        ("http://node4:1/path", "only host and port"),
        ("http://node4:1?x=1", "only host and port"),
        ("http://node4:1#x", "only host and port"),
        ("http://u:p@node4:1", "only host and port"),
        ("http://no de:1", "is not a URL"),
        ("http://nöde:1", "is not a host's name"),
        ("http://a,b:1", "is not a host's name"),
    ],
)
def test_what_nobody_could_dial(bad: str, why: str) -> None:
    with pytest.raises(ValueError, match=why):
        parse_peer_url(bad)


@pytest.mark.parametrize(
    ("duration_ms", "text"),
    [(1500, "1500ms"), (90_000, "90s"), (3_600_000, "1h"), (30 * 86_400_000, "30d")],
)
def test_a_duration_is_written_as_it_is_read(duration_ms: int, text: str) -> None:
    assert format_duration(duration_ms) == text
    assert parse_duration_ms(text, "s") == duration_ms
