"""A DNS server that keeps the order of its records, and a resolver before it. Tests change `records` meanwhile."""

import contextlib
import socket
import threading

import dns.flags
import dns.message
import dns.rcode
import dns.rrset


class Dns:
    def __init__(self, address):
        self.records = {}
        """The IPv4 and IPv6 addresses of each name."""
        self.zones = {}
        """The name of each zone's server."""
        self.aliases = {}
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
            with contextlib.suppress(OSError):
                query, client = self._sock.recvfrom(512)
                self._sock.sendto(self.answer(dns.message.from_wire(query)).to_wire(want_shuffle=False), client)

    def answer(self, query):
        response, question = dns.message.make_response(query, recursion_available=True), query.question[0]
        name, kind = question.name.to_text(omit_final_dot=True).lower(), question.rdtype.name
        if name in self.delegated:
            response.authority.append(dns.rrset.from_text(question.name, 1, "IN", "NS", f"{self.delegated[name]}."))
            return response
        response.flags |= dns.flags.AA
        known = [("AAAA" if ":" in each else "A", each) for each in self.records.get(name) or ()]
        known += [("NS", f"{self.zones[name]}.")] if name in self.zones else []
        if name in self.aliases:
            kind, known = "CNAME", [("CNAME", f"{self.aliases[name]}.")]
        if not known:
            response.set_rcode(dns.rcode.NXDOMAIN)
        elif values := [value for each, value in known if each == kind]:
            response.answer.append(dns.rrset.from_text(question.name, 1, "IN", kind, *values))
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
