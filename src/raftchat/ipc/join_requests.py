"""What a server that joins by a token asks, and what it is told. Each is one line of JSON inside TLS.

    newcomer ──▶ peer port (`peers/join_port.py`) ──▶ a worker (`server/drivers/admission.py`)

The worker decides. The Raft process adds the cluster key and the shared options to an admission.
"""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct

REQUEST_SIZE_MAX_BYTES = 2048
OptionValue = str | int | float | bool | list[str | int | float]


class JoinRequest(Struct, rename="pascal"):
    secret: bytes
    """The token's."""
    claim: Annotated[bytes, Meta(min_length=16)]
    """The newcomer's own secret, the same in each attempt."""
    url: str
    """Its peer URL."""
    address: str = ""
    """From which it has connected. The peer port sets it."""
    answers: bool = True
    """Tells a member of 0.6.0 that the newcomer answers the check of `net/dial_back.py`."""
    is_url_guessed: bool = False
    """Whether `url` is a guess and not from `--peer-url`. The cluster may then replace its host with `address`."""


class JoinAnswer(Struct, rename="pascal", omit_defaults=True):
    refusal: str = ""
    """For the user. Empty: the newcomer is a member."""
    is_temporary: bool = False
    node: int = 0
    members: dict[int, str] = {}
    options: dict[str, OptionValue] = {}
    """By their names in a configuration file, as they were typed."""
    optional: dict[str, OptionValue] = {}
    bucket: dict[str, OptionValue] = {}
    """Further options. A member of 0.6.0 sends some here and in `optional`, instead of in `options`."""
    files: dict[str, bytes] = {}
    """The content for each option that names a file."""
    notes: list[str] | None = None
    """What the user should know about the members. A newcomer of 0.6.0 needs the list even if it is empty."""
