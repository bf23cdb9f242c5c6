"""Why a request to the bucket has failed. No text here quotes the store's answer, which may repeat a key."""

from __future__ import annotations

import re

from raftchat.ipc.bucket_requests import Fault

_BY_CODE: dict[str, Fault] = {
    "InvalidAccessKeyId": "keys",
    "SignatureDoesNotMatch": "keys",
    "ExpiredToken": "keys",
    "InvalidToken": "keys",
    "NoSuchBucket": "no_bucket",
    "InvalidBucketName": "no_bucket",
    "PermanentRedirect": "not_s3",  # The bucket is in another region.
    "TemporaryRedirect": "not_s3",
    "AuthorizationHeaderMalformed": "not_s3",
    "RequestTimeTooSkewed": "clock",
    "QuotaExceeded": "full",
    "XMinioStorageFull": "full",
    "XMinioAdminBucketQuotaExceeded": "full",
    "InvalidObjectState": "archived",
    "SlowDown": "slow",
    "RequestTimeout": "slow",
}
_BY_STATUS: dict[int, Fault] = {401: "keys", 403: "denied", 408: "slow", 429: "slow", 504: "slow", 507: "full"}
_MEANINGS: dict[Fault, str] = {
    "keys": "the store refuses the keys",
    "no_bucket": "the store has no such bucket",
    "clock": "the store's clock differs from this server's",
    "full": "the store is full",
    "archived": "the store has archived a file, and does not serve it",
    "slow": "the store is overloaded",
    "denied": "the store refuses access",
    "failing": "the store fails",
    "not_s3": "the server does not answer as this bucket's S3 store",
}


class BucketFailed(Exception):
    def __init__(self, fault: Fault, reason: str) -> None:
        super().__init__(reason)
        self.fault = fault


class NoSuchObject(Exception):
    pass


def refusal(doing: str, status: int, code: str) -> BucketFailed:
    """Explain an HTTP error. `code`: that of its XML body, or empty."""
    code = code if re.fullmatch("[A-Z][a-z][A-Za-z]{1,50}", code) or code in _BY_CODE else ""
    fault = _BY_CODE.get(code) or _BY_STATUS.get(status) or ("failing" if code or status >= 500 else "not_s3")
    return BucketFailed(fault, f"{_MEANINGS[fault]} ({doing}: {f'{status} {code}'.strip()})")
