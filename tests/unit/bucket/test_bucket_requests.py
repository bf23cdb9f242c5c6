"""Requests to a store on loopback: what they return, how they fail, and what they take from their surroundings."""

import asyncio
import io
import logging
import os
import socket
import ssl
from contextlib import contextmanager, suppress
from hashlib import sha256
from traceback import format_exception

import pytest

from raftchat.bucket import markers, s3
from raftchat.bucket.faults import BucketFailed, NoSuchObject
from raftchat.bucket.objects import BucketObjects
from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Inquiry, Marker
from tests.support.certificates import Authority
from tests.support.stand_ins.object_store import BUCKET, KEY_ID, SECRET, ObjectStore
from tests.support.stand_ins.proxy import address_of, served

DATA = b"the harvest plan"
MARKER = Marker("team", "claim", 1, 2)


@pytest.fixture
def store(tmp_path, monkeypatch):
    monkeypatch.setattr(s3, "_RETRY_PAUSES_S", (0, 0))
    with ObjectStore(tmp_path) as store:
        yield store


@pytest.fixture
def objects(store):
    return BucketObjects(store.config())


def put(objects, data=DATA, generation=1):
    return objects.put(sha256(data).hexdigest(), generation, io.BytesIO(data), len(data))


def fault_of(request, *arguments):
    with pytest.raises(BucketFailed) as raised:
        request(*arguments)
    told = "".join(format_exception(raised.value))
    assert KEY_ID not in told
    assert SECRET not in told
    return raised.value.fault


@contextmanager
def relay(store, context=None, *, is_proxy=False):
    """Yields its port, and an item for each connection to the store: of a proxy, the head of its CONNECT."""
    heads = []

    async def pipe(source, sink):
        with suppress(OSError):
            while data := await source.read(65536):
                sink.write(data)
        sink.close()

    async def serve(reader, writer):
        heads.append(await reader.readuntil(b"\r\n\r\n") if is_proxy else b"")
        if is_proxy:
            writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
        there, to_store = await asyncio.open_connection(*address_of(store))
        await asyncio.gather(pipe(reader, to_store), pipe(there, writer))

    with served(serve, context) as port:
        yield port, heads


