"""Where outgoing hooks may send, and what one request reports."""

from __future__ import annotations

import pytest
import uvloop

from raftchat.chat.addresses import allow_list, may_connect, target_of
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.jobs.outgoing import request
from raftchat.server.jobs.outgoing.sender import pause_s
from tests.support.nodes.cluster import free_port
from tests.support.stand_ins.hook_receiver import Receiver


def post(url: str, *networks: str) -> request.Answer:
    return uvloop.run(request.post(Config(), target_of(url), [url, *networks], [], b"{}"))


@pytest.mark.parametrize(
    "url", ["", "ftp://a", "http://a@b/", "http://a\\@b", "http://a:0", "http://a/\r\nX: y", "http://ä", "http://a/#b"]
)
def test_ambiguous_urls_are_refused(url: str) -> None:
    with pytest.raises(Refused):
        target_of(url)


def test_the_allow_list_has_exact_origins() -> None:
    allowed = allow_list(["HTTPS://Bot.example:443/", "10.0.0.7"])
    assert allowed == ["10.0.0.7/32", "https://bot.example"]
    urls = ["https://bot.example/a?b", "http://bot.example", "https://bot.example:444", "https://bot.example.test"]
    assert [may_connect(allowed, target_of(url), "10.0.0.7") for url in urls] == [True, False, False, False]
    with pytest.raises(Refused, match="without a path"):
        allow_list(["https://bot.example/only/here"])


def test_a_name_may_lead_only_to_public_addresses() -> None:
    target = target_of("https://bot.example")
    internal = ["127.0.0.1", "0.0.0.0", "10.1.1.1", "169.254.1.1", "100.64.0.1", "224.0.0.1", "::1", "fd00::1"]
    wrapped = ["::ffff:10.1.1.1", "64:ff9b::a01:101", "2002:a01:101::", "::10.1.1.1"]
    public = ["93.184.216.34", "2a00::1"]
    assert [each for each in internal + wrapped + public if may_connect([target.origin], target, each)] == public


def test_an_internal_address_gets_nothing_until_it_is_allowed(monkeypatch: pytest.MonkeyPatch) -> None:
    async def resolve(host: str, port: int) -> list[str]:
        return ["127.0.0.1"]

    monkeypatch.setattr("raftchat.net.dialling.resolve", resolve)
    with Receiver() as receiver:
        url = f"http://bot.invalid:{receiver.server_port}"
        assert "leads to 127.0.0.1" in post(url).error
        assert not receiver.got
        assert post(url, "127.0.0.0/8").status == 200


def test_failures_say_why(monkeypatch: pytest.MonkeyPatch) -> None:
    assert post(f"http://127.0.0.1:{free_port()}").error == "The connection to the receiver failed: Connection refused."
    with Receiver() as receiver:
        receiver.status = 307
        assert "307 Temporary Redirect. Redirects are not followed" in post(receiver.url).error
        assert [each.path for each in receiver.got] == ["/"]
        for receiver.status in (0, 100):
            assert "no HTTP answer" in post(receiver.url).error
        receiver.answers.clear()
        monkeypatch.setattr(request, "TIMEOUT_S", 0.05)
        assert "in time" in post(receiver.url).error


def test_an_hour_of_failures_takes_twenty_attempts() -> None:
    pauses = [pause_s(attempts, 0) for attempts in range(1, 21)]
    assert sum(pauses[:-1]) < 3600 < sum(pauses)
    assert (pause_s(1, 30), pause_s(1, 10**9)) == (30, 300)


@pytest.mark.parametrize(
    ("said", "seconds"),
    [
        (b"90", 90),
        (b"Sun, 06 Nov 1994 08:51:07 GMT", 90),
        (b"Sunday, 06-Nov-94 08:51:07 GMT", 90),
        (b"Sun Nov  6 08:51:07 1994", 90),
        (b"Fri, 31 Dec 9999 23:59:59 GMT", 300),
        (b"Sat, 05 Nov 1994 08:51:07 GMT", 1),
        (b"\xff soon", 1),
    ],
)
def test_retry_after_is_seconds_or_a_date_on_the_receivers_clock(said: bytes, seconds: int) -> None:
    with Receiver() as receiver:
        receiver.status = 429
        receiver.header_lines = b"Date: Sun, 06 Nov 1994 08:49:37 GMT\r\nRetry-After: %b\r\n" % said
        assert pause_s(1, post(receiver.url).retry_after_s) == seconds
