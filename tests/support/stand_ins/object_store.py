"""An S3 store on a loopback port that fails on demand. It keeps objects in memory, or stands in front of SeaweedFS."""

from __future__ import annotations

import base64
import hashlib
import http.client
import re
import threading
import time
from collections import Counter
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from raftchat.bucket.s3 import S3
from raftchat.config import Config

KEY_ID, SECRET = "AKIDOFTHETESTSTORE00", "secret/of+the/test/store/0123456789abcde"
KEYS = f"AWS_ACCESS_KEY_ID={KEY_ID}\nAWS_SECRET_ACCESS_KEY={SECRET}\n"
BUCKET = "chat"
FAULTS = ("down", "slow", "full", "wrong", "refusing")


def _error(status, code, more=""):
    return status, {}, f"<Error><Code>{code}</Code><Message>{KEY_ID}</Message>{more}</Error>".encode()


class ObjectStore:
    """A context manager. `fault` is one of `FAULTS`, or empty. With "wrong", each file is sent with a bad byte."""

    def __init__(self, directory: Path, upstream_port: int = 0) -> None:
        self.fault = ""
        self.slow_s = 30.0
        self.key_ids = {KEY_ID}
        self.region = "us-east-1"
        self.is_versioned = False
        self.lists_versions = True
        """False: the keys lack the right."""
        self.has_object_lock = False
        """True: like AWS, it then takes no object without a checksum header."""
        self.has_versioning = True
        """False: like Garage, it cannot list versions, and still gives each object a version ID."""
        self.writes: Counter[str] = Counter()
        """By the object's name."""
        self.denied: set[str] = set()
        """The methods that the keys may not use, and "LIST"."""
        self.is_in_host = False
        """Whether the host names the bucket, so that the whole path is an object's name."""
        self.archived: set[str] = set()
        """The digests of files that are listed, but not served."""
        self._versioned: set[str] = set()
        self.page_max = 1000
        self.requests: Counter[tuple[str, str]] = Counter()
        """By method and key ID."""
        self.keys_file = directory / "bucket.keys"
        self.keys_file.write_text(KEYS)
        self._objects: dict[str, tuple[bytes, str]] = {}
        self._upstream_port = upstream_port
        self._servers = [self._serve(has_faults) for has_faults in (True, False)]
        self.endpoint = f"http://127.0.0.1:{self._servers[0].server_port}"
        self.url = f"{self.endpoint}/{BUCKET}/team"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.fault = "down"
        for server in self._servers:
            server.shutdown()
            server.server_close()

    @property
    def flags(self):
        return "--files-bucket", self.url, "--files-bucket-keys", str(self.keys_file)

    def config(self, **fields):
        return Config(**{"files_bucket": self.url, "files_bucket_keys": str(self.keys_file)} | fields)

    @property
    def direct(self) -> S3:
        """A client of the prefix of `url` that meets no faults, and whose requests are not counted."""
        return S3(self.config(files_bucket=f"http://127.0.0.1:{self._servers[1].server_port}/{BUCKET}/team"))

    def files(self) -> dict[str, str]:
        """The digest of each file's object, by its name."""
        s3, names, has_more = self.direct, [], True
        while has_more:
            rows, has_more = s3.list("files/", names[-1] if names else "", 1000)
            names += [row.name for row in rows]
        return {name: name[6:70] for name in names}

    def snapshot(self):
        """What `roll_back` takes, also that of another store."""
        return self._objects.copy()

    def roll_back(self, snapshot) -> None:
        self._objects = snapshot.copy()

    def name_of(self, data: bytes) -> str:
        (name,) = [name for name, digest in self.files().items() if digest == hashlib.sha256(data).hexdigest()]
        return name

    def _serve(self, has_faults):
        store = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self):
                with suppress(OSError, http.client.HTTPException):
                    super().handle()

            def answer(self):
                body = self.rfile.read(size_bytes := int(self.headers.get("Content-Length", 0)))
                answer = store._with_faults if has_faults else store._answer
                if len(body) < size_bytes or (answered := answer(self, body)) is None:
                    self.close_connection = True
                    return
                self.send_response(answered[0])
                for name, value in (answered[1] | {"Content-Length": len(answered[2])}).items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(answered[2])

            do_GET = do_PUT = do_DELETE = answer

            def log_message(self, *_):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        server.request_queue_size = 128
        server.server_bind()
        server.server_activate()
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        return server

    def _with_faults(self, request, body):
        key_id = re.search("Credential=([^/]*)", request.headers.get("Authorization", "Credential="))[1]
        self.requests[request.command, key_id] += 1
        until_s = time.monotonic() + self.slow_s
        while self.fault == "slow" and time.monotonic() < until_s:
            time.sleep(0.02)  # The request is carried out afterwards, although its client may have given up.
        if self.fault == "down":
            return None
        if self.fault == "refusing":
            return _error(403, "AccessDenied")
        if self.fault == "full" and request.command == "PUT":
            return _error(507, "XMinioStorageFull")
        status, headers, data = self._answer(request, body)
        if self.fault == "wrong" and "/files/" in request.path and request.command == "GET" and status < 300 and data:
            data = data[:-1] + bytes([data[-1] ^ 1])
        return status, headers, data

    def _answer(self, request, body):
        if not self._upstream_port:
            return self._from_memory(request, body)
        connection = http.client.HTTPConnection("127.0.0.1", self._upstream_port, timeout=60)
        try:
            connection.request(request.command, request.path, body or None, dict(request.headers))
            answer = connection.getresponse()
            names = ("etag", "content-range", "x-amz-version-id")
            return answer.status, {k: v for k, v in answer.getheaders() if k.lower() in names}, answer.read()
        finally:
            connection.close()

    def _from_memory(self, request, body):
        """It checks the key's ID and the region, but no signature."""
        url, credential = urlsplit(request.path), request.headers.get("Authorization", "")
        if not any(f"Credential={each}/" in credential for each in self.key_ids):
            return _error(403, "InvalidAccessKeyId")
        if f"/{self.region}/s3/" not in credential:
            return _error(400, "AuthorizationHeaderMalformed", f"<Region>{self.region}</Region>")
        bucket, _, name = f"{BUCKET}{url.path}".partition("/") if self.is_in_host else url.path[1:].partition("/")
        if bucket != BUCKET:
            return _error(404, "NoSuchBucket")
        if (request.command if name else "LIST") in self.denied:
            return _error(403, "AccessDenied")
        if not name:
            query = dict(parse_qsl(url.query, keep_blank_values=True))
            return self._list_versions(query["prefix"]) if "versions" in query else self._list(query)
        if request.command == "PUT":
            if hashlib.sha256(body).hexdigest() != request.headers["X-Amz-Content-SHA256"]:
                return _error(400, "XAmzContentSHA256Mismatch")
            md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
            if self.has_object_lock and request.headers["Content-MD5"] != md5:
                return _error(400, "InvalidRequest")
            self._objects[name] = body, f'"{hashlib.md5(body).hexdigest()}"'
            self.writes[name] += 1
            self._versioned |= {name} if self.is_versioned else set()
            return 200, {"x-amz-version-id": "v1"} if self.is_versioned or not self.has_versioning else {}, b""
        if request.command == "DELETE":
            self._objects.pop(name, None)
            return 204, {}, b""
        if name not in self._objects:
            return _error(404, "NoSuchKey")
        if any(digest in name for digest in self.archived):
            return _error(403, "InvalidObjectState")
        data, etag = self._objects[name]
        if part := re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("Range", "")):
            if int(part[1]) >= len(data):
                return _error(416, "InvalidRange")
            return 206, {"ETag": etag}, data[int(part[1]) : int(part[2]) + 1]
        return 200, {"ETag": etag}, data

    def _list_versions(self, name):
        if not self.has_versioning:
            return _error(501, "NotImplemented")
        if not self.lists_versions:
            return _error(403, "AccessDenied")
        versions = ["null", "v1"] if any(each.startswith(name) for each in self._versioned) else ["null"]
        rows = "".join(f"<Version><Key>{name}</Key><VersionId>{each}</VersionId></Version>" for each in versions)
        return 200, {}, f"<ListVersionsResult>{rows}</ListVersionsResult>".encode()

    def _list(self, query):
        objects, count = self._objects.copy(), min(self.page_max, int(query["max-keys"]))
        names = sorted(n for n in objects if n.startswith(query["prefix"]) and n > query.get("start-after", ""))
        rows = "".join(
            f"<Contents><Key>{name}</Key><Size>{len(objects[name][0])}</Size><ETag>{objects[name][1]}</ETag></Contents>"
            for name in names[:count]
        )
        rows += f"<IsTruncated>{str(len(names) > count).lower()}</IsTruncated>"
        space = "http://s3.amazonaws.com/doc/2006-03-01/"
        return 200, {}, f'<ListBucketResult xmlns="{space}">{rows}</ListBucketResult>'.encode()
