"""A minimal S3 client: get, put, list and delete. botocore signs them, and urllib3 sends them.

botocore's own client is not used: it looks for profiles, endpoints and credentials in the environment, the home
directory and a cloud's metadata service, and cannot take the node's TLS context. It would also take 29 MB in the Raft
process, which alone has the keys.
"""

from __future__ import annotations

import base64
import hashlib
import io
import logging
import re
import socket
import ssl
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import cached_property
from http import HTTPStatus
from typing import IO, NamedTuple
from urllib.parse import quote, urlencode, urlsplit
from xml.etree import ElementTree

import urllib3
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from urllib3 import exceptions

from raftchat import __version__
from raftchat.bucket import address, keys
from raftchat.bucket.faults import BucketFailed, NoSuchObject, refusal
from raftchat.chat.addresses import is_public
from raftchat.common import text_files
from raftchat.config import Config
from raftchat.net.certificates import BadCertificate, outgoing_context

# At --log-level debug, they would log signed requests.
for _library in ("botocore", "urllib3"):
    logging.getLogger(_library).setLevel(logging.CRITICAL)

_STEP_BYTES = 128 << 10
"""Each thread keeps a few buffers of this size."""
_DOCUMENT_MAX_BYTES = 8 << 20
_RATE_MIN_BYTES_PER_S = 32 << 10
"""A transfer that falls `bucket_timeout_ms` behind this rate fails."""
_CONNECTIONS = 16
_RETRY_PAUSES_S = (0.1, 0.5)
_TRANSIENT_STATUSES = (500, 502, 503)
_EMPTY = hashlib.sha256().hexdigest()
_NO_LIST = "the server's list of objects is not in S3's format"
_BREAKS_OFF = "the connection to the store breaks off"
_NO_TLS = ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE", "PACKET_LENGTH_TOO_LONG")
"""What the versions of OpenSSL make of an answer in plain HTTP."""


class Listed(NamedTuple):
    name: str
    """Without the prefix."""
    size_bytes: int
    etag: str


class _Signer(S3SigV4Auth):  # type: ignore[misc]  # botocore has no types
    def payload(self, request: AWSRequest) -> str:
        """The caller knows the body's SHA-256, so the body is not read twice."""
        return str(request.context["digest"])


class Body:
    """The body of a response, read with a minimum transfer rate, and the headers that describe it."""

    def __init__(self, response: urllib3.BaseHTTPResponse, timeout_s: float) -> None:
        self.etag = response.headers.get("ETag", "").strip('"')
        self.version = response.headers.get("x-amz-version-id", "null")
        self.is_partial = response.status == HTTPStatus.PARTIAL_CONTENT
        self._response = response
        self._deadline_s = time.monotonic() + timeout_s

    def pieces(self) -> Iterator[bytes]:
        """Raises BucketFailed."""
        buffer = bytearray()
        with _as_bucket_failure():
            while data := self._response.read1(_STEP_BYTES - len(buffer)):
                self._deadline_s += len(data) / _RATE_MIN_BYTES_PER_S
                if time.monotonic() > self._deadline_s:
                    raise TimeoutError
                buffer += data
                if len(buffer) == _STEP_BYTES:
                    yield bytes(buffer)
                    buffer.clear()
        if buffer:
            yield bytes(buffer)

    def whole(self, max_bytes: int = _DOCUMENT_MAX_BYTES) -> bytes:
        """Raises BucketFailed."""
        data = bytearray()
        for piece in self.pieces():
            data += piece
            if len(data) > max_bytes:
                raise BucketFailed("wrong_bytes", "the store sends more than it was asked for")
        return bytes(data)


