"""What a capture between the nodes shows, also before and after an upgrade from 0.3.0, which did not encrypt."""

import contextlib
import socket
import struct
import threading

import pytest

from tests.support import released
from tests.support.nodes.files import Person
from tests.support.nodes.namespaces import AVAILABLE, PEER_PORT, NetworkCluster
from tests.support.nodes.people import account, asked
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.timeout(200),
    pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2"),
]

ETH_P_ALL = 3


@contextlib.contextmanager
def captured(device):
    """Yields what has passed to and from peer ports at that device. It grows until the block ends."""
    seen, has_ended = bytearray(), threading.Event()

    def read():
        while not has_ended.is_set():
            with contextlib.suppress(TimeoutError):
                frame = sock.recv(1 << 17)
                if frame[12:14] == b"\x08\x00" and PEER_PORT in struct.unpack_from("!HH", frame, 34):
                    seen.extend(frame)

    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)) as sock:
        sock.bind((device, ETH_P_ALL))
        sock.settimeout(0.1)
        (thread := threading.Thread(target=read)).start()
        try:
            yield seen
        finally:
            has_ended.set()
            thread.join()


def run(node, program):
    command = list(node.command)
    node.command = [*command[:4], *program, *command[command.index("--id") :]]


def test_capture_shows_no_message_and_no_file():
    with NetworkCluster(2) as cluster, captured(cluster.link(2)) as seen:
        with Person(cluster.start()[1]) as sending, Person(cluster[2]) as receiving:
            seen.clear()
            cluster[1].must_post("talk", "<message>")
            sending.share("talk", data := b"<file>" * 2000)
            assert receiving.sees(data)
        assert "<message>" in cluster[2].texts("talk")
        wait_for("the capture has the file", lambda: len(seen) > len(data))
        assert not [word for word in (b"<message>", b"<file>") if word in seen]


@pytest.mark.deep
def test_messages_files_and_snapshots_are_encrypted_also_to_the_last_release():
    with NetworkCluster(3) as cluster, captured(cluster.link(3)) as seen:
        run(cluster[3], released.LATEST.command())
        token = account(cluster.start()[1], "ann")

        def is_visible(text):
            seen.clear()
            asked(cluster[1], "POST", "/rooms/talk", token, {"Message": text})
            with Person(cluster[1], token) as sending, Person(cluster[3], token) as receiving:
                sending.share("talk", data := f"<file {text}>".encode())
                assert receiving.sees(data)
            assert text in cluster[3].texts("talk")
            before = len(seen)
            wait_for("the capture has caught up", lambda: len(seen) > before + 2000)
            return text.encode() in seen

        assert not is_visible("secret")
        seen.clear()
        cluster.replace_disk(cluster[3])
        assert len(seen) > 10_000
        assert b"secret" not in seen
