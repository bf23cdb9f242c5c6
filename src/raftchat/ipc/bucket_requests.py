"""What a worker asks the Raft process about the bucket. Only that process has its keys, and talks to it.

They travel as `{"Want":"bucket","Act":…}` among the requests about files (`file_requests.py`). The answer is STORED and
JSON, or FAILED and the reason. An *object* is `[digest, generation, size, tag]`.

| `Act` | with | the answer |
|---|---|---|
| `marker` | | the marker, read just now |
| `mark` | `Marker`, `IsClaim`: write `owner.json` itself | null |
| `inquiry` | | the inquiry, or null |
| `inquire` | `Inquiry` | null |
| `put` | `Hash`, `Generation` | the object, which was read back; null if this node cannot send the file |
| `verify` | `Object` | the object with its present tag; null if it is missing or damaged |
| `list` | `After` | objects, and the next `After` or "" |
| `delete` | `Object` | null |
| `lost` | | the objects that this node has found missing or damaged since the last such request |
"""

from __future__ import annotations

from typing import Literal

Fault = Literal[
    "no_keys",
    "keys",
    "secret",
    "expired",
    "denied",
    "denied_list",
    "denied_put",
    "denied_delete",
    "encryption",
    "no_bucket",
    "region",
    "scheme",
    "not_s3",
    "no_host",
    "unreachable",
    "tls",
    "clock",
    "slow",
    "full",
    "too_large",
    "archived",
    "wrong_bytes",
    "unsupported",
    "rejected",
    "failing",
]
"""Why requests to the bucket fail. Each has its own remedy."""

REMEDIES: dict[Fault, str] = {
    "no_keys": "Put `AWS_ACCESS_KEY_ID=…` and `AWS_SECRET_ACCESS_KEY=…` into the file of `--files-bucket-keys` on that "
    "server. A join token does not bring the keys.",
    "keys": "Correct `AWS_ACCESS_KEY_ID`, and check that the store of `--files-bucket` has issued it.",
    "secret": "Correct `AWS_SECRET_ACCESS_KEY`. If it is right, a proxy before the store changes `Host` or the path.",
    "expired": "Use keys that do not expire, or renew `AWS_SESSION_TOKEN`.",
    "denied": "Allow the keys `s3:GetObject` below the prefix and `s3:ListBucket`, or correct the prefix.",
    "denied_list": "Allow the keys `s3:ListBucket` for the bucket, or correct its name in `--files-bucket`.",
    "denied_put": "Allow the keys `s3:PutObject` below the prefix, or correct the prefix in `--files-bucket`.",
    "denied_delete": "Allow the keys `s3:DeleteObject` below the prefix.",
    "encryption": "Enable the bucket's KMS key, and allow the keys `kms:GenerateDataKey` and `kms:Decrypt` for it.",
    "no_bucket": "Create the bucket, or correct `--files-bucket`.",
    "region": "Give `--files-bucket` the store's address in the bucket's region, or put `AWS_REGION=…` beside the "
    "keys.",
    "scheme": "Correct `http://` or `https://` in `--files-bucket`, or its port.",
    "not_s3": "Give `--files-bucket` the address of the store's S3 API, not that of its console or a website. Check "
    "any proxy before it.",
    "no_host": "Correct the host in `--files-bucket`, or check this server's DNS.",
    "unreachable": "Start the store, or check the network and `--files-bucket`.",
    "tls": "Check the store's certificate. For an authority of your own, set `--ca-file`.",
    "clock": "Set both clocks right.",
    "slow": "Check the store's load, and the network.",
    "full": "Give the bucket more space, or raise its quota.",
    "too_large": "Raise that limit to `--max-upload`. In nginx, it is `client_max_body_size`.",
    "archived": "Remove the lifecycle rule that archives objects below the prefix, and move them back to a storage "
    "class that can be read at once.",
    "wrong_bytes": "Check the store's disks, and any proxy in front of it. No wrong byte is served.",
    "unsupported": "Use a store that has this part of S3's API.",
    "rejected": "Look that code up in the store's manual, and check the account and the bucket's settings there.",
    "failing": "Read the store's log, or its provider's status page.",
}
