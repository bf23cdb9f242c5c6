"""A worker's fetches of links, for drafts and for posted messages alike: their limits, and what they may reach."""

from __future__ import annotations

from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from raftchat.chat.rate_limit import RateLimit
from raftchat.server.core.links.fetch import Fetch, Fetched
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of

PER_MINUTE_MAX = 20
"""The most links that a worker fetches for one account in a minute."""
OWN_AT_ONCE_MAX = 3
"""The most links that a worker fetches for one account at once."""
AT_ONCE_MAX = 16
"""The most links that a worker fetches at once, for all accounts together."""


class Fetches(Feature):
    """Limits how many links a worker fetches."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._lookups = ThreadPoolExecutor(AT_ONCE_MAX, "link-lookup")
        self._rate = RateLimit(PER_MINUTE_MAX / 60, PER_MINUTE_MAX)
        self._running: Counter[int] = Counter()

    def take_slot(self, account: int) -> float:
        """Take one of the account's fetch slots and return 0, or return the seconds to wait for one."""
        is_busy = self._running.total() >= AT_ONCE_MAX or self._running[account] >= OWN_AT_ONCE_MAX
        if not (wait_s := 1 if is_busy else self._rate.take(account, self._services.clock_s())):
            self._running[account] += 1
        return wait_s

    def release_slot(self, account: int) -> None:
        self._running -= Counter([account])

    async def fetch(self, url: str, account: int, *, may_read_intranet: bool, host: str = "") -> Fetched:
        """Fetch a link in a slot that the account has taken. `host`: a further name of this chat. Raises NoPreview."""
        services, config = self._services, self._services.config
        allowed = services.replica.state.link_previews.allowed if may_read_intranet else ()
        of_nodes = (urlsplit(each).netloc for each in (*config.public_urls, *services.node_urls))
        own_hosts = {each.lower() for each in (host, config.domain, *of_nodes)}
        # Otherwise a site goes by the country of the server.
        language = language_of(services.replica.state, account).replace("_", "-")
        return await Fetch(config, self._lookups, allowed, own_hosts, language).preview(url)
