"""The OpenAPI schemas of files, which several routes share."""

from __future__ import annotations

from raftchat.chat.files.attachments import ALT_MAX_BYTES, ATTACHMENTS_MAX, DIGEST_PATTERN, NAME_MAX_BYTES, PIXELS_MAX
from raftchat.chat.files.sound import DURATION_MAX_MS, LOUDNESS_MAX, WAVEFORM_BARS_MAX
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json

BYTES: Json = {"type": "string", "format": "binary"}
HASH: Json = {"type": "string", "pattern": f"^{DIGEST_PATTERN}$", "description": "The SHA-256 of the bytes."}
NAME: Json = {"type": "string", "minLength": 1, "maxLength": NAME_MAX_BYTES}
RAW_BODY: Json = {"required": False, "content": {"application/octet-stream": {"schema": BYTES}}}

_SIZE: Json = {"type": "integer", "minimum": 0}
_PIXELS: Json = {"type": "integer", "minimum": 1, "maximum": PIXELS_MAX}

FILE = api.shape(
    {"Hash": HASH, "Name": NAME, "Type": {"type": "string"}, "Size": _SIZE},
    Alt={"type": "string", "maxLength": ALT_MAX_BYTES, "description": "Describes a picture."},
    Width=_PIXELS,
    Height=_PIXELS,
    Preview=HASH | {"description": "The hash of a smaller picture that the client uploaded, too."},
    PreviewSize=_SIZE,
    Thumbnail=HASH | {"description": "Like `Preview`, but of about 20 KB, for lists of messages."},
    ThumbnailSize=_SIZE,
    DurationMs={"type": "integer", "minimum": 1, "maximum": DURATION_MAX_MS, "description": "The length of a sound."},
    Waveform={
        "type": "array",
        "items": {"type": "integer", "minimum": 0, "maximum": LOUDNESS_MAX},
        "maxItems": WAVEFORM_BARS_MAX,
        "description": "The loudness of equal stretches of a sound. The page shows such a file as a voice note.",
    },
)
GIVEN_FILES: Json = {
    "description": (
        f"An array of at most {ATTACHMENTS_MAX} files that the account uploaded within a day, or may read. Each is a"
        " hash, or an object with `Hash` and any of `Name`, `Alt`, `Width`, `Height`, `Preview`, `Thumbnail`,"
        " `DurationMs`, `Waveform`. The last two are ignored if they are invalid."
        " With files, `Message` may be empty or missing. A value without any hash is ignored."
    )
}
FORM: Json = {
    "type": "object",
    "properties": {
        "file": BYTES,
        "Message": {"type": "string"},
        "User": {"type": "string"},
        "ReplyTo": {},
        "Confirm": {"description": "`true`, as in JSON."},
        "ThreadOnly": {"description": "As in JSON. Any value but empty, `false` or `0` turns it on."},
    },
    "description": (
        f"At most {ATTACHMENTS_MAX} files, together within `--max-upload`. A part is a file if it has `filename` or"
        " `filename*`, is called `file` or `attachment`, has no name, or has another type than plain text or JSON."
    ),
}


def download(description: str, media_type: str, status: int = 200) -> Json:
    """An answer that is a file. Generators of clients need a media type without a wildcard too."""
    content = {name: {"schema": BYTES} for name in ("application/octet-stream", media_type)}
    return {str(status): {"description": description, "content": content, "headers": api.INDEX_HEADER}}
