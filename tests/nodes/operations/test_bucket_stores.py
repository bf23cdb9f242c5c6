"""The bucket on MinIO, with versioning and with Object Lock, and on Garage."""

import socket
import time
from functools import partial
from random import Random

import pytest

from raftchat.bucket.objects import BucketObjects
from raftchat.cli import systemd
from raftchat.ipc.bucket_requests import REMEDIES
from tests.support.nodes.administrator import Admin
from tests.support.nodes.bucket import BUCKET_FLAGS, wait_offloaded, with_bucket
from tests.support.nodes.files import Person, path_of
from tests.support.nodes.stores import PORT, RIGHTS, Garage, MinIO
from tests.support.service_command import commands, invoke
from tests.support.waiting import wait_for

__all__ = ["commands"]

pytestmark = [pytest.mark.deep, pytest.mark.timeout(400), pytest.mark.usefixtures("inside")]

KEPT, DELETED = (Random(size).randbytes(size) for size in (3_000_000, 10))
STORES = {"versioned": MinIO, "locked": partial(MinIO, kind="locked"), "Garage": Garage}
IDLE_S = 10
"""How long the team is left idle: ten of the tests' heartbeats, and forty periods."""


@pytest.mark.parametrize("kind", STORES)
def test_files_move_in_and_are_deleted_and_then_the_idle_team_writes_nothing(new_cluster, tmp_path, kind):
    def written():
        return objects.markers.latest(), kind == "Garage" or store.versions()

    def is_quiet():
        before = objects.markers.latest()
        time.sleep(3)
        return objects.markers.latest() == before

    with STORES[kind](tmp_path) as store:
        cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store, files_keep_ms=4000)
        admin, objects = Admin(cluster), BucketObjects(store.config())
        with Person(cluster[1], admin.token) as ada:
            _, deleted = (ada.share("hall", data) for data in (KEPT, DELETED))
            wait_offloaded(cluster, KEPT, DELETED)
            assert [ada.sees(KEPT), ada.sees(DELETED)] == [True, True]
            assert ada.get(path_of(KEPT), headers={"Range": "bytes=600000-600009"}).content == KEPT[600_000:600_010]
            ada.delete(f"/rooms/hall/messages/{deleted}").raise_for_status()
        wait_for("the deletion", lambda: [each.size_bytes for each in objects.page("")[0]] == [len(KEPT)], 60)
        wait_for("the last renewal", is_quiet, 60)
        before = written()
        time.sleep(IDLE_S)
        assert written() == before
        health, report = admin.health(), admin.ask("GET", "/team/bucket")["Members"][0]["Bucket"]
        assert (health["Problems"], report["Failures"], report["IsUnrenewed"]) == ([], 0, False)
        assert ("bucket_versioned" in [each["Code"] for each in health["Hints"]]) == (kind != "Garage")


def install(store, url="", keys="", *, code=1, trusts=True):
    flags = f"--files-bucket {url or store.url} --files-bucket-keys {keys or store.keys_file}"
    flags += f" --ca-file {store.ca_file}" if store.ca_file and trusts else ""
    said = " ".join(invoke(f"service install {flags}", code).output.split())
    assert store.secret not in said
    systemd.CONFIG.unlink(missing_ok=True)
    return [fault for fault, remedy in REMEDIES.items() if remedy in said]


def test_install_gives_each_mistake_with_minio_its_own_remedy(tmp_path):
    with MinIO(tmp_path, "locked") as store:
        assert install(store, trusts=False) == ["tls"]
        assert install(store, store.url.replace("https", "http")) == ["scheme"]
        assert install(store, f"{store.endpoint}/other/team") == ["denied_list"]
        assert install(store, f"{store.endpoint}/other/team", store.write_keys("root", store.secret)) == ["no_bucket"]
        assert install(store, f"{store.url}2") == ["denied_put"]
        assert install(store, keys=store.write_keys("nobody", store.secret)) == ["keys"]
        assert install(store, keys=store.write_keys(store.key_id, "wrong")) == ["secret"]
        assert install(store, keys=store.write_keys("root", store.secret, "AWS_SESSION_TOKEN=old")) == ["expired"]
        lacking = {"ListBucket": "denied_list", "GetObject": "denied", "PutObject": "denied_put"}
        for right, fault in (lacking | {"DeleteObject": "denied_delete"}).items():
            keys = store.keys_with(f"no{right}", *(each for each in RIGHTS if not each.startswith(right)))
            assert install(store, keys=keys) == [fault]
        assert install(store, store.url.replace(str(PORT), str(PORT + 7)), code=0) == ["unreachable"]
        assert install(store, code=0) == []


def test_install_gives_each_mistake_with_garage_its_own_remedy(tmp_path, monkeypatch):
    usual = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *rest, **named: usual("127.0.0.1", *rest, **named))
    with Garage(tmp_path) as store:
        assert install(store, store.url.replace("http", "https")) == ["scheme"]
        assert install(store, f"{store.endpoint}/other/team") == ["no_bucket"]
        assert install(store, f"http://other.localhost:{PORT}/team") == ["no_bucket"]
        assert install(store, keys=store.write_keys(f"GK{9:024}", store.secret)) == ["keys"]
        assert install(store, keys=store.write_keys(store.key_id, "wrong")) == ["secret"]
        assert install(store, keys=store.keys_with()) == ["denied_list"]
        assert install(store, keys=store.keys_with("--read")) == ["denied_put"]
        assert install(store, code=0) == install(store, f"http://chat.localhost:{PORT}/team", code=0) == []
        store.garage("bucket", "set-quotas", "chat", "--max-size", "1")
        assert install(store, code=0) == ["full"]
