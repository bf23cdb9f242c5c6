"""A DNS server that keeps the order of its records, and a resolver before it. Tests change `records` meanwhile."""

import contextlib
import socket
import threading

import dns.flags
import dns.message
import dns.opcode
import dns.rcode
import dns.rrset
import dns.tsig

UPDATE_SECRET = "c2VjcmV0LW9mLXRoZS1wcm92aWRlcg=="
UPDATE_KEY = dns.tsig.Key("acme", UPDATE_SECRET)


class Dns:
    def __init__(self, address):
        self.records = {}
        """The IPv4 and IPv6 addresses of each name."""
        self.zones = {}
        """The name of each zone's server."""
        self.aliases = {}
        self.texts = {}
        """The values of each name's TXT records. Updates that are signed with `UPDATE_KEY` change them."""
        self.updates = []
        self.delegated = {}
        """The name of the server of each zone that this one only refers to."""
        self._sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._sock.bind((address, 53))
        self._sock.settimeout(0.1)
        self._has_ended = threading.Event()
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def close(self):
        self._has_ended.set()
        self._thread.join()
        self._sock.close()

    def _serve(self):
        while not self._has_ended.is_set():
            with contextlib.suppress(OSError, dns.tsig.BadSignature):
                query, client = self._sock.recvfrom(512)
                message = dns.message.from_wire(query, keyring=UPDATE_KEY)
                answer = self._update(message) if message.opcode() == dns.opcode.UPDATE else self.answer(message)
                self._sock.sendto(answer.to_wire(want_shuffle=False), client)

    def _update(self, message):
        for rows in message.update if message.had_tsig else ():
            name, values = rows.name.to_text(omit_final_dot=True), {each.strings[0].decode() for each in rows}
            old = self.texts.get(name, set())
            self.texts[name] = old - values if rows.deleting else old | values
            self.updates.append(("cleanup" if rows.deleting else "present", name))
        return dns.message.make_response(message)

    def answer(self, query):
        response, question = dns.message.make_response(query, recursion_available=True), query.question[0]
        name, kind = question.name.to_text(omit_final_dot=True).lower(), question.rdtype.name
        if name in self.delegated:
            response.authority.append(dns.rrset.from_text(question.name, 1, "IN", "NS", f"{self.delegated[name]}."))
            return response
        response.flags |= dns.flags.AA
        known = [("AAAA" if ":" in each else "A", each) for each in self.records.get(name) or ()]
        known += [("NS", f"{self.zones[name]}.")] if name in self.zones else []
        known += [("TXT", each) for each in self.texts.get(name, ())]
        if name in self.aliases:
            kind, known = "CNAME", [("CNAME", f"{self.aliases[name]}.")]
        if not known:
            response.set_rcode(dns.rcode.NXDOMAIN)
        elif values := [value for each, value in known if each == kind]:
            response.answer.append(dns.rrset.from_text(question.name, 1, "IN", kind, *values))
        if question.rdtype.name == "TXT" and (texts := self.texts.get(target := self.aliases.get(name))):
            response.answer.append(dns.rrset.from_text(f"{target}.", 1, "IN", "TXT", *texts))
        return response


class CachingResolver(Dns):
    """Answers like the server `origin`, but remembers for good that a name was missing."""

    def __init__(self, address, origin):
        self.missing, self._origin = set(), origin
        super().__init__(address)

    def answer(self, query):
        name = query.question[0].name.to_text(omit_final_dot=True)
        response = super().answer(query) if name in self.missing else self._origin.answer(query)
        if response.rcode() == dns.rcode.NXDOMAIN:
            self.missing.add(name)
        response.flags &= ~dns.flags.AA
        return response
