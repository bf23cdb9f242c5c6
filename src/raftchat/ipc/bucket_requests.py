"""What a worker asks the Raft process about the bucket. Only that process has its keys, and talks to it.

They travel as `{"Want":"bucket","Act":…}` among the requests about files (`file_requests.py`). The answer is STORED and
JSON, or FAILED and the reason. An *object* is `[digest, generation, size, tag]`.

| `Act` | with | the answer |
|---|---|---|
| `marker` | | the marker, read just now |
| `mark` | `Marker` | null |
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
    "denied",
    "no_bucket",
    "not_s3",
    "unreachable",
    "tls",
    "clock",
    "slow",
    "full",
    "archived",
    "wrong_bytes",
    "failing",
]
"""Why requests to the bucket fail. Each has its own remedy."""

REMEDIES: dict[Fault, str] = {
    "no_keys": "Put `AWS_ACCESS_KEY_ID=…` and `AWS_SECRET_ACCESS_KEY=…` into the file of `--files-bucket-keys` on that "
    "server. A join token does not bring the keys.",
    "keys": "Correct the keys on that server. A change in the file of `--files-bucket-keys` needs no restart.",
    "denied": "Check the keys, and let them list the bucket, and get, put and delete objects below the prefix.",
    "no_bucket": "Create the bucket, or correct `--files-bucket`.",
    "not_s3": "Give `--files-bucket` the address of the store's S3 API in the bucket's region, with the bucket's "
    "name in the path.",
    "unreachable": "Start the store, or check the network and `--files-bucket`.",
    "tls": "Check the store's certificate. For an authority of your own, set `--ca-file`.",
    "clock": "Set both clocks right.",
    "slow": "Check the store's load, and the network.",
    "full": "Give the bucket more space, or raise its quota.",
    "archived": "Remove the lifecycle rule that archives objects below the prefix, and move them back to a storage "
    "class that can be read at once.",
    "wrong_bytes": "Check the store's disks, and any proxy in front of it. No wrong byte is served.",
    "failing": "Read the store's log. It may be full.",
}
