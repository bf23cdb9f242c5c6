"""The recipe of docs/programs/mail.md, with Debian's Postfix and a real node."""

from __future__ import annotations

import contextlib
import os
import re
import smtplib
import subprocess
from email.message import EmailMessage

import pytest

from tests.support.nodes import postfix
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.own_machine import own_machine
from tests.support.nodes.people import asked, register, token_of
from tests.support.raw_mails import CODE, PRIVATE, answer, mail, own_mail
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

ANN, SUPPORT = "ann@example.org", f"support@{postfix.ALIAS_DOMAIN}"


def follow_recipe(server: postfix.Postfix, url: str) -> None:
    """Run the manual's commands, with the server's directory in place of the system's."""
    (recipe,) = re.findall(r"^```sh\n(.*?)^```$", (ROOT / "docs/programs/mail.md").read_text(), flags=re.M | re.S)
    recipe = re.sub("/usr/local/bin/|/etc/", f"{server.directory}/", recipe)
    env = os.environ | {"HOOK": url, "MAIL_CONFIG": str(server.directory)}
    subprocess.run(["bash", "-ec", recipe], cwd=ROOT, env=env, check=True)


def send(sent: EmailMessage | bytes, sender: str = ANN, to: str = SUPPORT) -> None:
    with smtplib.SMTP(postfix.HOST, postfix.RELAY_PORT, "customer.example") as client:
        client.sendmail(sender, to, bytes(sent))


@pytest.mark.deep
def test_postfix_keeps_mails_while_the_chat_is_down_and_bounces_only_a_too_large_one() -> None:
    with contextlib.ExitStack() as stack:
        stack.enter_context(own_machine())
        server = stack.enter_context(postfix.postfix())
        cluster = stack.enter_context(Cluster(1, "--workers", "1", "--max-upload", "1MiB")).start()
        register(node := cluster[1], "ada", Role="admin")
        token = token_of(node, "ada")

        def ask(method: str, path: str, **body: object):
            return asked(node, method, f"/rooms/support{path}", token, body or None).raise_for_status().json()

        def arrived(count: int) -> list[dict]:
            wait_for(f"{count} mails", lambda: server.log().count("status=sent (delivered to command") == count, 60)
            posts = ask("GET", "")
            assert len(posts) == count
            return posts

        def deferred(reason: str) -> None:
            wait_for(reason, lambda: re.search(f"status=deferred.*{reason}", server.log()), 60)

        ask("PUT", "", Create=True)
        ask("PUT", "/settings", TaskPerThread=True)
        (server.directory / "aliases").write_text('gone: "|echo mailbox is closed; exit 67"\n')
        follow_recipe(server, url := ask("POST", "/hooks", Label="Support")["URL"])
        server.start()

        send(mail("It burns."))
        (question,) = arrived(1)
        assert question["Task"] == {"State": "open"}
        ask("PUT", f"/messages/{question['ID']}/task", State="done")
        send(answer("I am away.", "2", "1", Auto_Submitted="auto-replied"))
        send(mail("Undeliverable", "3"), sender="")
        assert [post.get("Task") for post in arrived(3)] == [{"State": "done"}, None, None]

        node.kill()
        send(answer("It burns again.", "4", "1"))
        deferred("curl: ")
        cluster.start()
        ask("PUT", "/settings", Archived=True)
        server.retry()
        deferred("archived")
        ask("PUT", "/settings", Archived=False)
        server.retry()
        first, *_, last = arrived(4)
        assert (first["Task"], last["Thread"]) == ({"State": "open"}, question["ID"])

        assert "status=bounced" not in server.log()
        send(mail(("x" * 70 + "\n") * 20_000, "5"))
        bounce = wait_for("the bounce", lambda: next(server.directory.glob("mail/all/new/*"), None), 60).read_text()
        assert "5.3.4" in bounce
        assert url.rpartition("/")[2] not in bounce + server.log()

        send(own_mail(), sender=SUPPORT, to=f"gone@{postfix.ALIAS_DOMAIN}")
        bounced = arrived(5)[-1]
        assert "mailbox is closed" in bounced["Message"]
        assert ("Files" in bounced, CODE in str(bounced), PRIVATE in str(bounced)) == (False, False, False)
