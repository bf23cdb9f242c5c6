"""Asks a zone's own name servers for a name, because a caching resolver remembers for up to hours that it was missing.

Import it on demand and in a thread: dnspython is slow to load.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from itertools import chain
from typing import Any

import dns.asyncquery
import dns.asyncresolver
import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.rcode
import dns.resolver
from dns.rdatatype import AAAA, CNAME, NS, TXT, A, RdataType

from raftchat.net import dialling

_QUERY_TIMEOUT_S = 1.5
_TIMEOUT_S = 8.0
_SERVERS_MAX = 3
_STEPS_MAX = 4
"""The most delegations, and the most aliases, that one lookup follows."""
_FAILURES = (dns.exception.DNSException, OSError, EOFError, ValueError)


async def lookup(host: str) -> list[str] | None:
    """Return the addresses of `host`, or an empty list if it has no record. None if no name server can be asked."""
    with suppress(*_FAILURES):
        async with asyncio.timeout(_TIMEOUT_S):
            name = dns.name.from_text(host)
            servers = await _servers_of(name)
            v4, v6 = await asyncio.gather(_follow(name, A, servers), _follow(name, AAAA, servers))
            return None if v4 is None and not v6 else [*(v4 or ()), *(v6 or ())]
    return None


async def alias_of(host: str) -> str:
    """Return the target of the CNAME record of `host`. Empty if it has none, or if the resolver fails."""
    with suppress(*_FAILURES):
        answer = await dns.asyncresolver.Resolver().resolve(dns.name.from_text(host), CNAME, lifetime=_TIMEOUT_S)
        return str(answer[0].target.to_text(omit_final_dot=True))
    return ""


async def last_alias(fqdn: str) -> str:
    """Follow the CNAME records that begin at `fqdn`, and return the name at their end, with its final dot."""
    name = dns.name.from_text(fqdn)
    for _ in range(_STEPS_MAX):
        if not (aliases := await _fresh(name, CNAME)):
            break
        name = aliases.pop().target
    return name.to_text().lower()


async def has_text(fqdn: str, value: str) -> bool:
    """Whether `fqdn` has a TXT record with this value."""
    return any(b"".join(each.strings) == value.encode() for each in await _fresh(dns.name.from_text(fqdn), TXT))


async def _fresh(name: dns.name.Name, kind: RdataType) -> set[Any]:
    """Return the records that all of the name's servers have. Only if none answers, ask the resolver.

    The resolver would remember that the name is missing, and a private authority may use the same one.
    """
    with suppress(*_FAILURES):
        async with asyncio.timeout(_TIMEOUT_S):
            if final := await _final_answers(name, kind, await _servers_of(name.parent())):
                held = ([rows for rows in each.answer if (rows.name, rows.rdtype) == (name, kind)] for each in final)
                return set.intersection(*(set(chain(*each)) for each in held))
    with suppress(*_FAILURES):
        return set(await dns.asyncresolver.Resolver().resolve(name, kind, lifetime=_TIMEOUT_S))
    return set()


async def _servers_of(name: dns.name.Name) -> list[dns.name.Name]:
    """Return the name servers of the closest zone around `name` that the system's resolver knows."""
    resolver = dns.asyncresolver.Resolver()
    while name != dns.name.root:
        with suppress(dns.resolver.NXDOMAIN, dns.resolver.NoAnswer):
            answer = await resolver.resolve(name, NS)
            if answer.canonical_name == name:
                return [record.target for record in answer]
        name = name.parent()
    return []


async def _follow(name: dns.name.Name, kind: RdataType, servers: list[dns.name.Name]) -> list[str] | None:
    for _ in range(_STEPS_MAX):
        if not (final := await _final_answers(name, kind, servers)):
            return None
        # A certificate authority may ask any of the servers, so a record counts only once all have it.
        found = {rows.rdtype: rows for rows in min((each.answer for each in final), key=len) if rows.name == name}
        if CNAME not in found:
            return [record.address for record in found.get(kind, ())]
        name = found[CNAME][0].target
        servers = await _servers_of(name)
    return None


async def _final_answers(
    name: dns.name.Name, kind: RdataType, servers: list[dns.name.Name]
) -> list[dns.message.Message]:
    """Follow the delegations from these servers, and return the answers of those that have the name's zone."""
    for _ in range(_STEPS_MAX):
        asked = await asyncio.gather(*(_ask(server, name, kind) for server in sorted(servers)[:_SERVERS_MAX]))
        answers = [each for each in asked if each is not None]
        # A firewall may divert port 53 to the same cache. Its answers lack this flag.
        if final := [each for each in answers if each.flags & dns.flags.AA]:
            return final
        if not (referrals := [rows for each in answers for rows in each.authority if rows.rdtype == NS]):
            break
        servers = [record.target for record in referrals[0]]
    return []


async def _ask(server: dns.name.Name, name: dns.name.Name, kind: RdataType) -> dns.message.Message | None:
    query = dns.message.make_query(name, kind, flags=0)
    with suppress(OSError, UnicodeError):
        addresses = await asyncio.to_thread(dialling.lookup, server.to_text(omit_final_dot=True))
        for address in {":" in each: each for each in addresses}.values():  # One of each family.
            with suppress(*_FAILURES):
                answer, _ = await dns.asyncquery.udp_with_fallback(query, address, _QUERY_TIMEOUT_S)
                if answer.rcode() in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
                    return answer
    return None
