"""Recognises a page that stands in front of the linked one: a login, a question of consent, or a check for robots.

Its title would be a wrong card. No single sign is enough: public pages have login forms too, and articles are about
logging in.
"""

from __future__ import annotations

import re

from raftchat.chat.addresses import Target
from raftchat.chat.patterns import lazy_pattern
from raftchat.server.core.links.page import Page

_WALL_ADDRESS = lazy_pattern(
    r"^(login|signin|sso|auth|consent|idp)\.[^/]+\.[^/]+/"
    r"|/(log[_-]?(in|on)|sign[_-]?in|servicelogin|sso|saml2?|authorize|authwall|openid-connect|sessions?/new)"
    r"(\.(php|jsp|aspx?|html?|action))?(/|;|$)",
    re.IGNORECASE,
)
_WALL_TITLE = lazy_pattern(
    r"(please )?(log ?(in|on)|sign[ -]?(in|on))( required| or sign up| to .{1,40})?|authentication required"
    r"|anmeld(en|ung)|connexion|se connecter|iniciar sesión|fazer login|вход|войти|ログイン|登录|تسجيل الدخول"
    r"|just a moment|attention required|access denied|are you a robot|before you continue( to .{1,40})?",
    re.IGNORECASE,
)
_BETWEEN_PARTS = lazy_pattern(r"\s[-–—·•|:/]+\s|[|｜]")
"""What separates a page's own title from the name of its site."""


def is_wall(link: Target, reached: Target, page: Page) -> bool:
    """Whether the page at `reached`, to which `link` has led, is not what the link's writer sees there."""
    has_wall_title = any(_WALL_TITLE.fullmatch(part.strip(" .…!?")) for part in _BETWEEN_PARTS.split(page.title))
    if has_wall_title and (page.has_password or not page.has_own_title):
        return True
    if _last_part(reached) == _last_part(link):
        return False  # It is the linked page, perhaps moved or in one of its languages.
    # A login names the page to return to in its query.
    path, has_query = reached.path.partition("?")[0], "?" in reached.path
    if _WALL_ADDRESS.search(reached.host + path):
        # A shortener may also lead to a page about logins.
        return has_query or page.has_password or not page.has_own_title or reached.host == link.host
    return has_query and page.has_password and not (page.has_own_title or page.description)


def _last_part(target: Target) -> str:
    return target.path.partition("?")[0].rstrip("/").rpartition("/")[2]
