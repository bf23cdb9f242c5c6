"""Uploads files to real nodes, and looks at what they store."""

from __future__ import annotations

import contextlib
from hashlib import sha256
from typing import Any
from urllib.parse import quote

import httpx2

from raftchat.datadir.file_store import FileStore
from tests.support.nodes.cluster import Node
from tests.support.plain import NO_TLS

PNG = b"\x89PNG\r\n\x1a\n"
FLAGS = ("--workers", "1", "--segment-size", "1MiB")


def path_of(data: bytes, name: str = "a") -> str:
    return f"/files/{sha256(data).hexdigest()}/{quote(name, safe='')}"


def code(response: httpx2.Response) -> tuple[int, str]:
    return response.status_code, response.json().get("code", "")


class Person(httpx2.Client):
    def __init__(self, node: Node, token: str = "") -> None:
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        super().__init__(base_url=node.url, headers=headers, verify=NO_TLS, timeout=120)

    def upload(self, data: bytes, name: str = "a", kind: str = "") -> dict[str, Any]:
        response = self.post("/files", params={"name": name}, content=data, headers={"Content-Type": kind})
        assert response.status_code == 201, response.text
        return dict(response.json()["File"])

    def name(self, room: str, *files: Any) -> httpx2.Response:
        return self.post(f"/rooms/{room}", json={"Files": files})

    def share(self, room: str, data: bytes) -> int:
        response = self.post(f"/rooms/{room}", files={"file": ("a", data)})
        assert response.status_code == 201, response.text
        return int(response.json()["ID"])

    def sees(self, data: bytes) -> bool:
        response = self.get(path_of(data))
        assert response.content == data or code(response) == (404, "file_not_found")
        return response.is_success


def stored(node: Node) -> set[str]:
    return set(FileStore(node.data_dir).hashes())


def lacks_nothing(node: Node) -> bool:
    with contextlib.suppress(httpx2.HTTPError, KeyError):
        index = int(node.get("/rooms").raise_for_status().headers["x-raft-index"])
        files = node.get("/raft").json()["Files"]
        return files["Missing"] == 0 and files["CheckedIndex"] >= index
    return False
