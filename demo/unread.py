"""Marks the last messages as unread for the visitor's account, because after an import everything is read."""

from __future__ import annotations

from datetime import datetime
from urllib.parse import quote

import httpx2

from raftchat.cli import api


def mark_unread(url: str, user: str, since: datetime) -> None:
    """Mark the messages after `since` as unread for `user`.

    `url` is from `api.node_of`. Raises RequestFailed or HTTPError.
    """
    token = api.send(url, f"{api.user_path(user)}/tokens", "POST", {"Label": "make demo", "ExpiresIn": "10m"})
    headers = {"Authorization": f"Bearer {token['Token']}"}
    # The node has no TLS, and loading the system's certificates would only take time.
    with httpx2.Client(base_url=url, headers=headers, timeout=api.TIMEOUT_S, trust_env=False, verify=False) as http:
        for record in http.get("/me/rooms").raise_for_status().json():
            room = quote(record["Name"], safe="")
            first_unread: dict[str, int] = {}
            for message in http.get(f"/rooms/{room}").raise_for_status().json():
                if datetime.fromisoformat(message["PostedAt"]) > since:
                    place = f"threads/{room}/{message['Thread']}" if message.get("ThreadOnly") else f"rooms/{room}"
                    first_unread.setdefault(place, message["ID"])
            for place, id in first_unread.items():
                http.put(f"/me/{place}?back=true", json={"ReadID": id - 1}).raise_for_status()
        http.post("/logout").raise_for_status()
