"""Previews of pages in the shapes that real sites have. The pages are made up."""

import gzip
import json
import zlib

import pytest

from tests.support.stand_ins.website import PICTURE, answer, og, png, redirect
from tests.unit.server.core.links.support import fetch

FULL = og(title="Title", description="About", image="/cover.png")
ALL, TEXT, BARE = ("Title", "About", True), ("Title", "About", False), ("Title", "", False)
PICTURED = ("Title", "", True)
SCRIPT = "<script>" + 'for(i=0;i<n;i++)s+="<div><title>no</title>";' * 25_000 + "</script>"


def page(head, body="<p>Hello"):
    return f'<!DOCTYPE html>\n<html lang="en">\n<head>\n{head}\n</head>\n<body>{body}</body></html>'


def html(head, *body):
    return answer(page(head, *body))


def titled(title, encoding, before="", kind="text/html"):
    return answer(page(f"{before}<title>{title}</title>").encode(encoding), kind), (title, "", False)


def pictured(url, before=""):
    return html(before + og(title="Title", image=url)), PICTURED


def linked_data(value):
    return f'<script type="application/ld+json">{json.dumps(value)}</script>'


def chunked(text):
    pieces = [text.encode()[at : at + 7] for at in range(0, len(text.encode()), 7)]
    return b"".join(b"%x\r\n%b\r\n" % (len(piece), piece) for piece in [*pieces, b""])


