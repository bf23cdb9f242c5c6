"""The made-up network of the fixture `site`. None of these addresses is ever connected to."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

from raftchat.config import Config
from raftchat.server.core.links.fetch import Fetch

PUBLIC, INTERNAL = "93.184.216.34", "10.0.0.7"
ADDRESSES = {
    **{name: [PUBLIC] for name in ("news.test", "cdn.test", "short.test", "xn--nws-rdd.test", "xn--fa-hia.test")},
    **{address: [address] for address in (INTERNAL, "127.0.0.1", "::1", "::ffff:10.0.0.7", "fe80::1")},
    **{name: [PUBLIC] for name in ("login.id.test", "youtu.be", "www.youtube.com")},
    "wiki.test": [INTERNAL],
    "payroll.test": [INTERNAL],
    "both.test": [INTERNAL, PUBLIC],
}
NEWS = "http://news.test/news"
WIKI = ["10.0.0.0/24", "http://wiki.test"]


def fetch(url, allowed=(), **options):
    with ThreadPoolExecutor(1) as lookups:
        return asyncio.run(Fetch(Config(**options), lookups, allowed, {"chat.test"}).preview(url))
