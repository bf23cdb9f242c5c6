"""SeaweedFS as a real object store. Run it in a network namespace: it takes fixed ports, and is not our program."""

from __future__ import annotations

import json
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

import httpx2
import pytest

from tests.support.repository import ROOT
from tests.support.stand_ins.object_store import BUCKET, KEY_ID, SECRET
from tests.support.waiting import wait_for

WEED = shutil.which("weed") or shutil.which(ROOT / "build/seaweedfs/bin/weed") or ""
PORT = 8333


class SeaweedFS:
    """A context manager. It has the bucket and keys of `stand_ins/object_store.py`."""

    def __init__(self, directory: Path) -> None:
        if not WEED:
            pytest.skip("SeaweedFS is not installed")
        self._directory = directory / "seaweedfs"
        self._directory.mkdir()
        keys = {"accessKey": KEY_ID, "secretKey": SECRET}
        identity = {"name": "chat", "credentials": [keys], "actions": ["Admin", "Read", "Write", "List"]}
        (self._directory / "s3.json").write_text(json.dumps({"identities": [identity]}))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self) -> None:
        options = "-dir=. -ip=127.0.0.1 -s3 -s3.config=s3.json -master.volumeSizeLimitMB=256 -volume.max=40"
        with (self._directory / "log").open("ab") as log:
            self._process = subprocess.Popen(
                [WEED, "server", *options.split()], cwd=self._directory, stdout=log, stderr=log
            )
        wait_for("SeaweedFS", self._takes_objects, 90, 0.5)

    def _takes_objects(self) -> bool:
        with suppress(httpx2.HTTPError):
            httpx2.get(f"http://127.0.0.1:{PORT}", trust_env=False)
            self._put(BUCKET)
            return self._put(f"{BUCKET}/ready") == "200"
        return False

    def _put(self, path: str) -> str:
        signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"{KEY_ID}:{SECRET}", "--noproxy", "*"]
        request = ["-X", "PUT", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *["-d", "x"] * ("/" in path)]
        command = ["curl", "-so/dev/null", "-w%{http_code}", "-m20", *signed, *request, f"127.0.0.1:{PORT}/{path}"]
        return subprocess.run(command, capture_output=True, text=True).stdout

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()
