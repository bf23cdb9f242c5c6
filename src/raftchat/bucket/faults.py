"""Why a request to the bucket has failed. No text here quotes the store's answer, which may repeat a key."""

from __future__ import annotations

import re

from raftchat.ipc.bucket_requests import Fault

_BY_CODE: dict[str, Fault] = {
    "InvalidAccessKeyId": "keys",
    "SignatureDoesNotMatch": "secret",
    "ExpiredToken": "expired",
    "InvalidToken": "expired",
    "InvalidTokenId": "expired",
    "AccessDenied": "denied",
    "NoSuchBucket": "no_bucket",
    "InvalidBucketName": "no_bucket",
    "PermanentRedirect": "region",
    "TemporaryRedirect": "region",
    "AuthorizationHeaderMalformed": "region",
    "IllegalLocationConstraintException": "region",
    "InvalidRegion": "region",
    "RequestTimeTooSkewed": "clock",
    "QuotaExceeded": "full",
    "XMinioStorageFull": "full",
    "XMinioAdminBucketQuotaExceeded": "full",
    "EntityTooLarge": "too_large",
    "InvalidObjectState": "archived",
    "SlowDown": "slow",
    "RequestTimeout": "slow",
    "NotImplemented": "unsupported",
}
_BY_WORDS: dict[str, Fault] = {
    "no such key": "keys",
    "invalid signature": "secret",
    "date is too old": "clock",
    "quota is reached": "full",
    "kms:": "encryption",
}
"""For the message of a code that has many causes. The first four are Garage's, and the last is AWS's."""
_VAGUE_CODES = ("AccessDenied", "InvalidRequest")
_BY_STATUS: dict[int, Fault] = {408: "slow", 413: "too_large", 429: "slow", 504: "slow", 507: "full"}
_DENIED: dict[str, Fault] = {"listing": "denied_list", "PUT": "denied_put", "DELETE": "denied_delete"}
_PLAIN_HTTP = re.compile(rb"HTTP request (?:to an HTTPS server|was sent to HTTPS port)")
"""As Go's servers and nginx say it."""
_MEANINGS: dict[Fault, str] = {
    "keys": "the store refuses the keys",
    "secret": "the store refuses the signature",
    "expired": "the store refuses the keys' session token",
    "denied": "the store refuses access to objects",
    "denied_list": "the keys may not list the bucket",
    "denied_put": "the keys may not write objects",
    "denied_delete": "the keys may not delete objects",
    "encryption": "the store cannot use the bucket's encryption key",
    "no_bucket": "the store has no such bucket",
    "region": "the bucket is in another region",
    "scheme": "the store expects HTTPS",
    "too_large": "the store, or a proxy before it, takes no file of this size",
    "clock": "the store's clock differs from this server's",
    "full": "the store is full",
    "archived": "the store has archived a file, and does not serve it",
    "slow": "the store is overloaded",
    "unsupported": "the store does not implement a request",
    "rejected": "the store rejects a request",
    "failing": "the store fails",
    "not_s3": "the server does not answer as this bucket's S3 store",
}


class BucketFailed(Exception):
    def __init__(self, fault: Fault, reason: str) -> None:
        super().__init__(reason)
        self.fault = fault


class NoSuchObject(Exception):
    pass


def refusal(doing: str, status: int, code: str, body: bytes) -> BucketFailed:
    """Explain an HTTP error. `doing`: the method, or "listing". `code`: that of the XML in `body`, or empty."""
    code = code if re.fullmatch(r"(?:KMS\.|X)?[A-Z][a-z][A-Za-z]{1,50}", code) else ""
    fault = _fault_of(status, code, body)
    if fault == "denied":
        fault = _DENIED.get(doing, fault)
    return BucketFailed(fault, f"{_MEANINGS[fault]} ({doing}: {f'{status} {code}'.strip()})")


def _fault_of(status: int, code: str, body: bytes) -> Fault:
    if code in _VAGUE_CODES:
        for words, fault in _BY_WORDS.items():
            if words.encode() in body.lower():
                return fault
    if code.startswith("KMS."):
        return "encryption"
    if known := _BY_CODE.get(code) or _BY_STATUS.get(status):
        return known
    if status >= 500:
        return "failing"
    if not code:
        return "scheme" if _PLAIN_HTTP.search(body) else "not_s3"
    return "keys" if status == 401 else "rejected"
