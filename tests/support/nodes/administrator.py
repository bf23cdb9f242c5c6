"""An administrator of real nodes, who reads their health and the notices about it."""

import os

import httpx2

from tests.support.nodes.cluster import raft_chat, with_limits
from tests.support.nodes.notices import INBOX, labels_in
from tests.support.nodes.people import asked, register, token_of
from tests.support.nodes.starts import run_command
from tests.support.rest import bearer
from tests.support.waiting import wait_for

QUICK = {"health_interval_ms": 100, "health_delay_ms": 300, "disk_free_min_percent": 0}
"""The disk of the machine that runs the tests may be nearly full."""


class Admin:
    """Starts the cluster, unless it runs. `node` is the one that it asks."""

    def __init__(self, cluster, **limits):
        self.node = cluster[1]
        if not self.node.running():
            for node in cluster:
                with_limits(node, **QUICK | limits)
            cluster.start()
        register(self.node, "ada", Role="admin")
        self.token = token_of(self.node, "ada")

    def ask(self, method, path, body=None):
        answer = asked(self.node, method, path, self.token, body)
        assert answer.is_success, answer.text
        return answer.json() if answer.content else None

    def run(self, *arguments):
        arguments = [*raft_chat(), *map(str, arguments), "--url", self.node.url]
        return run_command(arguments, env=os.environ | {"RAFTCHAT_TOKEN": self.token})

    def post_file(self):
        upload = httpx2.post(f"{self.node.url}/files?name=a.txt", content=b"<upload>", headers=bearer(self.token))
        file = upload.json()["File"]
        self.ask("POST", "/rooms/general", {"Message": "", "Files": [file]})
        return file["Hash"]

    def health(self):
        return self.ask("GET", "/team/health")

    def problem(self, code):
        return wait_for(code, lambda: next((each for each in self.health()["Problems"] if each["Code"] == code), None))

    def told(self, words):
        """The labels of the inbox's paragraphs that have these words, oldest first."""
        return labels_in(self.ask("GET", INBOX), words)

    def is_told(self, code, words):
        wait_for(f"a notice of {code}", lambda: self.told(words))
        problem = self.problem(code)
        assert words in problem["Detail"]
        return problem

    def is_told_of_the_end(self, words):
        wait_for("a notice of the end", lambda: "Resolved." in self.told(words), 60)
        assert self.told(words) in (["Warning:", "Resolved."], ["Critical:", "Resolved."])


def restart(node, *flags):
    assert node.stop() == 0
    node.command = [*node.command, *flags]
    node.start()
    node.wait_ready()
