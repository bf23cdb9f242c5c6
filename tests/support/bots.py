"""Creates a bot for a test, as an administrator would."""

from __future__ import annotations

from typing import NamedTuple

import httpx2
from slack_sdk import WebClient


class MadeBot(NamedTuple):
    id: int
    name: str
    token: str
    app_token: str

    @property
    def headers(self) -> dict[str, str]:
        return {"Authorization": f"Bearer {self.token}"}


def bot_client(url: str, token: str) -> WebClient:
    return WebClient(token, base_url=f"{url}/slack/api/")


def make_bot(client: httpx2.Client, name: str = "deploybot", *commands: str, token: str = "") -> MadeBot:
    """`client`: of a worker, or with a node as its `base_url`. `token`: an administrator's login, if there is one."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    answer = client.post("/team/bots", json={"Name": name, "Commands": commands}, headers=headers)
    assert answer.status_code == 201, answer.text
    made = answer.json()
    return MadeBot(made["ID"], made["Name"], made["Token"], made["AppToken"])