PAGES = {
    "newspaper": (html(f'<title>Title | Daily</title><meta name="description" content="SEO">{FULL}'), ALL),
    "manual with a wrapped title": (
        html("<title>\n  Install &mdash;\n  Docs\n</title>"),
        ("Install — Docs", "", False),
    ),
    "blog without OpenGraph": (html('<title>Title</title><meta name="description" content="About" />'), TEXT),
    "Twitter's tags only": (html(FULL.replace('property="og', 'name="twitter')), ALL),
    "OpenGraph in name": (html(FULL.replace("property", "name")), ALL),
    "one tag for both": (html('<meta name="title" property="twitter:title og:title" content="Title">'), BARE),
    "minified": (
        answer("<!doctype html><meta content=Title property=og:title><meta content='About'name=description>"),
        TEXT,
    ),
    "upper case": (answer('<HTML><HEAD><TITLE>Title</TITLE><META NAME="Description" CONTENT="About">'), TEXT),
    "XHTML": (answer('<?xml version="1.0" encoding="UTF-8"?>' + page(FULL), "application/xhtml+xml"), ALL),
    "a megabyte of script first": (html(f"{SCRIPT}<title>Title</title>{og(description='About')}"), TEXT),
    "inline styles and icon": (
        html(f'<style>{"a>b{top:0}" * 50_000}</style><link href="data:,{"A" * 90_000}">{FULL}'),
        ALL,
    ),
    "tags streamed into the body": (html("<title>Loading</title>", "<div><p>text</p></div>" * 1000 + FULL), ALL),
    "tracker that ends the head": (html(og(title="Title") + "<div><img src=t></div>" + og(description="About")), TEXT),
    "icon with its own title": (html("", "<svg><title>Menu</title></svg><title>Title</title>"), BARE),
    "tags in a comment": (html(f"<!--[if IE]>{og(title='Old')}<![endif]-->{FULL}"), ALL),
    "empty tags of a template": (html(og(title=" ", description="", image="") + "<title>Title</title>"), BARE),
    "tags of two plugins": (html(FULL + og(title="Site", image="/logo.png")), ALL),
    "description repeats title": (html(og(title="Title", description="Title")), BARE),
    "entities": (html(og(title="Q&amp;A: &quot;1 > 0&quot; &#x1F680; &#146;")), ('Q&A: "1 > 0" 🚀 ’', "", False)),
    "entities escaped twice": (
        html(og(title="Zoe&amp;#39;s &amp;lt;b&amp;gt;", description="For pears &amp;amp; plums")),
        ("Zoe's <b>", "For pears & plums", False),
    ),
    "title tag escaped twice": (html("<title>Q&amp;amp;A</title>"), ("Q&A", "", False)),
    "text about entities": (html(og(title="Write &amp;amp; for &amp;")), ("Write &amp; for &", "", False)),
    "ampersands that begin no entity": (
        html(og(title="?a&amp;copy=1 &amp;notes;") + linked_data({"headline": "x", "description": "R&region"})),
        ("?a&copy=1 &notes;", "R&region", False),
    ),
    "control character escaped twice": (html(og(title="Ti&amp;#x202e;tle")), BARE),
    "whole article as text": (
        html(og(title="t" * 999, description="d" * 9999)),
        ("t" * 199 + "…", "d" * 299 + "…", False),
    ),
    "undeclared UTF-8": titled("Grüße aus Köln", "utf-8"),
    "undeclared Windows-1252": titled("Café à côté", "cp1252"),
    "Latin-1 that means Windows-1252": titled("“5 €”", "cp1252", kind="text/html; charset=ISO-8859-1"),
    "Shift JIS": titled(
        "東京の天気", "shift_jis", '<meta http-equiv="Content-Type" content="text/html; charset=x-sjis">'
    ),
    "GB2312 that means GBK": titled("镕基新闻", "gbk", "<meta charset=gb2312>"),
    "EUC-KR": titled("오늘의 뉴스", "euc-kr", kind='text/html;charset="ks_c_5601-1987"'),
    "late Windows-1251": titled("Новости", "cp1251", f"<!--{' ' * 5000}--><meta charset=windows-1251>"),
    "header against tag": titled("Žluťoučký", "utf-8", "<meta charset=iso-8859-2>", "text/html; charset=utf-8"),
    "UTF-16 with its mark": titled("Ελληνικά", "utf-16"),
    "unknown charset": titled("می‌خواهم", "utf-8", "<meta charset=zlib>", "text/html; charset=utf8mb4"),
    "no content type": titled("Title", "utf-8", kind=""),
    "picture beside the page": pictured("../cover.png"),
    "picture at a CDN": pictured("//cdn.test/resize?w=120&amp;copy=1"),
    "picture escaped twice": pictured("//cdn.test/resize?w=120&amp;amp;copy=1"),
    "picture by a base": pictured("cover.png", '<base href="http://cdn.test/">'),
    "picture with an unescaped name": pictured("/größer 1.png"),
    "picture missing, second one there": pictured("/gone.png", '<meta name="twitter:image" content="/cover.png">'),
    "picture is SVG": (html(og(title="Title", image="/logo.svg")), BARE),
    "picture is one pixel": (html(og(title="Title", image="/pixel.png")), BARE),
    "gzip": (answer(gzip.compress(page(FULL).encode()), "text/html", "Content-Encoding: gzip"), ALL),
    "deflate": (answer(zlib.compress(page(FULL).encode()), "text/html", "Content-Encoding: deflate"), ALL),
    "chunked": (answer(chunked(page(FULL)), "text/html", "Transfer-Encoding: chunked"), ALL),
    "early hints": ([b"HTTP/1.1 103 Early Hints\r\n\r\n", *html(FULL)], ALL),
    "very long": (html(FULL, "<p>text</p>" * 400_000), ALL),
    "article in JSON-LD": (
        html(
            "<title>Daily</title>"
            + linked_data({"@type": "WebSite", "name": "Daily"})
            + linked_data({"@graph": [{"headline": "Title", "description": "About", "image": [{"url": "/cover.png"}]}]})
        ),
        ALL,
    ),
    "product in JSON-LD": (html(linked_data([{"@type": "Product", "name": "Q&amp;A"}])), ("Q&A", "", False)),
    "malformed JSON-LD": (
        html("<title>Title</title>" + "".join(map(linked_data, (7, [7], {"@graph": 7}, {"headline": [[]]})))),
        BARE,
    ),
    "paper": (html('<title>Journal</title><meta name="citation_title" content="Title">'), BARE),
    "site's name as OpenGraph's title": (html(og(title="Daily", site_name="Daily") + "<title>Title</title>"), BARE),
    "picture in a link": (html('<title>Title</title><link rel="image_src" href="/cover.png">'), PICTURED),
    "a picture itself": (answer(PICTURE, "image/png"), ("page", "", True)),
}


@pytest.mark.parametrize("shape", PAGES)
def test_preview_has_the_title_description_and_picture_of_the_page(site, shape):
    site.pages["/2026/page"], (title, description, has_picture) = PAGES[shape]
    site.pages["/resize?w=120&copy=1"] = redirect("/cover.png")
    site.pages["/gr%C3%B6%C3%9Fer%201.png"] = answer(PICTURE, "binary/octet-stream")
    site.pages["/logo.svg"] = answer("<svg><script>alert(1)</script></svg>", "image/png")
    site.pages["/pixel.png"] = answer(png(1, 1), "image/png")
    assert fetch("http://news.test/2026/page#top") == ("news.test", title, description, PICTURE * has_picture)
