"""Reads one mail in a process of its own, which the system ends when it takes too much time or memory.

Python's parser has no limits, and a thread could not be stopped. The arguments are an `Order` as JSON, the seconds of
CPU time and the bytes of memory. Standard input is the mail's file. The output is a `ReadMail` as a line of JSON, and
then the bytes of its files.
"""

from __future__ import annotations

import sys

import msgspec

from raftchat.common.confinement import confine
from raftchat.mail_text.message import read_mail
from raftchat.mail_text.result import Order


def _main(order: str, cpu_max_s: str, memory_max_bytes: str) -> None:
    confine(int(cpu_max_s), int(memory_max_bytes))
    mail, contents = read_mail(sys.stdin.buffer, msgspec.json.decode(order, type=Order))
    sys.stdout.buffer.writelines([msgspec.json.encode(mail), b"\n", *contents])


if __name__ == "__main__":
    _main(*sys.argv[1:])
