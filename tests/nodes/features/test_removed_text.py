"""Whatever was removed leaves every file of three real, idle nodes by the deadline in docs/admin/reliability.md.

With `-s`, the test prints when each marker had left each node.
"""

from __future__ import annotations

import contextlib
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx2
import pytest

from tests.nodes.edited_room import Chat, ask
from tests.support.nodes.cluster import Cluster
from tests.support.plain import NO_TLS
from tests.support.waiting import wait_for

pytestmark = pytest.mark.deep

GRACE_S = 5
DEADLINE_S = 24 * GRACE_S + 6 * 60
KEPT = {"keptword", "kepttopic", "keptfile", "keptroomnote"}
REMOVED = {
    *("deletedword", "editedword", "draftword", "roomword", "roomtopic", "roomfile", "roombytes", "deletedfirst"),
    *("expiredword", "deletedexpired", "oldtopic", "deletedfile", "deletedbytes", "tokenlabel", "hookname", "🦓"),
    *("uploadname", "uploadbytes", "oldstatus", "leavername", "scheduledword", "noteword"),
    *("oldroomnote", "doomednote", "movedword", "movedfile", "movedbytes"),
}


def markers_in(directory: Path) -> set[str]:
    found = set()
    for path in directory.rglob("*"):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):
            data = path.read_bytes()
            found |= {marker for marker in KEPT | REMOVED if marker.encode() in data}
    return found


def store_and_remove(cluster: Cluster) -> None:
    token, leaving = Chat(cluster, "general", "zoe").token, Chat(cluster, "general", "yan").token

    def do(method: str, path: str, body: Any = None, token: str = token) -> httpx2.Response:
        return ask(cluster, 0, method, path, body, token).raise_for_status()

    def say(room: str, text: str, **members: Any) -> str:
        return f"/rooms/{room}/messages/{do('POST', f'/rooms/{room}', {'Message': text, **members}).json()['ID']}"

    def attach(room: str, name: str) -> str:
        url, files = f"{cluster[1].url}/rooms/{room}", {"file": (f"{name}file.txt", f"{name}bytes".encode())}
        answer = httpx2.post(url, files=files, headers={"Authorization": f"Bearer {token}"}, timeout=30, verify=NO_TLS)
        return f"/rooms/{room}/messages/{answer.raise_for_status().json()['ID']}"

    do("PUT", "/users/zoe/role", {"Role": "admin"}, token="")

    # Each group has a segment that stays mostly live, so that only the deadline has it rewritten.
    def fill() -> None:
        for _ in range(20):
            say("filler", "f" * 30_000)

    say("doomed", "roomword")
    deleted = [say("doomed", "deletedfirst"), say("short", "deletedexpired")]
    attach("doomed", "room")
    fill()
    for text in ("expiredword", "newer"):
        say("short", text)
    fill()
    kept = say("general", "keptword")
    attach("general", "kept")
    do("PUT", "/rooms/general/topic", {"Topic": "oldtopic"})
    do("PUT", "/rooms/general/note", {"Text": "oldroomnote", "Base": ""})
    do("PUT", "/rooms/doomed/note", {"Text": "doomednote", "Base": ""})
    do("PUT", "/rooms/doomed/topic", {"Topic": "roomtopic"})
    do("PUT", f"{kept}/reactions/{quote('🦓')}")
    do("POST", "/me/tokens", {"Label": "tokenlabel"}, leaving)
    do("PUT", "/me/profile", {"DisplayName": "leavername"}, leaving)
    do("PUT", "/me/profile", {"Status": "oldstatus"})
    later = {"RoomName": "general", "At": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
    scheduled = do("POST", "/me/scheduled", {"Message": "scheduledword", **later}).json()["ID"]
    do("POST", "/me/reminders", {"Message": "noteword", "At": later["At"]}, leaving)
    hook = do("POST", "/rooms/general/hooks", {"Label": "hookname"}).json()["ID"]
    fill()
    deleted += [say("general", "deletedword"), attach("general", "deleted")]
    url, headers = f"{cluster[1].url}/files?name=uploadname.txt", {"Authorization": f"Bearer {token}"}
    upload = httpx2.post(url, content=b"uploadbytes", headers=headers, timeout=30, verify=NO_TLS).raise_for_status()
    deleted.append(say("general", "a file", Files=[upload.json()["File"]["Hash"]]))
    edited = say("general", "editedword")
    moved = [say("general", "movedword"), attach("general", "moved")]
    do("PATCH", edited, {"Message": "draftword"})
    fill()
    for node in cluster:
        wait_for("all markers are stored", lambda node=node: markers_in(node.data_dir) >= REMOVED, 60, 0.5)

    copies = [do("POST", f"{path}/move", {"Room": "filler"}).json()["ID"] for path in moved]
    deleted += [f"/rooms/filler/messages/{id}" for id in copies]
    for path in (*deleted, f"{kept}/reactions/{quote('🦓')}", f"/rooms/general/hooks/{hook}", "/users/yan"):
        do("DELETE", path)
    do("DELETE", f"/me/scheduled/{scheduled}")
    do("DELETE", "/rooms/doomed")
    do("PATCH", edited, {"Message": "final"})
    do("PUT", "/me/profile", {"Status": ""})
    do("PUT", "/rooms/general/topic", {"Topic": "kepttopic"})
    do("PUT", "/rooms/general/note", {"Text": "keptroomnote", "Overwrite": True})
    do("PUT", "/rooms/short/retention", {"MaxMessages": 1})


@pytest.mark.timeout(DEADLINE_S + 240)
def test_removed_text_leaves_leader_and_followers_by_the_deadline_also_across_a_restart() -> None:
    with Cluster(3, "--segment-size", "512KiB", "--delete-grace", f"{GRACE_S}s", "--local-admin") as cluster:
        cluster.start()
        store_and_remove(cluster)
        began_s = time.monotonic()
        restarted = cluster.followers()[0]
        left = {node.id: set(REMOVED) for node in cluster}
        restart_s = began_s + 90
        print(f"leader: node {cluster.leader().id}; restarted after 90 s: node {restarted.id}")
        while any(left.values()) and time.monotonic() - began_s < DEADLINE_S:
            time.sleep(2)
            if time.monotonic() >= restart_s:
                restart_s += DEADLINE_S
                restarted.kill()
                restarted.start()
                restarted.wait_ready()
            for node in cluster:
                if gone := left[node.id] - markers_in(node.data_dir):
                    print(f"{time.monotonic() - began_s:4.0f} s node {node.id}: {' '.join(sorted(gone))}")
                    left[node.id] -= gone
        assert [markers_in(node.data_dir) for node in cluster] == [KEPT] * 3
        assert len(ask(cluster, 1, "GET", "/search?q=keptword").json()) == 1
