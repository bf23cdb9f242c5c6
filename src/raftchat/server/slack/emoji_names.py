"""Slack's name of an emoji. `chat/hooks/emoji_names.py` has the other direction."""

from __future__ import annotations

import re
from functools import lru_cache

import emoji

from raftchat.chat.hooks.emoji_names import emoji_of, usual_form

_TONE = re.compile("[\U0001f3fb-\U0001f3ff]")
_PREFERRED = ("+1", "-1", "thinking_face", "hankey", "robot_face", "hugging_face", "face_with_rolling_eyes")
"""Where the library's first name is not the one that Slack reports."""


@lru_cache(maxsize=4096)
def emoji_name(char: str) -> str:
    """Such as `tada` or `+1::skin-tone-2`. One without a name stays a character, which `reactions.add` takes too."""
    plain = usual_form(_TONE.sub("", char))
    tone = f"::skin-tone-{ord(found[0]) - 0x1F3FB + 2}" if (found := _TONE.search(char)) else ""
    about = emoji.EMOJI_DATA.get(plain, {})
    names = (name.strip(":").lower() + tone for name in (*_PREFERRED, *about.get("alias", ()), about.get("en", "")))
    return next((name for name in names if name.isascii() and emoji_of(name) == usual_form(char)), char)
