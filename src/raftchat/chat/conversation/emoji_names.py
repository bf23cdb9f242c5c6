"""Turns Slack's and Mattermost's short names of emoji into characters.

The `emoji` library knows Unicode's and GitHub's names. Slack's differ from these in a few regular ways.
"""

from __future__ import annotations

import re
import unicodedata
from functools import cache, lru_cache
from itertools import product
from string import ascii_lowercase

_NAME = re.compile(r":?([\w+'-]{1,80})(?:::skin-tone-([2-6])(?:-[2-6])?)?:?")
# Not after a letter, a digit or a colon: times, IPv6 addresses and names of metrics have colons too.
# Nor in a path or a slice: host/:x:/file, rows[:100:].
_RUN = re.compile(r"(?<![A-Za-z0-9:])(?<![A-Za-z0-9][/\[])(?::[a-z0-9_+'-]{1,80}:)+(?![A-Za-z0-9])")
_ONE = re.compile(r":[^:]+:(?::skin-tone-[2-6]:)?")
_TONES = {"2": "\U0001f3fb", "3": "\U0001f3fc", "4": "\U0001f3fd", "5": "\U0001f3fe", "6": "\U0001f3ff"}
_TONE_WORDS = {"light": "2", "medium_light": "3", "medium": "4", "medium_dark": "5", "dark": "6"}
_TONE_IN_WORDS = re.compile(f"(.+?)_({'|'.join(_TONE_WORDS)})_skin_tone")
"""As Mattermost has it: `+1_light_skin_tone`."""
_PREFIXES = (("", ""), ("large_", ""), ("male_", "man_"), ("female_", "woman_"), ("", "family_"), ("", "person_"))
"""How a name begins at Slack, and how in the library."""
_FLAGS_OF_PARTS = ("england", "scotland", "wales")
_SHAPES = ("_circle", "_square", "_diamond")
_IRREGULAR = {
    "simple_smile": "🙂",
    "the_horns": "🤘",
    "spock_hand": "🖖",
    "medal": "🎖️",
    "egg": "🥚",
    "turkey": "🦃",
    "satellite": "🛰️",
    "ladybug": "🐞",
    "lightning": "🌩️",
    "rain_cloud": "🌧️",
    "snow_cloud": "🌨️",
    "mostly_sunny": "🌤️",
    "barely_sunny": "🌥️",
    "partly_sunny_rain": "🌦️",
    "knife_fork_plate": "🍽️",
    "smiling_face_with_3_hearts": "🥰",
    "bald_person": "🧑‍🦲",
    "beetle": "🪲",
    "curly_haired_person": "🧑‍🦱",
    "eject": "⏏️",
    "email": "✉️",
    "female_doctor": "👩‍⚕️",
    "flag_sark": "🇨🇶",
    "keycap_star": "*️⃣",
    "lightning_cloud": "🌩️",
    "male_doctor": "👨‍⚕️",
    "man_heart_man": "👨‍❤️‍👨",
    "man_kiss_man": "👨‍❤️‍💋‍👨",
    "man_with_beard": "🧔‍♂️",
    "man_with_bunny_ears_partying": "👯‍♂️",
    "man_wrestling": "🤼‍♂️",
    "men_with_bunny_ears_partying": "👯‍♂️",
    "red_haired_person": "🧑‍🦰",
    "snowman": "☃️",
    "sun_behind_cloud": "🌥️",
    "sun_small_cloud": "🌤️",
    "tornado_cloud": "🌪️",
    "umbrella": "☂️",
    "white_haired_person": "🧑‍🦳",
    "woman_heart_man": "👩‍❤️‍👨",
    "woman_heart_woman": "👩‍❤️‍👩",
    "woman_kiss_man": "👩‍❤️‍💋‍👨",
    "woman_kiss_woman": "👩‍❤️‍💋‍👩",
    "woman_with_beard": "🧔‍♀️",
    "woman_with_bunny_ears_partying": "👯‍♀️",
    "woman_wrestling": "🤼‍♀️",
    "womans_flat_shoe": "🥿",
    "women_with_bunny_ears_partying": "👯‍♀️",
}


def emoji_of(name: str) -> str | None:
    """The character of `+1`, `:tada:` or `thumbsup::skin-tone-2`. None for an unknown or custom emoji."""
    found = _NAME.fullmatch(name)
    if found is None:
        return None
    char, tone = _find(_normal(found[1])), found[2]
    if char is None and (words := _TONE_IN_WORDS.fullmatch(_normal(found[1]))):
        char, tone = _find(words[1]), _TONE_WORDS[words[2]]
    if char is not None and tone:
        toned = char[0] + _TONES[tone] + char[1:].removeprefix("\ufe0f")
        return _qualified(toned) or char
    return char


def with_emoji(text: str) -> str:
    """The text with characters in place of the known `:names:`."""
    return _RUN.sub(lambda run: _ONE.sub(lambda one: emoji_of(one[0]) or one[0], run[0]), text)


def all_names() -> dict[str, str]:
    """Every name that `emoji_of` knows, without skin tones, and with `_` in place of `-`. For the web client."""
    import emoji

    untoned = [name for name in _by_name() if not name.endswith("_skin_tone")]
    names = {
        theirs + name.removeprefix(ours) for theirs, ours in _PREFIXES for name in untoned if name.startswith(ours)
    }
    names |= {f"flag_{first}{second}" for first, second in product(ascii_lowercase, repeat=2)}
    names |= {f"flag_{part}" for part in _FLAGS_OF_PARTS}
    names |= {unicodedata.name(char, "").lower().replace(" ", "_") for char in emoji.EMOJI_DATA if len(char) == 1}
    # `large_` goes before any name, which would double the list. Slack has it only before shapes.
    wanted = (name for name in names if not name.startswith("large_") or name.endswith(_SHAPES))
    return {name: char for name in sorted(wanted) if name.isascii() and "-" not in name and (char := emoji_of(name))}


@lru_cache(maxsize=256)
def usual_form(char: str) -> str:
    """The same string for an emoji with and without U+FE0F. One that the library does not know stays as it is."""
    return _qualified(char.replace("\ufe0f", "")) or char


def _normal(name: str) -> str:
    return name.strip(":").lower().replace("-", "_")


def _find(name: str) -> str | None:
    for theirs, ours in _PREFIXES:
        if name.startswith(theirs) and (char := _by_name().get(ours + name.removeprefix(theirs))):
            return char
    if re.fullmatch("flag_[a-z]{2}", name):
        return _qualified("".join(chr(ord("🇦") + ord(letter) - ord("a")) for letter in name[-2:]))
    if name.startswith("flag_") and name.removeprefix("flag_") in _FLAGS_OF_PARTS:
        return _by_name().get(name.removeprefix("flag_"))
    try:
        return _qualified(unicodedata.lookup(name.replace("_", " ")))
    except KeyError:
        return None


def _qualified(char: str) -> str | None:
    """The form that keyboards send, so that equal reactions are equal strings. None if it is no emoji."""
    import emoji

    about = emoji.EMOJI_DATA.get(char)
    return None if about is None else emoji.emojize(about["en"])


@cache
def _by_name() -> dict[str, str]:
    import emoji  # It takes 6 MB, so it is loaded on first use.

    known = [each for each in emoji.EMOJI_DATA.items() if each[1]["status"] <= emoji.STATUS["fully_qualified"]]
    names = {_normal(about["en"]): char for char, about in known}
    return names | {_normal(alias): char for char, about in known for alias in about.get("alias", ())} | _IRREGULAR
