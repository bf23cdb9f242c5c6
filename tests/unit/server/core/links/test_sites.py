"""Sites whose first page does not have the preview: oEmbed, refreshes, cookies and logins. The pages are made up."""

import pytest

from raftchat import __version__
from raftchat.server.core.links import fetch as fetching
from raftchat.server.core.links.urls import NoPreview
from tests.support.stand_ins.website import PICTURE, TITLE, answer, oembed, oembed_link, og, png, redirect, refresh
from tests.unit.server.core.links.support import NEWS, fetch

PAGE = "http://news.test/page"
PEAR = "Pruning a pear tree"
PASSWORD = '<form method="post"><input name="user"><input name="password" type="password"></form>'


def test_video_page_with_only_the_sites_name_gets_the_title_from_oembed(site):
    blurb = '<meta name="description" content="Enjoy our videos">'
    site.pages["/page"] = answer(f"<title> - Orchard Videos</title>{blurb}{oembed_link('video.json')}")
    site.pages["/video.json"] = oembed(
        title=PEAR, author_name="Ilse &amp; Omar", thumbnail_url="/cover.png", html="<b>"
    )
    assert fetch(PAGE) == ("news.test", PEAR, "Ilse & Omar", PICTURE)
    del site.pages["/video.json"]
    with pytest.raises(NoPreview, match="no title"):
        fetch(PAGE)


def test_page_that_has_the_title_of_its_oembed_answer_keeps_its_description(site):
    site.pages["/page"] = answer(f"<title>{PEAR} | Blog</title>{og(description='About')}{oembed_link('/json')}")
    site.pages["/json"] = oembed(title=PEAR, author_name="admin")
    assert fetch(PAGE)[1:3] == (PEAR, "About")


def test_page_with_its_own_title_is_not_asked_for_oembed(site):
    site.pages["/page"] = answer(og(title=PEAR) + oembed_link("/json"))
    assert (fetch(PAGE).title, site.asked) == (PEAR, ["/page"])


@pytest.mark.parametrize(
    "bad",
    [answer("[1]"), answer("{"), oembed(title=7), oembed(title=PEAR, html="x" * 200_000), redirect("/json"), None],
    ids=["list", "cut", "number", "large", "loop", "hanging"],
)
def test_useless_oembed_answer_leaves_the_pages_own_title(site, monkeypatch, bad):
    if bad is None:
        monkeypatch.setattr(fetching, "_OEMBED_TIMEOUT_S", 0.05)
    site.pages |= {"/page": answer("<title>Title</title>" + oembed_link("/json" if bad else "/hangs")), "/json": bad}
    assert fetch(PAGE).title == "Title"


def test_large_video_site_is_asked_by_oembed_first_also_behind_a_shortener(site):
    endpoint = "/oembed?url=https%3A%2F%2Fyoutu.be%2Fpear&format=json"
    site.pages |= {
        "/x": redirect("https://youtu.be/pear"),
        endpoint: oembed(title=PEAR),
        "/pear": answer(og(title="T")),
    }
    assert fetch("http://short.test/x")[:2] == ("youtu.be", PEAR)
    assert (site.asked, site.headers[-1]["Host"]) == (["/x", endpoint], "www.youtube.com")
    del site.pages[endpoint]
    assert fetch("https://youtu.be/pear").title == "T"


@pytest.mark.parametrize(
    ("page", "title"),
    [
        (answer("<title>Redirecting</title>" + refresh(NEWS)), TITLE),
        (answer(refresh("'../news'", 3)), TITLE),
        (answer("", "text/html", "Refresh: 0;/news"), TITLE),
        (answer(f"<head><noscript>{refresh(NEWS)}</noscript><title>{NEWS}</title></head>"), TITLE),
        (answer(f"<title>Title</title><noscript>{refresh('/enable-scripts')}</noscript>"), "Title"),
        (answer("<title>Title</title>" + refresh("/timed-out", 600)), "Title"),
        (answer("<title>Title</title>" + refresh("/page")), "Title"),
        (answer('<title>Title</title><meta http-equiv="refresh" content="5">'), "Title"),
        (answer(og(title="Title") + refresh("app://open")), "Title"),
    ],
)
def test_refresh_is_followed_only_from_a_page_that_just_leads_elsewhere(site, page, title):
    site.pages["/page"] = page
    assert fetch(PAGE).title == title


def test_refreshes_count_as_redirects(site):
    site.pages |= {"/page": answer(refresh("/back")), "/back": redirect("/page")}
    with pytest.raises(NoPreview, match="more than 5 times"):
        fetch(PAGE)
    assert len(site.asked) == 6


def test_cookie_goes_back_only_to_its_origin_and_only_for_one_link(site):
    site.pages["/page"] = answer("", "", "Location: /away", "Set-Cookie: seen=1; Path=/", "Set-Cookie: é", status=302)
    site.pages["/away"] = redirect("http://cdn.test/news")
    fetch(PAGE), fetch(NEWS)
    assert [headers.get("Cookie") for headers in site.headers] == [None, "seen=1", None, None, None, None]


@pytest.mark.parametrize(
    ("place", "page"),
    [
        ("/entry", f'<meta charset="utf-8"><title>Sign in · Orchard Wiki</title>{PASSWORD}'),
        ("", "<title>Log in to continue</title>"),
        ("", og(title="Anmelden | Wiki") + PASSWORD),
        ("", "<title>Just a moment...</title>"),
        ("/users/sign_in", og(title="Orchard Code", description="Where we work")),
        ("/entry?return_to=%2Fpage", f"<title>Kirjaudu</title>{PASSWORD}"),
        ("http://login.id.test/entry", "<title>Orchard ID</title>"),
    ],
)
def test_link_that_leads_to_a_login_or_a_check_gets_no_card(site, place, page):
    site.pages["/page"] = redirect(place)
    site.pages[place.removeprefix("http://login.id.test") or "/page"] = answer(page)
    with pytest.raises(NoPreview, match="only after a login"):
        fetch(PAGE)


@pytest.mark.parametrize(
    ("place", "page"),
    [
        ("/t/pears", f"<title>Pears - Forum</title>{PASSWORD}"),
        ("/t?id=7", og(title="Pears") + PASSWORD),
        ("/help/1", og(title="Sign in to your account")),
        ("/blog/login-forms", "<title>Log in with a passkey: a guide</title>"),
    ],
)
def test_public_page_with_a_login_form_or_about_logins_keeps_its_card(site, place, page):
    site.pages |= {"/page": redirect(place), place: answer(page)}
    assert fetch(PAGE).title in page


def test_manual_page_whose_path_names_a_login_keeps_its_card_behind_a_shortener(site):
    site.pages |= {"/x": redirect("http://news.test/docs/sso/"), "/docs/sso/": answer(og(title="Single sign-on"))}
    assert fetch("http://short.test/x").title == "Single sign-on"


def test_agent_calls_itself_a_bot_and_names_the_chats_address_if_it_has_one(site):
    fetch(NEWS), fetch(NEWS, public_urls=("https://chat.example.org",))
    assert [headers["User-Agent"] for headers in site.headers[::2]] == [
        f"raft-chat/{__version__} (link preview bot)",
        f"raft-chat/{__version__} (link preview bot; +https://chat.example.org)",
    ]


def test_picture_of_the_usual_size_and_weight_is_kept(site):
    picture = png(1200, 630).ljust(600 * 1024, b"\0")
    site.pages["/cover.png"] = answer(picture, "image/png")
    assert fetch(NEWS).picture == picture
