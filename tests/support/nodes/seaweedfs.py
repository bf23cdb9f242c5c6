"""SeaweedFS as a real object store. Run it in a network namespace: it is not our program."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import time
from contextlib import suppress
from pathlib import Path

import pytest

from raftchat.bucket.faults import BucketFailed
from raftchat.bucket.objects import BucketObjects
from raftchat.chat.files.marker import ABSENT
from raftchat.config import Config
from tests.support.repository import ROOT
from tests.support.stand_ins.object_store import BUCKET, KEY_ID, KEYS, SECRET
from tests.support.waiting import wait_for

WEED = shutil.which("weed") or shutil.which(ROOT / "build/seaweedfs/bin/weed") or ""
PORT = 2000 + os.getpid() % 1900 * 4
"""The first of four. Its Unix sockets in /tmp are named by its ports, so even two namespaces need different ones."""
SECOND_KEY_ID = "AKIDOFANOTHERCLUSTER"
"""It has the same secret and rights, and tells a second cluster's requests apart."""


class SeaweedFS:
    """A context manager. It has the bucket and keys of `stand_ins/object_store.py`."""

    def __init__(self, directory: Path) -> None:
        if not WEED:
            pytest.skip("SeaweedFS is not installed")
        self._directory = directory / "seaweedfs"
        self._directory.mkdir()
        keys = [{"accessKey": each, "secretKey": SECRET} for each in (KEY_ID, SECOND_KEY_ID)]
        identity = {"name": "chat", "credentials": keys, "actions": ["Admin", "Read", "Write", "List"]}
        (self._directory / "s3.json").write_text(json.dumps({"identities": [identity]}))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()
        for port in (*range(PORT, PORT + 4), *range(PORT + 10_000, PORT + 10_004)):
            for socket in Path("/tmp").glob(f"seaweedfs-*-{port}.sock"):
                socket.unlink()

    def start(self) -> None:
        options = "-dir=. -ip=127.0.0.1 -s3 -s3.config=s3.json -master.volumeSizeLimitMB=256 -volume.max=40"
        options += f" -s3.port={PORT} -master.port={PORT + 1} -volume.port={PORT + 2} -filer.port={PORT + 3}"
        with (self._directory / "log").open("ab") as log:
            self._process = subprocess.Popen(
                [WEED, "server", *options.split()], cwd=self._directory, stdout=log, stderr=log
            )
        wait_for("SeaweedFS", self._takes_objects, 90, 0.5)
        time.sleep(1.5)  # Soon after its start, one write takes 20 s.
        wait_for("SeaweedFS", self._takes_objects, 90, 0.5)

    def set_versioning(self, status: str) -> None:
        body = f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>"
        assert self._put_bucket("?versioning=", "--fail", "--data", body) == 0

    def _put_bucket(self, query: str = "", *arguments: str) -> int:
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{KEY_ID}:{SECRET}", "--noproxy", "*"]
        command = ["curl", "-so/dev/null", "-m20", *signed, "-XPUT", "-Hx-amz-content-sha256:UNSIGNED-PAYLOAD"]
        return subprocess.run([*command, *arguments, f"http://127.0.0.1:{PORT}/{BUCKET}{query}"]).returncode

    def _takes_objects(self) -> bool:
        url, keys = f"http://127.0.0.1:{PORT}/{BUCKET}", self._directory / "keys"
        self._put_bucket()
        keys.write_text(KEYS)
        with suppress(BucketFailed):
            BucketObjects(Config(files_bucket=f"{url}/ready", files_bucket_keys=str(keys))).markers.claim(ABSENT)
            return True
        return False

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()