class S3:
    """For any thread. All methods block, and raise BucketFailed."""

    def __init__(self, config: Config) -> None:
        self.address = address.parse(config.files_bucket)
        self._config = config
        self._timeout_s = config.bucket_timeout_ms / 1000
        self._region_from_store = ""
        self._is_bucket_in_host: bool | None = None
        """None until a listing has worked. Only the URL of a listing depends on it."""

    @contextmanager
    def get(self, name: str, part: range | None = None) -> Iterator[Body]:
        """Also raises NoSuchObject."""
        headers = {"Range": f"bytes={part[0]}-{part[-1]}"} if part else {}
        with self._request("GET", self._url_of(name), headers) as body:
            yield body

    def put(self, name: str, file: IO[bytes], size_bytes: int, digest: str) -> bool:
        """Upload an object. Returns whether the store has given it a version ID."""
        md5 = hashlib.md5(usedforsecurity=False)
        file.seek(0)
        while piece := file.read(_STEP_BYTES):
            md5.update(piece)
        headers = {
            "Content-Length": str(size_bytes),
            "Content-Type": "application/octet-stream",
            # Object Lock needs a checksum header, and older stores know only this one.
            "Content-MD5": base64.b64encode(md5.digest()).decode(),
        }
        with self._request("PUT", self._url_of(name), headers, file, digest) as body:
            body.whole()
        return body.version != "null"

    def put_bytes(self, name: str, data: bytes) -> bool:
        return self.put(name, io.BytesIO(data), len(data), hashlib.sha256(data).hexdigest())

    def delete(self, name: str) -> None:
        with suppress(NoSuchObject), self._request("DELETE", self._url_of(name)) as body:
            body.whole()

    def list(self, name_prefix: str, after: str, count: int) -> tuple[list[Listed], bool]:
        """Return at most `count` objects in the order of their names, and whether there are more."""
        document, prefix = self._listing({"list-type": "2", "max-keys": str(count)}, name_prefix, after)
        try:
            rows = [
                Listed(_text(row, "Key").removeprefix(prefix), int(_text(row, "Size")), _text(row, "ETag").strip('"'))
                for row in document.iterfind("{*}Contents")
            ]
        except ValueError:
            raise BucketFailed("not_s3", _NO_LIST) from None
        return rows, _text(document, "IsTruncated") == "true"

    def has_versions(self, name_prefix: str) -> bool:
        """Whether the store keeps a version of these objects from a time when its versioning was on."""
        rows = self._listing({"versions": "", "max-keys": "100"}, name_prefix)[0].iterfind("{*}Version")
        return any(_text(row, "VersionId") not in ("", "null") for row in rows)

    def _listing(self, query: Mapping[str, str], name_prefix: str, after: str = "") -> tuple[ElementTree.Element, str]:
        """Return the store's list, and the prefix of its keys. The first list shows where the URL names the bucket."""
        if self._is_bucket_in_host is not None:
            return self._listing_at(self._is_bucket_in_host, query, name_prefix, after)
        try:
            return self._listing_at(False, query, name_prefix, after)
        except BucketFailed as failure:
            # With the bucket in the host, that was a request for an object, which is missing or forbidden.
            if failure.fault in ("rejected", "denied_list", "not_s3"):
                with suppress(BucketFailed):
                    return self._listing_at(True, query, name_prefix, after)
            raise

    def _listing_at(
        self, is_bucket_in_host: bool, query: Mapping[str, str], name_prefix: str, after: str
    ) -> tuple[ElementTree.Element, str]:
        endpoint, path, prefix, _ = self.address
        if is_bucket_in_host:
            path, prefix = "", f"{path}/{prefix}"
        query = {**query, "prefix": prefix + name_prefix} | ({"start-after": prefix + after} if after else {})
        with self._request("GET", f"{endpoint}/{path}?{urlencode(query, quote_via=quote)}", doing="listing") as body:
            document = _parsed(body.whole())
        if not document.tag.endswith("ListVersionsResult" if "versions" in query else "ListBucketResult"):
            raise BucketFailed("not_s3", _NO_LIST)
        self._is_bucket_in_host = is_bucket_in_host
        return document, prefix

    def _url_of(self, name: str) -> str:
        return f"{self.address}/{name}"

    @contextmanager
    def _request(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str] = {},
        file: IO[bytes] | None = None,
        digest: str = _EMPTY,
        doing: str = "",
    ) -> Iterator[Body]:
        pauses_s = list(_RETRY_PAUSES_S)
        while True:
            try:
                response = self._send(method, url, headers, file, digest)
            except BucketFailed as failure:
                # The store may have closed an idle connection just now.
                if failure.fault not in ("unreachable", "no_host") or not pauses_s:
                    raise
            else:
                try:
                    body = Body(response, self._timeout_s)
                    if response.status in (HTTPStatus.OK, HTTPStatus.NO_CONTENT, HTTPStatus.PARTIAL_CONTENT):
                        yield body
                        return
                    error = _parsed(answer := body.whole())
                finally:
                    response.close()  # It ends the connection only if the body was not read to its end.
                    response.release_conn()
                if (code := _text(error, "Code")) == "NoSuchKey" and method != "PUT" and not doing:
                    raise NoSuchObject
                if not (pauses_s and (self._adopt_region(code, error) or response.status in _TRANSIENT_STATUSES)):
                    raise refusal(doing or method, response.status, code, answer)
            time.sleep(pauses_s.pop(0))

    def _adopt_region(self, code: str, error: ElementTree.Element) -> bool:
        """Sign for the region that the store's error names. Returns whether it names one."""
        region = _text(error, "Region")
        if code != "AuthorizationHeaderMalformed" or not re.fullmatch("[A-Za-z0-9_-]{1,64}", region):
            return False
        self._region_from_store = region
        return True

    def _send(
        self, method: str, url: str, headers: Mapping[str, str], file: IO[bytes] | None, digest: str
    ) -> urllib3.BaseHTTPResponse:
        # Reading the keys each time lets the administrator replace them without a restart.
        own = keys.load(self._config.files_bucket_keys)
        request = AWSRequest(method, url, dict(headers))
        request.context["digest"] = digest
        region = self._region_from_store or own.region or self.address.region
        _Signer(Credentials(own.key_id, own.secret, own.token or None), "s3", region).add_auth(request)
        with _as_bucket_failure():
            return self._pool.urlopen(
                method,
                url,
                body=file and self._paced(file),
                headers={**request.headers, "User-Agent": f"raft-chat/{__version__}"},
                timeout=self._timeout_s,
                retries=False,
                redirect=False,
                preload_content=False,
                decode_content=False,
            )

    def _paced(self, file: IO[bytes]) -> Iterator[bytes]:
        file.seek(0)
        deadline_s = time.monotonic() + self._timeout_s
        while piece := file.read(_STEP_BYTES):
            yield piece
            if time.monotonic() > (deadline_s := deadline_s + len(piece) / _RATE_MIN_BYTES_PER_S):
                raise TimeoutError

    @cached_property
    def _pool(self) -> urllib3.PoolManager:
        config, is_tls = self._config, self.address.endpoint.startswith("https")
        try:
            context = outgoing_context(config.ca_file) if is_tls else None
            if not self._needs_proxy():
                return urllib3.PoolManager(maxsize=_CONNECTIONS, ssl_context=context)
            login = config.outgoing_proxy_login_file and text_files.read(config.outgoing_proxy_login_file).strip()
        except (BadCertificate, text_files.Unreadable) as error:
            raise BucketFailed("unreachable", str(error)) from None
        headers = urllib3.make_headers(proxy_basic_auth=login or None)
        return urllib3.ProxyManager(
            config.outgoing_proxy, proxy_headers=headers, maxsize=_CONNECTIONS, ssl_context=context
        )

    def _needs_proxy(self) -> bool:
        """As for the node's other calls, an internal address is reached directly."""
        if not self._config.outgoing_proxy:
            return False
        try:
            return is_public(str(socket.getaddrinfo(urlsplit(self.address.endpoint).hostname, None)[0][4][0]))
        except socket.gaierror:
            if self._config.outgoing_proxy_resolves:
                return True
            raise


