"""MinIO and Garage as real object stores. Run them in a network namespace: they are not our programs."""

from __future__ import annotations

import json
import os
import shutil
import socket
import subprocess
from pathlib import Path

import pytest

from raftchat.config import Config
from tests.support.certificates import Authority
from tests.support.repository import ROOT
from tests.support.stand_ins.object_store import BUCKET
from tests.support.waiting import wait_for

PORT = 3900
RIGHTS = ("ListBucket", "ListBucketVersions", "GetObject", "PutObject", "DeleteObject")
"""The S3 rights that the manual names."""


def _program(package: str, name: str) -> str:
    in_path = name != "mc" and shutil.which(name)  # That may be Midnight Commander.
    if not (found := in_path or shutil.which(ROOT / "build" / package / "bin" / name)):
        pytest.skip(f"{package} is not installed: run scripts/prerequisites deep")
    return found


def _listens() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", PORT)) == 0


class _Store:
    """A context manager. Its bucket is `BUCKET`, and `keys_file` has keys with the manual's rights."""

    endpoint: str
    keys_file: Path
    ca_file = ""

    def __init__(self, directory: Path) -> None:
        self._directory = directory / "store"
        self._directory.mkdir()
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(self._directory)}
        self.url = f"{self.endpoint}/{BUCKET}/team"

    def __enter__(self):
        with (self._directory / "log").open("ab") as log:
            self._process = subprocess.Popen(
                self._server(), cwd=self._directory, env=self._environment, stdout=log, stderr=log
            )
        try:
            wait_for("the store", _listens, 90, 0.2)
            self._set_up()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    @property
    def flags(self):
        trust = ("--ca-file", self.ca_file) if self.ca_file else ()
        return "--files-bucket", self.url, "--files-bucket-keys", str(self.keys_file), *trust

    def config(self, **fields):
        own = {"files_bucket": self.url, "files_bucket_keys": str(self.keys_file), "ca_file": self.ca_file}
        return Config(**own | fields)

    def write_keys(self, key_id: str, secret: str, more: str = "") -> Path:
        (path := self._directory / f"{key_id}.{secret}.keys").write_text(
            f"AWS_ACCESS_KEY_ID={key_id}\nAWS_SECRET_ACCESS_KEY={secret}\n{more}"
        )
        return path

    def _run(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self._directory, env=self._environment, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


class MinIO(_Store):
    """MinIO with TLS. `kind` is "versioned", or "locked" for Object Lock with a default retention."""

    endpoint = f"https://127.0.0.1:{PORT}"
    key_id, secret = "chat", "secret-of-the-test"

    def __init__(self, directory: Path, kind: str = "versioned") -> None:
        self._minio, self._mc = _program("minio-server", "minio"), _program("minio-client", "mc")
        super().__init__(directory)
        self._kind = kind
        certificate = Authority(self._directory).issue()
        (certs := self._directory / "certs").mkdir()
        shutil.copy(certificate.cert, certs / "public.crt")
        shutil.copy(certificate.key, certs / "private.key")
        self.ca_file = str(certificate.ca)
        self._environment |= {
            "MINIO_ROOT_USER": "root",
            "MINIO_ROOT_PASSWORD": self.secret,
            "MINIO_BROWSER": "off",
            "MINIO_UPDATE": "off",
            "MC_HOST_store": f"https://root:{self.secret}@127.0.0.1:{PORT}",
            "SSL_CERT_FILE": self.ca_file,
        }

    def _server(self):
        return [self._minio, "server", "--address", f"127.0.0.1:{PORT}", "--certs-dir", "certs", "data"]

    def _set_up(self):
        self.mc("ready", "store")
        self.mc("mb", "--with-lock" if self._kind == "locked" else "--with-versioning", f"store/{BUCKET}")
        if self._kind == "locked":
            self.mc("retention", "set", "--default", "compliance", "1d", f"store/{BUCKET}")
        self.keys_file = self.keys_with(self.key_id, *RIGHTS)

    def mc(self, *arguments: str) -> str:
        return self._run(self._mc, *arguments)

    def keys_with(self, name: str, *rights: str) -> Path:
        statements = [
            {
                "Effect": "Allow",
                "Action": f"s3:{right}",
                "Resource": f"arn:aws:s3:::{BUCKET}{'/team/*' if 'Object' in right else ''}",
            }
            for right in rights
        ]
        (self._directory / "policy.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        self.mc("admin", "policy", "create", "store", name, "policy.json")
        self.mc("admin", "user", "add", "store", name, self.secret)
        self.mc("admin", "policy", "attach", "store", name, "--user", name)
        return self.write_keys(name, self.secret)

    def versions(self) -> list[tuple[str, str]]:
        """The name and ID of each version, and of each delete marker."""
        rows = map(json.loads, self.mc("ls", "--json", "--recursive", "--versions", f"store/{BUCKET}").splitlines())
        return [(row["key"], row["versionId"]) for row in rows]


class Garage(_Store):
    """Garage, which also serves its bucket at `BUCKET.localhost`."""

    endpoint = f"http://127.0.0.1:{PORT}"
    key_id, secret = f"GK{1:024x}", "5e" * 32

    def __init__(self, directory: Path) -> None:
        self._garage = _program("garage", "garage")
        super().__init__(directory)
        self._keys = 0
        self._environment["GARAGE_CONFIG_FILE"] = "garage.toml"
        (self._directory / "garage.toml").write_text(
            'metadata_dir = "meta"\ndata_dir = "data"\ndb_engine = "sqlite"\nreplication_factor = 1\n'
            f'rpc_bind_addr = "127.0.0.1:{PORT + 1}"\nrpc_public_addr = "127.0.0.1:{PORT + 1}"\n'
            f'rpc_secret = "{"7a" * 32}"\n'
            f'[s3_api]\ns3_region = "garage"\napi_bind_addr = "127.0.0.1:{PORT}"\nroot_domain = ".localhost"\n'
        )

    def _server(self):
        return [self._garage, "server"]

    def _set_up(self):
        self.garage("layout", "assign", "-z", "here", "-c", "1G", self.garage("node", "id", "-q").partition("@")[0])
        self.garage("layout", "apply", "--version", "1")
        self.garage("bucket", "create", BUCKET)
        self.keys_file = self.keys_with("--read", "--write")

    def garage(self, *arguments: str) -> str:
        return self._run(self._garage, *arguments)

    def keys_with(self, *rights: str) -> Path:
        self._keys += 1
        self.garage("key", "import", "--yes", key_id := f"GK{self._keys:024x}", self.secret)
        if rights:
            self.garage("bucket", "allow", *rights, BUCKET, "--key", key_id)
        return self.write_keys(key_id, self.secret)
