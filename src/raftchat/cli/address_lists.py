"""Reads mail addresses as people copy them from a mail program or a table, such as `Ann Lee <ann@example.org>`.

JavaScript twin: `web/text/address-lists.js`. Both must pass `tests/support/address_lists.json`.
"""

from __future__ import annotations

import re
import unicodedata
from itertools import pairwise
from typing import Any

import click

_LISTED_MAX = 5
_DOMAIN = r"\w\.[a-z]{2}"
"""Matches a domain. Text that has one is more likely an address without its @ than a name."""


class Address(click.ParamType):  # type: ignore[type-arg]  # generic only in newer versions
    """One address, perhaps after a name, which is dropped. The node checks a text that has no `<`."""

    name = "address"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if "<" not in value:
            return str(value)
        addresses, unreadable = read_addresses(value)
        if unreadable or len(addresses) != 1:
            self.fail("expected one address, like ann@example.org or 'Ann Lee <ann@example.org>'", param, ctx)
        return addresses[0]


def all_addresses(text: str) -> list[str]:
    """Return the addresses of a list. Raises UsageError if it has none, or anything else but their names."""
    addresses, unreadable = read_addresses(text)
    if unreadable or not addresses:
        listed = ", ".join(repr(each[:80]) for each in unreadable[:_LISTED_MAX] or [text])
        more = f" and {len(unreadable) - _LISTED_MAX} more" if len(unreadable) > _LISTED_MAX else ""
        raise click.UsageError(
            f"nothing was sent. Write {listed}{more} like ann@example.org or 'Ann Lee <ann@example.org>'."
        )
    return addresses


def read_addresses(text: str) -> tuple[list[str], list[str]]:
    """Return the addresses, each once, and the entries that are neither an address nor the name beside one."""
    found, unreadable = dict[str, str](), list[str]()
    for line in re.split(r"[\r\n]+", "".join(char for char in text if unicodedata.category(char) != "Cf")):
        groups = re.split("[;؛；]", re.sub(r'"[^"]*" *(?=<)', '"', line))
        for group in groups:
            entries = [each.strip() for each in re.split("[,،、，]", group)]
            for entry, following in pairwise([*entries, ""]):
                if not entry or _is_surname(entry, following, has_semicolons=len(groups) > 1):
                    continue
                if not (addresses := _addresses_in(entry)):
                    unreadable.append(entry)
                for address in addresses:
                    found.setdefault(address.lower(), address)
    return list(found.values()), unreadable


def _is_surname(entry: str, following: str, *, has_semicolons: bool) -> bool:
    """Whether this is the "Lee" of Outlook's "Lee, Ann <ann@example.org>", and not a person without an address."""
    given = re.match('[^<"@]+<', following)
    if given is None or re.search(f"[<@]|{_DOMAIN}", entry):
        return False
    return has_semicolons or len(f"{entry} {given[0][:-1]}".split()) == 2


def _addresses_in(entry: str) -> list[str]:
    """Return the addresses of an entry, or none if a part of it is in doubt."""
    addresses = []
    for cell in re.sub(r"\([^()@]*\)", " ", entry).split("\t"):
        if not re.search(f"[<@]|{_DOMAIN}", cell):
            continue
        *named, rest = re.split("<([^<>]*)>", cell if "<" in cell else cell.replace("(", "<").replace(")", ">"))
        for name, address in zip(named[::2], (_bare(each.strip()) for each in named[1::2]), strict=True):
            if any("@" in word and word.lower() != address.lower() for word in _words(name)):
                return []
            addresses.append(address)
        addresses += _words(rest)
    from raftchat.net.mail_addresses import on_the_wire  # Imported late, because few commands parse addresses.

    return addresses if all(map(on_the_wire, addresses)) else []


def _words(text: str) -> list[str]:
    return [word for word in map(_bare, text.replace('"', " ").split()) if word]


def _bare(word: str) -> str:
    return re.sub("(?i)^mailto:", "", re.sub(r"^'|'$|\.$", "", word))
