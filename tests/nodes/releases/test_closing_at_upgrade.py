"""A cluster of 0.6.0 with a bot, a hook, sign-on and guests is upgraded under posts."""

import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import httpx2
import pytest

from raftchat.config import FEATURE_LEVEL
from tests.support import released
from tests.support.nodes.cluster import Cluster, change_version, raft_chat, with_limits
from tests.support.nodes.notices import INBOX, notices_in
from tests.support.nodes.people import account, ask, asked, register, token_of
from tests.support.stand_ins import oidc_provider
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(600)
SIXTH = next(each for each in released.RELEASES if each.feature_level == 6)
HELLO = {"User": "visitor", "Message": "hello"}


def sign_on(node, provider):
    """Return the name of the account that the provider's person gets."""
    with httpx2.Client(base_url=node.url, headers={"Origin": node.url}, timeout=30) as browser:
        query = provider.authorize(browser.post("/login/oidc", json={}).json()["URL"], "1", preferred_username="sam")
        assert browser.get("/login/oidc/callback", params=query).status_code == 303
        return browser.get("/me").json()["User"]


def test_the_upgrade_closes_the_team_to_guests_alone_and_says_so_once(tmp_path):
    (secret := tmp_path / "secret").write_text(oidc_provider.SECRET)
    is_over, acknowledged = threading.Event(), []

    def keep_posting(nodes, token):
        for number, node in enumerate(itertools.cycle(nodes)):
            if is_over.wait(0.05):
                return
            try:
                headers = {"Authorization": f"Bearer {token}"}
                answer = httpx2.post(f"{node.url}/rooms/general", json={"Message": str(number)}, headers=headers)
            except httpx2.TransportError:
                continue
            assert answer.status_code in (201, 503), answer.text
            acknowledged.extend([str(number)] * answer.is_success)

    with oidc_provider.serving() as provider, ThreadPoolExecutor(1) as pool:
        options = "--oidc-issuer", provider.issuer, "--oidc-client-id", oidc_provider.CLIENT_ID
        options += "--oidc-client-secret-file", str(secret)
        with Cluster(3, *options, command=SIXTH.command(), is_lenient=False) as cluster:
            first = cluster.start()[1]
            register(first, "ada", Role="admin")
            ada, bob = token_of(first, "ada"), account(first, "bob")
            first.must_post("general", "from a guest")
            bot = ask(first, ada, "POST", "/team/bots", {"Name": "robot"})["Token"]
            hook = ask(first, bob, "POST", "/rooms/general/hooks", {"Label": "ci"})["URL"]
            assert sign_on(first, provider) == "sam"

            posting = pool.submit(keep_posting, cluster.nodes, bob)
            try:
                for node in cluster:
                    assert node.stop() == 0
                    change_version(node, raft_chat())
                    with_limits(node, health_interval_ms=500)
                    node.start()
                    node.wait_ready()
                    assert asked(node, "GET", "/rooms/general").status_code == 401
                wait_for("the level", lambda: asked(first, "GET", "/raft", ada).json()["FeatureLevel"] == FEATURE_LEVEL)
            finally:
                is_over.set()
            posting.result()

            def notices():
                return [each for each in notices_in(asked(first, "GET", INBOX, ada).json()) if "Upgraded" in each]

            (notice,) = wait_for("the notice", notices, 60)
            for words in ("The team is closed now", "Incoming webhooks now", "--oidc-allow-everybody", "API tokens"):
                assert words in notice
            for token in (bob, bot):
                ask(first, token, "POST", "/rooms/general", {"Message": "still here"})
            assert asked(first, "POST", httpx2.URL(hook).path, body={"text": "built"}).is_success
            assert sign_on(first, provider) == "sam"
            assert "`raft-chat team open`" in asked(first, "POST", "/rooms/general", body=HELLO).json()["detail"]

            leader = cluster[asked(first, "GET", "/raft", ada).json()["Leader"]]
            leader.kill()
            leader.start()
            asked(first, "PUT", "/team/profile", ada, {"Closed": False}).raise_for_status()
            assert asked(first, "POST", "/rooms/general", body=HELLO).status_code == 201
            assert set(acknowledged) <= {each["Message"] for each in first.history("general")}
            assert len(notices()) == 1