@contextmanager
def answering(store, status, body, *, size_bytes=None, drips=False):
    """Yields a client of a server that gives one answer to everything."""

    async def serve(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        head = f"HTTP/1.1 {status} X\r\nConnection: close\r\nLocation: {store.url}\r\n"
        writer.write(f"{head}Content-Length: {size_bytes or len(body)}\r\n\r\n".encode() + body)
        while drips:
            await asyncio.sleep(0.01)
            writer.write(b" ")
        writer.close()

    with served(serve) as port:
        url = f"http://127.0.0.1:{port}/{BUCKET}"
        yield BucketObjects(store.config(files_bucket=url, bucket_timeout_ms=200 if drips else 20_000))


@pytest.mark.parametrize("data", [b"", DATA, DATA * 70_000], ids=len)
def test_a_file_is_put_listed_read_and_deleted(objects, data):
    stored, target = put(objects, data), io.BytesIO()
    assert objects.page("") == ([stored], "")
    assert objects.download(stored.digest, None, target)
    assert target.getvalue() == data
    assert not data or objects.read_part(stored, range(4, 11)) == b"harvest"
    for _ in range(2):
        objects.delete(*stored[:2])
    with pytest.raises(NoSuchObject):
        objects.read(stored)


def test_reading_the_marker_tells_an_empty_prefix_from_unmarked_files_and_from_a_damaged_marker(store, objects):
    put(BucketObjects(store.config(files_bucket=f"{store.url}2")))
    assert objects.markers.latest() == ABSENT
    put(objects)
    assert objects.markers.latest() == ABSENT_BESIDE_FILES
    assert not objects.markers.claim(MARKER)
    store.is_versioned = True
    assert objects.markers.claim(MARKER)
    assert objects.markers.latest() == MARKER
    store.direct.put("owner.json", io.BytesIO(DATA), len(DATA), sha256(DATA).hexdigest())
    assert fault_of(objects.markers.latest) == "wrong_bytes"


def test_uploads_have_the_checksum_that_object_lock_needs(store, objects):
    store.has_object_lock = True
    objects.markers.claim(MARKER)
    assert (put(objects, DATA * 70_000).size_bytes, objects.markers.latest()) == (len(DATA) * 70_000, MARKER)


def test_renewals_are_spread_over_objects_of_which_two_stay(store, objects, monkeypatch):
    monkeypatch.setattr(markers, "_WRITES_PER_OBJECT", 3)
    objects.markers.claim(MARKER)
    for period in range(2, 14):
        objects.markers.renew(renewed := Marker("team", f"claim{period}", period, 2))
        assert objects.markers.latest() == renewed
    assert (max(store.writes.values()), store.writes["team/owner.json"], len(store.snapshot())) == (3, 2, 3)


def test_owner_json_loses_a_claim_that_a_copy_with_an_older_release_may_share(objects):
    """A copy that runs 0.6.0 reads only owner.json. With its claim there, it would delete the original's files."""
    for period in (1, 20):  # The second time, the copy has claimed, and looks like a late write of the original.
        objects.markers.claim(Marker("team", f"shared{period}", 1, 1))
        objects.markers.renew(following := Marker("team", f"own{period}", period + 1, 2))
        assert objects.markers.claimed() == objects.markers.latest() == following


@pytest.mark.parametrize("new", [Marker("team", "restored", 2, 3, epoch=1), Marker("team", "trusted", 10, 3)])
def test_new_claim_ends_the_former_owners_renewals(objects, new):
    objects.markers.claim(late := Marker("team", "late", 9, 9))
    objects.markers.renew(late)
    objects.markers.claim(new)
    assert fault_of(objects.markers.renew, late) == "wrong_bytes"
    assert objects.markers.latest() == new


def test_damaged_renewal_is_a_fault_and_a_damaged_inquiry_is_none(store, objects):
    objects.markers.claim(MARKER)
    objects.markers.renew(MARKER)
    objects.markers.inquire(inquiry := Inquiry(MARKER.renewal, 7))
    assert objects.markers.inquiry() == inquiry
    for name in store.snapshot().keys() - {"team/owner.json"}:
        store.direct.put_bytes(name.removeprefix("team/"), b"{")
    assert (fault_of(objects.markers.latest), objects.markers.inquiry()) == ("wrong_bytes", None)


def test_the_pages_of_a_list_have_each_files_object_once_and_no_foreign_object(store, objects):
    stored, store.page_max = [put(objects, b"%d" % number) for number in range(3)], 2
    for name in ("files/0", "files/00", "files/notes.txt"):
        store.direct.put(name, io.BytesIO(DATA), len(DATA), sha256(DATA).hexdigest())
    found, after = objects.page("")
    while after:
        more, after = objects.page(after)
        found += more
    assert found == sorted(stored)


def test_a_download_passes_over_a_damaged_and_a_missing_object(store, objects):
    known, target, other = put(objects), io.BytesIO(), DATA * 2
    store.direct.put(store.name_of(DATA), io.BytesIO(other), len(other), sha256(other).hexdigest())
    assert not objects.download(known.digest, known, target)
    put(objects, generation=5)
    assert objects.download(known.digest, known._replace(generation=3), target)
    assert target.getvalue() == DATA


@pytest.mark.parametrize(
    ("state", "fault"),
    {"down": "unreachable", "slow": "slow", "full": "full", "wrong": "wrong_bytes", "refusing": "denied_put"}.items(),
)
def test_each_way_in_which_the_store_fails_is_named_and_no_key_is_logged(store, caplog, state, fault):
    caplog.set_level(logging.DEBUG)
    store.fault = state
    assert fault_of(put, BucketObjects(store.config(bucket_timeout_ms=50 if state == "slow" else 20_000))) == fault
    assert KEY_ID not in caplog.text
    assert SECRET not in caplog.text


def test_a_missing_bucket_and_wrong_keys_are_told_and_new_keys_need_no_restart(store, objects):
    assert fault_of(BucketObjects(store.config(files_bucket=f"{store.endpoint}/other")).markers.latest) == "no_bucket"
    right = store.keys_file.read_text()
    store.keys_file.write_text(right.replace(KEY_ID, "OTHER"))
    assert fault_of(objects.markers.latest) == "keys"
    store.keys_file.write_text(right)
    assert objects.markers.latest() == ABSENT


def test_the_region_is_learnt_once_or_named_beside_the_keys(store, objects):
    store.region = "garage"
    put(objects)
    assert store.requests == {("PUT", KEY_ID): 2, ("GET", KEY_ID): 1}
    store.keys_file.write_text(f"{store.keys_file.read_text()}region = garage\n")
    put(BucketObjects(store.config()))
    assert store.requests["PUT", KEY_ID] == 3


@pytest.mark.parametrize("path", ["team", "our/team"])
def test_bucket_can_be_named_in_the_host(store, path):
    store.is_in_host, store.page_max = True, 1
    objects = BucketObjects(store.config(files_bucket=f"{store.endpoint}/{path}"))
    objects.check_rights()
    first, second = put(objects), put(objects, generation=2)
    found, after = objects.page("")
    assert (found, objects.page(after)) == ([first], ([second], ""))
    assert [*store.snapshot()] == [f"{path}/files/{first.digest}.{generation}" for generation in (1, 2)]


def test_https_to_a_plain_port_does_not_blame_the_certificate(store):
    async def serve(reader, writer):
        await reader.read(65536)
        writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        writer.close()

    with served(serve) as port:
        assert (
            fault_of(BucketObjects(store.config(files_bucket=f"https://127.0.0.1:{port}/chat")).markers.latest)
            == "scheme"
        )


@pytest.mark.slow
@pytest.mark.parametrize(("status", "fault"), [(403, "denied_put"), (413, "too_large"), (None, "unreachable")])
def test_store_that_hangs_up_during_a_large_upload_is_not_blamed_for_its_certificate(store, tmp_path, status, fault):
    certificate, context = Authority(tmp_path).issue(), ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate.cert, certificate.key)

    async def serve(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        if status:
            body = error("AccessDenied") if status == 403 else b"<html>Too large</html>"
            writer.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
        writer.get_extra_info("socket").shutdown(socket.SHUT_WR)
        writer.transport.abort()

    with served(serve, context) as port:
        config = store.config(files_bucket=f"https://127.0.0.1:{port}/{BUCKET}", ca_file=certificate.ca)
        assert fault_of(put, BucketObjects(config), bytes(20 << 20)) == fault


def error(code, message=""):
    return f"<Error><Code>{code}</Code><Message>{message} {SECRET}</Message></Error>".encode()


@pytest.mark.parametrize(
    ("status", "body", "fault"),
    [
        (200, b"<html>Log in</html>", "not_s3"),
        (200, b"<html>" + b"Log in " * 1000, "not_s3"),
        (200, b'{"status":"ok"}', "not_s3"),
        (404, b"<html>Not found</html>", "not_s3"),
        (302, b"", "not_s3"),
        (301, error("PermanentRedirect"), "region"),
        (400, error("AuthorizationHeaderMalformed"), "region"),
        (400, error(KEY_ID), "not_s3"),
        (403, error("SignatureDoesNotMatch"), "secret"),
        (400, error("ExpiredToken"), "expired"),
        (401, error("Unauthorized"), "keys"),
        (401, b"<html>Log in</html>", "not_s3"),
        (403, b"<html>Forbidden</html>", "not_s3"),
        (400, b"an HTTP request to an HTTPS server", "scheme"),
        (403, error("AccessDenied"), "denied"),
        (403, error("AccessDenied", "No such key"), "keys"),
        (403, error("AccessDenied", "Invalid signature"), "secret"),
        (403, error("AccessDenied", "The quota is reached"), "full"),
        (403, error("AccessDenied", "kms:Decrypt"), "encryption"),
        (400, error("KMS.DisabledException"), "encryption"),
        (400, error("InvalidRequest", "Date is too old"), "clock"),
        (400, error("InvalidRequest"), "rejected"),
        (403, error("AccountProblem"), "rejected"),
        (501, error("NotImplemented"), "unsupported"),
        (403, error("RequestTimeTooSkewed"), "clock"),
        (503, error("SlowDown"), "slow"),
        (502, b"Bad gateway", "failing"),
    ],
    ids=lambda value: str(value)[:45],
)
def test_an_unexpected_answer_is_classified_by_its_cause_and_no_redirect_is_followed(store, status, body, fault):
    with answering(store, status, body) as objects:
        assert fault_of(objects.markers.latest) == fault
    assert not store.requests


@pytest.mark.parametrize(("drips", "fault"), [(True, "slow"), (False, "unreachable")])
def test_an_answer_that_drips_or_breaks_off_is_no_damaged_object(store, objects, drips, fault):
    stored = put(objects)._replace(size_bytes=10**6)
    with answering(store, 200, DATA, size_bytes=10**6, drips=drips) as other:
        assert fault_of(other.read, stored) == fault


def test_a_server_that_ignores_ranges_gives_no_part(store, objects):
    with answering(store, 200, DATA) as other:
        assert fault_of(other.read_part, put(objects), range(4, 8)) == "not_s3"


def test_one_connection_serves_all_requests(store):
    with relay(store.endpoint) as (port, connections):
        objects = BucketObjects(store.config(files_bucket=f"http://127.0.0.1:{port}/{BUCKET}"))
        objects.markers.latest()
        for data in (b"", DATA):
            objects.delete(*put(objects, data)[:2])
        objects.read_part(put(objects), range(2))
        objects.page("")
    assert len(connections) == 1


@pytest.mark.slow
def test_tls_needs_a_known_authority_and_only_a_public_store_is_called_through_the_proxy(store, tmp_path, monkeypatch):
    certificate, context = Authority(tmp_path).issue(), ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate.cert, certificate.key)
    (login := tmp_path / "login").write_text("ada:pw\n")
    with (
        relay(store.endpoint, context) as (port, _),
        relay(endpoint := f"https://127.0.0.1:{port}", is_proxy=True) as (proxy_port, heads),
    ):
        fields = {"files_bucket": f"{endpoint}/{BUCKET}", "outgoing_proxy": f"http://127.0.0.1:{proxy_port}"}
        assert fault_of(BucketObjects(store.config(**fields)).markers.latest) == "tls"
        config = store.config(**fields, ca_file=certificate.ca, outgoing_proxy_login_file=str(login))
        stored = put(BucketObjects(config))
        assert not heads
        monkeypatch.setattr(s3, "is_public", lambda address: True)
        assert put(BucketObjects(config)) == stored
    (head,) = heads
    assert head.startswith(b"CONNECT 127.0.0.1:%d " % port)
    assert b"Basic YWRhOnB3" in head


def test_aws_profiles_and_the_environments_endpoints_and_proxies_are_ignored(store, tmp_path, monkeypatch):
    (aws := tmp_path / ".aws").mkdir()
    (aws / "credentials").write_text(f"[default]\n{store.keys_file.read_text()}[own]\n{store.keys_file.read_text()}")
    with relay(store.endpoint) as (port, connections):
        decoy = f"http://127.0.0.1:{port}"
        (aws / "config").write_text(f"[profile own]\nregion = eu\nendpoint_url = {decoy}\n")
        for name in [name for name in os.environ if name.startswith("AWS_") or name.lower() == "no_proxy"]:
            monkeypatch.delenv(name)
        for name in ("AWS_ENDPOINT_URL", "AWS_EC2_METADATA_SERVICE_ENDPOINT", "HTTP_PROXY", "http_proxy", "ALL_PROXY"):
            monkeypatch.setenv(name, decoy)
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("AWS_PROFILE", "own")
        assert fault_of(BucketObjects(store.config(files_bucket_keys="")).markers.latest) == "no_keys"
        put(BucketObjects(store.config()))
    assert (connections, store.requests) == ([], {("PUT", KEY_ID): 1, ("GET", KEY_ID): 1})
