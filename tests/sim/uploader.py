"""A simulated client that uploads, posts and deletes files, against each node's real `Inventory` and `Majority`.

A file is an attachment, its thumbnail, or the picture of a link preview, which an edit may remove.

A disk is a set of digests, and a transfer is a delay over a link that may be cut. Raft, the read index and the chat
state come from the simulator. An operator replaces a disk as soon as no member says that it is recovering. The client
runs as an optional fault, so runs without it are unchanged.
"""

from __future__ import annotations

from dataclasses import replace
from hashlib import sha256
from random import Random

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message, set_retention
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.commands import note_upload
from raftchat.chat.files.state import Files
from raftchat.chat.links import requests
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.chat.long_json import dumps
from raftchat.chat.messages.message import encode_post
from raftchat.chat.retention.policy import Policy
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.completeness import Completeness
from raftchat.node.files.inventory import Inventory
from raftchat.node.files.majority import Majority
from tests.support.chat.urgent_commands import about_urgent, principal_of_urgent
from tests.support.reference_log.log import pack

from .checkers import Violation
from .faults import Fault
from .faults.lost_disk import lose, may_lose
from .node import SimNode
from .scheduler import MS, SECOND
from .simulation import Simulation
from .worker import Post, Request

TICK_US = 250 * MS
DAY_MS = 3_000
LINK = {"URL": "http://news.test", "Host": "news.test", "Title": "News"}


class Disk(set[str]):
    is_full = False

    def has(self, digest: str) -> bool:
        return digest in self

    def each_hash(self) -> list[str]:
        return sorted(self)


def require(holds: object, what: str) -> None:
    if not holds:
        raise Violation("files", what)


