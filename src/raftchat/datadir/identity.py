"""A node's identity: cluster id, member id, epoch, and the cluster's initial members.

The file `identity` is one line of header and one of JSON:

    raft-chat identity 1 <XXH3-64 of "1 " and the second line without its newline, 16 hex digits>
    {"ClusterID":"…","ID":1,"Epoch":1,"Members":{"1":"http://…","2":"http://…"}}

Bootstrap writes it last, so a directory with it is complete, and one without it never belonged to a node. The cluster
id is the hash of the peer URLs in order. So all nodes compute the same id, and two clusters differ unless all their
URLs are equal. A cluster of one gets a random id: if its node starts over, members added earlier refuse it. After
bootstrap the id is only compared. The log's membership entries build on the initial members in this file.

A node that joined a running cluster has two more fields, `"URL":"http://…","JoinedAt":57`: its peer URL, and an index
at which it was a member. It has initial members only if they were still the members then; otherwise the log or a
snapshot names the later ones. A member whose URL has changed also has these two fields.

A restored directory belongs to a new cluster with a new epoch. During the restore it has the file `restoring` and no
identity, so no node starts on it.

After `raft-chat recover`, all members have `"EndedEpochs":[1]`. The survivor also has `"Takeover":[…]` until its log
has the new epoch's first entries. Meanwhile the header has format 3, so that no older version starts on it.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

import orjson
import xxhash

from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.cluster_view import ClusterView
from raftchat.datadir.errors import CorruptFile, NewerFormat, StorageError
from raftchat.datadir.files import write_durably

FILE_NAME = "identity"
RESTORING = "restoring"
IMPORTING = "importing"
FORMAT = 1
_TAKEOVER_FORMAT = 3
"""The file's format during a takeover. Version 0.5.0 wrote format 2, whose plan ends with `noops`."""
_MAGIC = b"raft-chat identity "


class Takeover(NamedTuple):
    """The plan of `raft-chat recover`, by which anybody who opens the directory can finish it."""

    kept_index: int
    """The survivor's last entry of the ended epoch."""
    complete_time_ms: int
    """The time up to which the survivor has everything that was acknowledged."""
    term: int
    """The term of the new epoch's first entries."""
    time_ms: int
    noops: int
    """The number of no-ops after the takeover's entries. Only version 0.5.0 plans any, in place of `gap`."""
    gap: int = 0
    """The number of IDs that are skipped before the takeover's entries."""
    level: int = 5
    """The feature level that the takeover's entries set."""


@dataclass(frozen=True, slots=True)
class Identity:
    cluster_id: str
    """16 hex digits, the same on every member."""
    member_id: int
    epoch: int
    """The cluster's generation, raised by a restore or takeover. Message IDs are not comparable across epochs."""
    members: dict[int, str]
    """id → peer URL, as the cluster began. Empty: this node joined later."""
    url: str = ""
    """This node's peer URL, if it joined later or its URL has changed."""
    joined_at: int = 0
    """An index at which this node was a member at `url`. Older entries about its id mean an earlier member."""
    ended_epochs: tuple[int, ...] = ()
    """The earlier epochs that `raft-chat recover` has ended, oldest first. A node that is still in one must stop."""
    takeover: Takeover | None = None
    """A takeover that is decided, but whose entries the log may still lack."""

    @property
    def own_url(self) -> str:
        return self.url or self.members[self.member_id]


def bootstrap(member_id: int, urls: Sequence[str], salt: str = "") -> Identity:
    """The identity of member `member_id` (1-based) of a new cluster. `salt`: a random salt for a cluster of one."""
    assert 1 <= member_id <= len(urls)
    digest = xxhash.xxh3_64_hexdigest("\n".join([*urls, *([salt] if salt else [])]).encode())
    return Identity(digest, member_id, 1, dict(enumerate(urls, start=1)))


def restored(
    old: Identity,
    member_id: int,
    urls: Sequence[str],
    epoch: int,
    last_index: int,
    last_term: int,
    *,
    retention: bool = True,
) -> Identity:
    """The identity of a member of a cluster that is restored from a copy ending at `last_index`.

    The cluster id hashes all inputs of the restore. Members restored from different copies, at different times, or with
    different `retention` refuse each other. They also refuse all members of the old cluster.
    """
    assert 1 <= member_id <= len(urls)
    assert epoch > old.epoch
    origin = f"{old.cluster_id} {old.epoch} {epoch} {last_index} {last_term}{'' if retention else ' none'}"
    digest = xxhash.xxh3_64_hexdigest("\n".join([*urls, origin]).encode())
    return Identity(digest, member_id, epoch, {node: url for node, url in enumerate(urls, start=1) if url})


def differing(new: Identity, how: str) -> Identity:
    """The identity after a restore with an unusual result, so that members with another result refuse this one."""
    return replace(new, cluster_id=xxhash.xxh3_64_hexdigest(f"{new.cluster_id} {how}".encode()))


