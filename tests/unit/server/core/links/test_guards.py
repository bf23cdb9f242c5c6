"""Where a node fetches from, and what a bad site can cost it."""

import asyncio
import gzip
import tracemalloc
from itertools import chain, count, repeat
from types import SimpleNamespace

import pytest

from raftchat.chat.links.preview import PICTURE_MAX_BYTES
from raftchat.server.core.links import fetch as fetching
from raftchat.server.core.links import page
from raftchat.server.core.links.urls import NoPreview
from tests.support.stand_ins.website import PICTURE, TITLE, answer, oembed, oembed_link, og, png, redirect, refresh
from tests.unit.server.core.links.support import INTERNAL, NEWS, PUBLIC, WIKI, fetch

FORBIDDEN = {
    **dict.fromkeys(("wiki.test", INTERNAL, "127.0.0.1", "[::1]", "[::ffff:10.0.0.7]", "[fe80::1]"), "no public"),
    **dict.fromkeys(("unknown.test", "news.test:12380"), "no public"),
    **dict.fromkeys(("chat.test", "news.test/#//invite/CODE", "news.test/#//reset/CODE"), "this chat"),
    **dict.fromkeys(("ada:secret@news.test", "cdn.test\\@news.test", "[", "news.test/" + "a" * 2000), "Only http"),
}


@pytest.mark.parametrize("place", FORBIDDEN, ids=lambda place: place[:30])
def test_forbidden_place_is_not_reached_by_a_link_a_redirect_or_a_picture(site, place):
    url = f"http://{place}"
    site.pages |= {"/away": redirect(url), "/page": answer(og(title="Title", image=url))}
    for link in (url, "http://news.test/away"):
        with pytest.raises(NoPreview, match=FORBIDDEN[place]):
            fetch(link)
    assert fetch("http://news.test/page").picture == b""
    assert (site.dialled, site.asked) == ([PUBLIC] * 2, ["/away", "/page"])


@pytest.mark.parametrize("place", FORBIDDEN, ids=lambda place: place[:30])
def test_forbidden_place_is_not_reached_by_a_refresh_or_through_oembed(site, place):
    url = f"http://{place}"
    site.pages |= {"/meta": answer(refresh(url)), "/header": answer("", "text/html", f"Refresh: 0; url={url}")}
    for path in ("meta", "header"):
        with pytest.raises(NoPreview, match=FORBIDDEN[place]):
            fetch(f"http://news.test/{path}")
    site.pages |= {"/away": redirect(url), "/json": oembed(title="Title", thumbnail_url=url)}
    for endpoint in (url, "/away", "/json"):
        site.pages["/page"] = answer(f"<title>Title</title>{oembed_link(endpoint)}")
        assert fetch("http://news.test/page") == ("news.test", "Title", "", b"")
    assert site.asked == ["/meta", "/header", "/page", "/page", "/away", "/page", "/json"]
    assert set(site.dialled) == {PUBLIC}


def test_public_page_cannot_reach_an_allowed_internal_site_by_a_refresh_or_through_oembed(site):
    site.pages["/refresh"] = answer(refresh("http://wiki.test/news"))
    site.pages["/page"] = answer("<title>Title</title>" + oembed_link("http://wiki.test/json"))
    with pytest.raises(NoPreview, match="no public"):
        fetch("http://news.test/refresh", WIKI)
    assert fetch("http://news.test/page", WIKI).title == "Title"
    assert site.dialled == [PUBLIC] * 2


def test_name_with_an_internal_and_a_public_address_is_reached_at_the_public_one(site):
    assert fetch("http://both.test/news").title == TITLE
    assert set(site.dialled) == {PUBLIC}


def test_allowed_internal_site_opens_neither_its_neighbours_nor_itself_to_public_sites(site):
    site.pages |= {"/wiki": redirect("http://wiki.test/news"), "/payroll": redirect("http://payroll.test/news")}
    for link in ("payroll.test/news", "wiki.test:81/news", "wiki.test/payroll", "news.test/wiki"):
        with pytest.raises(NoPreview, match="no public"):
            fetch(f"http://{link}", WIKI)
    assert "/news" not in site.asked
    assert fetch("http://wiki.test/wiki", WIKI).picture == PICTURE


def test_public_page_is_fetched_beside_an_allow_list_but_not_its_picture_from_the_intranet(site):
    site.pages["/page"] = answer(og(title="Title", image="http://wiki.test/cover.png"))
    assert fetch("http://news.test/page", WIKI) == ("news.test", "Title", "", b"")
    assert site.dialled == [PUBLIC]


