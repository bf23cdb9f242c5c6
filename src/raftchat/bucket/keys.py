"""Reads the bucket's keys: from the file of `--files-bucket-keys`, or without one from the environment."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass

from raftchat.bucket.faults import BucketFailed
from raftchat.common import text_files

KEY_ID, SECRET, TOKEN, REGION = "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_REGION"

_ASSIGNMENT = re.compile(r"""(?:export\s+)?(\w+)\s*=\s*(["']?)(.*)\2""", re.ASCII)
_VALUE = re.compile("[!-~]*")


@dataclass(frozen=True, slots=True, repr=False)
class Keys:
    key_id: str
    secret: str
    token: str
    region: str


def load(path: str) -> Keys:
    """Read the keys from this file, or from the environment if `path` is empty. Raises BucketFailed."""
    if not path:
        if not {KEY_ID, SECRET} & os.environ.keys():
            raise BucketFailed("no_keys", f"neither --files-bucket-keys nor {KEY_ID} is set")
        return _of_variables(os.environ, "the environment")
    return parse(read(path), path)


def read(path: str) -> str:
    """Return the text of the keys' file. Raises BucketFailed."""
    try:
        os.lstat(path)
    except OSError as error:
        # The path is not quoted, because it may be a key that was typed in its place.
        reason = f"the file of --files-bucket-keys cannot be read: {error.strerror}"
        raise BucketFailed("no_keys", f"{reason} (the option takes a path, not the keys themselves)") from None
    try:
        return text_files.read(path)
    except text_files.Unreadable as error:
        raise BucketFailed("no_keys", str(error)) from None


def parse(text: str, path: str) -> Keys:
    """Take `NAME=value` lines, or a credentials file of AWS's tools that has one profile. Raises BucketFailed."""
    variables: dict[str, str] = {}
    for number, line in enumerate(map(str.strip, text.split("\n")), 1):
        if found := _ASSIGNMENT.fullmatch(line):
            if (name := found[1].upper()) in (KEY_ID, SECRET) and name in variables:
                raise BucketFailed("no_keys", f"{path} has {name} twice: keep only the bucket's keys in it")
            variables[REGION if name == "REGION" else name] = found[3]
        elif line and not line.startswith(("#", ";", "[")):
            raise BucketFailed("no_keys", f"line {number} of {path} is not of the form NAME=value")
    return _of_variables(variables, path)


def _of_variables(variables: Mapping[str, str], place: str) -> Keys:
    values = {name: variables.get(name, "").strip() for name in (KEY_ID, SECRET, TOKEN, REGION)}
    for name, value in values.items():
        if not value and name in (KEY_ID, SECRET):
            raise BucketFailed("no_keys", f"{place} has no {name}")
        if not _VALUE.fullmatch(value):
            raise BucketFailed("no_keys", f"{name} in {place} has a space, or a character that is not ASCII")
    return Keys(*values.values())