def joined(member_id: int, url: str, cluster_id: str, epoch: int, joined_at: int) -> Identity:
    """The identity of a member that was added to a running cluster."""
    assert url
    return Identity(cluster_id, member_id, epoch, {}, url, joined_at)


def joined_by(view: ClusterView, member_id: int) -> Identity:
    """The identity of a member with an empty directory, from another node's view that lists it."""
    own = joined(member_id, view.members[member_id], view.cluster_id, view.epoch, view.members_at)
    own = replace(own, ended_epochs=view.ended_epochs)
    # If the members have never changed, no entry of the log names them. Otherwise it must not start from the founders:
    # the only founder of a grown cluster would be a majority of them.
    return replace(own, members=dict(view.founders)) if view.founders == view.members else own


def moved(before: Identity, url: str, as_of: int = 0) -> Identity:
    """The identity of a member whose URL has changed, according to the membership at index `as_of`."""
    return replace(before, url=url, joined_at=max(before.joined_at, as_of))


def for_copy(original: Identity, epoch: int) -> Identity:
    """The identity for a copy of the only voter. It needs a new epoch: message IDs may differ from the original's."""
    assert epoch > original.epoch
    return replace(original, epoch=epoch)


def taking_over(before: Identity, epoch: int, takeover: Takeover) -> Identity:
    """The identity of a survivor that goes on as its cluster's only member."""
    assert epoch > before.epoch
    ended, joined_at = (*before.ended_epochs, before.epoch), min(before.joined_at, takeover.kept_index)
    return replace(before, epoch=epoch, joined_at=joined_at, ended_epochs=ended, takeover=takeover)


def encode(identity: Identity) -> bytes:
    fields: dict[str, object] = {
        "ClusterID": identity.cluster_id,
        "ID": identity.member_id,
        "Epoch": identity.epoch,
        "Members": {str(member): url for member, url in identity.members.items()},
    }
    if identity.url:
        fields |= {"URL": identity.url, "JoinedAt": identity.joined_at}
    if identity.ended_epochs:
        fields["EndedEpochs"] = identity.ended_epochs
    if identity.takeover:
        fields["Takeover"] = tuple(identity.takeover)
    body, version = orjson.dumps(fields), _TAKEOVER_FORMAT if identity.takeover else FORMAT
    return b"%s%d %s\n%s\n" % (_MAGIC, version, _checksum(version, body), body)


def decode(data: bytes, path: str) -> Identity:
    """Raises CorruptFile, or StorageError for a newer format."""
    header, _, rest = data.partition(b"\n")
    fields = header.removeprefix(_MAGIC).split(b" ")
    if not header.startswith(_MAGIC) or len(fields) != 2 or not fields[0].isdigit():
        raise CorruptFile(path, "not an identity file of raft-chat")
    version, body = int(fields[0]), rest.removesuffix(b"\n")
    if not rest.endswith(b"\n") or _checksum(version, body) != fields[1]:
        raise CorruptFile(path, "checksum does not match; put this file back from a backup of this node")
    if not FORMAT <= version <= _TAKEOVER_FORMAT:
        raise NewerFormat(path, version)
    value = orjson.loads(body)
    members = {int(member): url for member, url in value["Members"].items()}
    return Identity(
        value["ClusterID"],
        value["ID"],
        value["Epoch"],
        members,
        value.get("URL", ""),
        value.get("JoinedAt", 0),
        tuple(value.get("EndedEpochs", ())),
        Takeover(*value["Takeover"]) if "Takeover" in value else None,
    )


def _checksum(version: int, body: bytes) -> bytes:
    # The version is part of it, so that damage to the version is not taken for a newer format.
    return xxhash.xxh3_64_hexdigest(b"%d %s" % (version, body)).encode()


def store(directory: str, identity: Identity) -> None:
    """Durable on return. Raises OSError."""
    write_durably(os.path.join(directory, FILE_NAME), encode(identity))


def load(directory: str) -> Identity | None:
    """Read the directory's identity, or None if no node has used it. Raises CorruptFile, StorageError, OSError."""
    path = os.path.join(directory, FILE_NAME)
    try:
        with open(path, "rb") as file, reading(path):
            data = file.read()
    except FileNotFoundError:
        require_finished(directory)
        return None
    return decode(data, path)


def require_finished(directory: str) -> None:
    """Raise StorageError if the directory lacks its identity because a restore or an import has not finished."""
    if os.path.exists(os.path.join(directory, FILE_NAME)):
        return
    if os.path.lexists(os.path.join(directory, RESTORING)):
        raise StorageError(f"a restore into {directory} was broken off; give the same restore command again") from None
    if os.path.lexists(os.path.join(directory, IMPORTING)):
        raise StorageError(f"an import into {directory} was broken off, or was incomplete; run it again") from None


def check(identity: Identity, directory: str, member_id: int) -> None:
    """Raises StorageError, with the remedies, if this is the directory of another member."""
    if identity.member_id != member_id:
        raise StorageError(
            f"{directory} belongs to node {identity.member_id}, and this node was started with --id {member_id}; "
            f"use --id {identity.member_id}, or another --data-dir: an empty one gets all data from the other members"
        )