@contextmanager
def _as_bucket_failure() -> Iterator[None]:
    try:
        yield
    except exceptions.SSLError as error:
        reason = getattr(error.args[0], "verify_message", "") or getattr(error.args[0], "reason", "")
        if reason in _NO_TLS:
            raise BucketFailed("scheme", "the store does not speak HTTPS on that port") from None
        if not reason or isinstance(error.args[0], ssl.SSLEOFError):
            raise BucketFailed("unreachable", _BREAKS_OFF) from None
        raise BucketFailed("tls", f"there is no TLS connection to the store ({reason})") from None
    except exceptions.NameResolutionError, socket.gaierror:
        raise BucketFailed("no_host", "the store's name cannot be resolved") from None
    except exceptions.ProxyError:
        raise BucketFailed("unreachable", "--outgoing-proxy does not connect to the store") from None
    except exceptions.ConnectTimeoutError:  # Also for a refused connection.
        raise BucketFailed("unreachable", "the store takes no connection") from None
    except (exceptions.HTTPError, OSError) as error:
        if any(isinstance(each, TimeoutError | exceptions.TimeoutError) for each in (error, *error.args)):
            raise BucketFailed("slow", "the store answers too slowly") from None
        raise BucketFailed("unreachable", _BREAKS_OFF) from None


def _parsed(document: bytes) -> ElementTree.Element:
    """An empty element if it is not XML, or has entities, which could expand without bound."""
    if b"<!ENTITY" not in document:
        with suppress(ElementTree.ParseError, ValueError, LookupError):
            return ElementTree.fromstring(document)
    return ElementTree.Element("none")


def _text(element: ElementTree.Element, name: str) -> str:
    return element.findtext(f"{{*}}{name}", "")