class Uploader(Fault):
    share = 1.0

    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random)
        self._config = replace(simulation.plan.config, request_timeout_ms=4_000, file_answer_age_ms=1_000)
        self._disks = {node: Disk() for node in simulation.membership.voters}
        self._inventories: dict[int, Inventory] = {}
        self._completeness: dict[int, Completeness] = {}
        self._fetch_ends_us = dict.fromkeys(self._disks, 0)
        self._wiped: set[str] = set()
        """Files that lost a copy with a replaced disk, and may be on less than a majority since."""
        self._in_bucket: set[str] = set()
        """What the room client's entries have recorded there. This bucket never fails, and deletes nothing."""
        self._replaces = random.random() < 0.7
        self._posted: list[tuple[bytes, int, str]] = []
        self._links: dict[int, tuple[str, Command]] = {}
        """For each message with a link preview, by its ID: the preview's picture, and the edit that removes it."""
        self._uploads = 0
        self._reached = simulation.trace.reached
        simulation.observers.ended.append(self._ended)
        simulation.observers.booted.append(self._booted)

    def start(self) -> None:
        self.again(TICK_US)
        self._tick()

    def heal(self) -> None:
        for disk in self._disks.values():
            disk.is_full = False

    # The nodes

    def _running(self) -> list[SimNode]:
        return [node for node in self.simulation.up() if node.id in self._disks and not node.paused]

    def _reaches(self, one: SimNode, other: SimNode) -> bool:
        links = self.simulation.network.links
        return one is other or not (links[one.id, other.id].cuts or links[other.id, one.id].cuts)

    def _booted(self, node: SimNode) -> None:
        """As the Raft process wires its files."""
        if node.id in self._disks:
            inventory = self._inventories[node.id] = Inventory(
                self._config, self._disks[node.id], node.clock.monotonic_ms()
            )
            completeness = self._completeness[node.id] = Completeness(node.raft, inventory)
            node.storage.may_end_recovery = completeness.may_end_recovery

    def _inventory(self, node: SimNode) -> Inventory:
        return self._inventories[node.id]

    def _tick(self) -> None:
        for node in self._running():
            inventory, disk = self._inventory(node), self._disks[node.id]
            inventory.follow(node.maintenance.state, *node.clock.read_ms(), scarce=disk.is_full)
            self._in_bucket.update(each.digest for each in node.maintenance.state.files.objects.each())
            for digest in filter(inventory.is_cached, disk.each_hash()):
                inventory.evict(digest, 1)
                self._reached["file evicted"] += 1
            self._catch_up(node)
            for digest in inventory.deletable():
                inventory.delete(digest)
                self._reached["file deleted"] += 1
            if inventory.due_ms <= node.clock.monotonic_ms():
                self._confirm(node)
        self._require_on_majority()
        self._require_references()
        self._replace_a_disk()
        self.simulation.scheduler.after(TICK_US, self._tick)

    def _catch_up(self, node: SimNode) -> None:
        """One file at a time, over a slow link."""
        missing, now_us = self._inventory(node).missing, self.simulation.scheduler.now_us
        for digest in sorted([*missing.wanted, *missing.gone]):
            is_nowhere = not self._copies(digest) and digest not in self._in_bucket
            if is_nowhere and node.driver.caught_up and missing.give_up(digest):
                self._reached["file given up"] += 1
            elif now_us >= self._fetch_ends_us[node.id] and self._fetch(node, digest) is Holding.FETCHING:
                self._fetch_ends_us[node.id] = now_us + 3 * TICK_US

    def _confirm(self, node: SimNode) -> None:
        inventory, asked_ms = self._inventory(node), node.clock.monotonic_ms()
        reading = self.simulation.clients.read_at(node.id)

        def answered() -> None:
            if reading.outcome == "ok":
                inventory.confirmed(asked_ms, reading.read_index)

        reading.on_outcome = answered
        answered()

    def _fetch(self, node: SimNode, digest: str) -> Holding:
        if self._disks[node.id].is_full:
            self._reached["file refused by a full disk"] += 1
            return Holding.DISK_FULL
        sources = (self._disks[other.id] for other in self._running() if self._reaches(node, other))
        if not any(digest in source for source in (self._in_bucket, *sources)):
            return Holding.FAILED
        self.simulation.scheduler.after(self.random.randrange(SECOND), self._place, node, node.life, digest)
        return Holding.FETCHING

    def _place(self, node: SimNode, life: int, digest: str) -> None:
        if node.up and node.life == life:
            self._inventory(node).promise(digest, node.clock.monotonic_ms())
            self._disks[node.id].add(digest)
            self._inventory(node).arrived(digest)

    # The clients, and the faults of disks

    def strike(self) -> None:
        self.again(TICK_US)
        random, nodes = self.random, [node for node in self._running() if node.maintenance.state.level >= 2]
        if not nodes:
            return
        node, chance = random.choice(nodes), random.random()
        if chance < 0.05:
            for number, disk in self._disks.items():
                disk.is_full = number == node.id and not disk.is_full
        elif chance < 0.1:
            self._submit(node, set_retention(b"files", Policy(max_file_bytes=random.choice((None, 3)))))
        elif chance < 0.3 and self._posted:
            self._submit(node, delete_message(*random.choice(self._posted)[:2], 0))
        elif chance < 0.38 and self._links:
            self._submit(node, random.choice([*self._links.values()])[1])
        elif chance < 0.5 and node.maintenance.state.level >= 6:
            self._late_preview(node)
        elif chance < 0.58 and node.maintenance.state.level >= 7:
            command = random.choice(about_urgent(random, state := node.maintenance.state, b"links"))
            self._submit(node, command, principal_of_urgent(random, state) if command.kind == KIND_POST else b"")
        elif chance > 0.97 and node.maintenance.state.level >= 5:
            on, allowed = random.choice((None, True, False)), random.choice((None, [], [LINK["URL"]]))
            self._submit(node, SetLinkPreviews(LOCAL_ADMIN, random.randbytes(32).hex(), on, allowed).command())
        elif not self._disks[node.id].is_full:
            # Old bytes come again, so that clean-up races their posts.
            self._uploads += 1
            count = random.randint(1, 2) if node.maintenance.state.level >= max(5, 5) else 1
            numbers = random.sample(range(self._uploads // 2, self._uploads + 1), count)
            digests = [sha256(b"%d" % number).hexdigest() for number in numbers]
            for digest in digests:
                self._place(node, node.life, digest)
            self._ask(node, node.life, digests, Majority(self._config, node.clock.monotonic_ms()))

    def _late_preview(self, node: SimNode) -> None:
        """Post a link that asks for its preview, or answer such a request as the leader's job does."""
        random, state, url = self.random, node.maintenance.state, LINK["URL"]
        if not state.link_previews.is_on:
            self._submit(node, SetLinkPreviews(LOCAL_ADMIN, random.randbytes(32).hex(), on=True).command())
        elif id := next(iter(state.preview_requests.waiting), 0):
            card = edit_message(b"links", id, 1, "u", url, self._config, {"LinkPreview": LINK}, amends=id)
            self._submit(node, random.choice((card, card, requests.EndPreviewRequest(id).command())))
            self._reached["late preview answered"] += 1
        elif sessions := list(state.accounts.sessions_by_id):
            post = Command(KIND_POST, b"links", encode_post("u", url, {"PreviewRequested": url}))
            principal = principals.encode(principals.Kind.SESSION, sessions[-1])
            self._submit(node, post, principal if state.level >= 6 else b"")

    def _replace_a_disk(self) -> None:
        simulation, nodes = self.simulation, self._running()
        if not (self._replaces and simulation.plan.wiping and simulation.faulty and len(nodes) == len(self._disks)):
            return
        if not may_lose(simulation) or not all(node.driver.caught_up for node in nodes):
            return
        if any(self._completeness[node.id].waits_for() for node in nodes):
            self._reached["operator waits for files"] += 1
        elif len(self._posted) >= 8:
            node = min(nodes, key=lambda node: node.storage.incarnation)
            lose(node, None)
            self._wiped |= self._disks[node.id]
            self._disks[node.id].clear()
            simulation.restart_later(node, 50 * MS)

    def _ask(self, node: SimNode, life: int, digests: list[str], majority: Majority) -> None:
        if node not in self._running() or node.life != life:
            return
        now_ms = node.clock.monotonic_ms()
        for other in self._running():
            if self._reaches(node, other):
                inventory, its_ms = self._inventory(other), other.clock.monotonic_ms()
                lacking = [self._fetch(other, digest) for digest in digests if not inventory.promise(digest, its_ms)]
                majority.answered(other.id, lacking[0] if lacking else Holding.STORED, now_ms)
        outcome = majority.outcome(self._disks, now_ms)
        self._reached[f"upload: {outcome.name.lower()}"] += 1
        if outcome is Holding.FETCHING:
            self.simulation.scheduler.after(TICK_US, self._ask, node, life, digests, majority)
        elif outcome is Holding.STORED:
            self._post(node, digests)

    def _post(self, node: SimNode, digests: list[str]) -> None:
        """Post the first file as an attachment, and a second one as its thumbnail or as the picture of a link."""
        file, room = attachment(digests[0], "a", 1), self.random.choice((b"files", b"room-0"))
        if self.random.random() < 0.2:
            self._submit(node, note_upload(file, DAY_MS))
            return
        files, preview = [file], None
        if len(digests) > 1 and self.random.random() < 0.4:
            file |= {"Thumbnail": digests[1], "ThumbnailSize": 1}
        elif len(digests) > 1:
            preview = LINK | {"Picture": {"Hash": digests[1], "Size": 1, "Width": 16, "Height": 16}}
            if self.random.random() < 0.5:
                files, digests = [], digests[1:]
        # Some are mails, which always have files.
        is_mail = not preview and digests[0] < "4" and node.maintenance.state.level >= 7
        hook = {"ID": 0, "Mail": {"From": "", "Keys": [digests[0][:32], "0" * 32]}} if is_mail else None
        value = encode_post("u", LINK["URL"], {"Files": files, "LinkPreview": preview, "Hook": hook})
        post = self._submit(node, Command(KIND_POST, room, value))
        self.simulation.scheduler.after(self._config.request_timeout_ms * MS, post.settle, "unknown")

        def answered() -> None:
            if post.outcome != "ok":
                return
            for digest in digests:
                require(self._is_safe(digest), f"{digest} is on no majority at its 201")
                self._posted.append((room, post.index, digest))
            self._reached["file posted"] += 1
            self._reached["thumbnail posted"] += "Thumbnail" in file
            if preview:
                edit = edit_message(room, post.index, 1, "u", "no link", self._config, {"Files": files})
                self._links[post.index] = digests[-1], edit
                self._reached["link preview posted"] += 1

        post.on_outcome = answered

    def _submit(self, node: SimNode, command: Command, principal: bytes = b"") -> Post:
        post = Post(0, record=pack(*command, principal))
        node.submit(Request(0, node.id, [post], post.record))
        return post

    # What must hold

    def _copies(self, digest: str) -> int:
        return sum(digest in disk for disk in self._disks.values())

    def _is_safe(self, digest: str) -> bool:
        is_on_disks = self._copies(digest) > (0 if digest in self._wiped else len(self._disks) // 2)
        return is_on_disks or digest in self._in_bucket

    def _require_on_majority(self) -> None:
        for node in self._running():
            if node.maintenance.state.applied_index == self.simulation.committed.last_index:
                for room, index, digest in self._posted:
                    if not self._is_safe(digest):
                        is_shown = node.maintenance.state.files.references.shows(room, index, digest)
                        require(not is_shown, f"the file of message {index} has {self._copies(digest)} copies left")

    def _require_references(self) -> None:
        """A message keeps its files until it is deleted, and the picture of its link until it is edited."""
        for node in self._running():
            state = node.maintenance.state
            for room, index, digest in self._posted:
                if room not in state.rooms or not state.rooms[room].floor <= index <= state.applied_index:
                    continue
                change, is_shown = state.changes.of(index), state.files.references.shows(room, index, digest)
                if change and (change.deleted or digest == self._links[index][0]):
                    require(not is_shown, f"message {index} keeps a file that it no longer shows")
                elif room != b"files":  # There retention removes files.
                    require(is_shown, f"message {index} has lost a file")

    def _ended(self) -> None:
        """In the end each node has exactly the files that messages show, and that are not left to the bucket."""
        scheduler = self.simulation.scheduler
        for node in self._running():
            node.clock.step_wall(10**7)  # The day is over on every clock.
            self._inventory(node).follow(node.maintenance.state, *node.clock.read_ms(), scarce=False, everything=True)
        for _ in range(120):
            scheduler.run_until(scheduler.now_us + SECOND)
            states = {node.id: node.maintenance.state.files for node in self._running()}
            acknowledged = {digest for *_, digest in self._posted}
            if len({_content(files) for files in states.values()}) == 1 and all(
                acknowledged.intersection(files.on_disks()) <= self._disks[node] <= set(files.on_disks())
                for node, files in states.items()
            ):
                return
        require(False, f"the disks hold { ({node: len(disk) for node, disk in self._disks.items()}) } files in the end")


def _content(files: Files) -> tuple[object, ...]:
    return dumps(files.summary()), *((key, *rows) for key, rows in files.references.by_room())