def test_host_is_the_last_one_in_punycode_whatever_the_page_claims(site):
    site.pages["/x"] = redirect("https://nеws.test/page", 301)  # With a Cyrillic letter.
    site.pages["/page"] = answer(og(title="Bank", url="https://bank.test/", site_name="bank.test"))
    assert fetch("http://short.test/x").host == "xn--nws-rdd.test"
    assert fetch("http://Faß.test/page").host == "xn--fa-hia.test"


def test_outgoing_proxy_is_asked_for_the_checked_address(site):
    assert fetch(NEWS, outgoing_proxy=site.url).picture == PICTURE
    assert site.asked == [f"CONNECT {PUBLIC}:80", "/news", f"CONNECT {PUBLIC}:80", "/cover.png"]


@pytest.mark.parametrize(
    ("pieces", "why"),
    [
        (chain(answer(), repeat(b"words " * 9999)), "no title"),
        (chain(answer("", "text/html", "Transfer-Encoding: chunked"), repeat(b"1\r\na\r\n" * 999)), "no title"),
        (chain([b"HTTP/1.1 200 OK\r\n"], repeat(b"A: b\r\n" * 999)), "no HTTP answer"),
        (chain(answer("", "video/mp4"), repeat(bytes(9999))), "neither a page nor a picture"),
        (redirect("/bad"), "more than 5 times"),
        (redirect("ftp://news.test/news"), "Only http"),
        (answer("<title>Just a moment</title>", status=403), "status 403"),
        (answer("no gzip", "text/html", "Content-Encoding: gzip"), "no title"),
        (answer(bytes(range(256)) * 99), "no title"),
        (answer(PICTURE + bytes(PICTURE_MAX_BYTES), "image/png"), "too large"),
        (answer(png(5000, 20), "image/png"), "too large"),
    ],
)
def test_endless_or_useless_answer_is_refused_with_its_reason(site, pieces, why):
    site.pages["/bad"] = pieces
    with pytest.raises(NoPreview, match=why):
        fetch("http://news.test/bad")


def test_hanging_picture_is_left_out_and_hanging_page_gets_no_preview(site, monkeypatch):
    site.pages["/page"] = answer(og(title="Title", image="/hangs"))
    monkeypatch.setattr(fetching, "PICTURE_TIMEOUT_S", 0.05)
    assert fetch("http://news.test/page") == ("news.test", "Title", "", b"")
    monkeypatch.setattr(fetching, "PAGE_TIMEOUT_S", 0.05)
    with pytest.raises(NoPreview, match="in time"):
        fetch("http://news.test/hangs")


@pytest.mark.slow
def test_compression_bomb_is_unpacked_only_up_to_the_limit(site):
    bomb = gzip.compress(b"<title>Title</title>" + b"a" * (40 << 20))
    site.pages["/bomb"] = answer(bomb, "text/html", "Content-Encoding: gzip")
    fetch(NEWS)  # Imports the parser.
    tracemalloc.start()
    try:
        assert fetch("http://news.test/bomb").title == "Title"
        assert tracemalloc.get_traced_memory()[1] < 5 * fetching.PAGE_MAX_BYTES
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    "costly", ["<b>" * 2000, f"<a {' '.join(f'a{n}' for n in range(60_000))}>"], ids=["nesting", "attributes"]
)
def test_parsing_ends_at_costly_markup_with_what_came_before(costly):
    html = f"<title>Before</title>{costly}{og(title='After')}"
    assert asyncio.run(page.read_page(html.encode(), "")).title == "Before"


def test_parsing_lets_other_tasks_run_and_ends_when_its_time_is_spent(monkeypatch):
    # On real clocks, one garbage collection could use up the time before the first pause.
    monkeypatch.setattr(page, "time", SimpleNamespace(monotonic=count().__next__, thread_time=count(step=0.1).__next__))
    html = f"<title>Before</title>{'</i>x' * 40_000}{og(title='After')}"

    async def beside_another_task():
        other = asyncio.create_task(asyncio.sleep(0))
        return (await page.read_page(html.encode(), "")).title, other.done()

    assert asyncio.run(beside_another_task()) == ("Before", True)


def test_title_keeps_markup_as_text_and_loses_control_characters(site):
    site.pages["/page"] = answer("<title><img src=x onerror=alert(1)> @all \u202egpj.exe\x1b[2J</title>")
    assert fetch("http://news.test/page").title == "<img src=x onerror=alert(1)> @all gpj.exe[2J"
