"""The member `LinkPreview` of a message: its shape and its limits.

Its picture is a file of the message, but not among the `Files`, which programs take for attachments.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any

from msgspec import Meta

from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.conversation.markdown import has_link
from raftchat.chat.files.attachments import Attachment, is_digest, is_size
from raftchat.chat.values import Digest, Natural, Omittable, Value

TITLE_MAX_CHARACTERS = 200
DESCRIPTION_MAX_CHARACTERS = 300
PICTURE_MAX_BYTES = 2 * 1024 * 1024
"""The largest picture of a link's preview. A photo of the usual 1200 × 630 pixels fits even as a PNG."""
PICTURE_MAX_PIXELS = 4096
"""A picture's greatest width and height. A small file can unfold into gigabytes in a reader's browser."""

_Pixels = Annotated[int, Meta(ge=1, le=PICTURE_MAX_PIXELS)]


class Picture(Value):
    hash: Digest
    size: Natural
    width: _Pixels
    height: _Pixels


class Preview(Value):
    url: Annotated[str, Meta(pattern=r"\Ahttps?://", max_length=URL_SIZE_MAX)]
    """The link, exactly as the message's text has it."""
    host: Annotated[str, Meta(pattern=r"\A[a-z0-9_.:\[\]-]{1,260}\Z")]
    """The host that served the page, after all redirects."""
    title: Annotated[str, Meta(min_length=1, max_length=TITLE_MAX_CHARACTERS)]
    description: Annotated[str, Meta(max_length=DESCRIPTION_MAX_CHARACTERS)] = ""
    picture: Omittable[Picture] = None


def pictures_of(preview: Mapping[str, Any] | None) -> list[Attachment]:
    """Return a stored preview's picture in a list, as `sizes_of` takes it. A malformed one counts as none."""
    picture = preview.get("Picture") if preview else None
    return (
        [picture] if type(picture) is dict and is_digest(picture.get("Hash")) and is_size(picture.get("Size")) else []
    )


def without_picture(preview: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in preview.items() if name != "Picture"}


def if_linked(preview: dict[str, Any] | None, text: str, text_max_bytes: int) -> dict[str, Any]:
    """Return the preview if the text shows its URL as a link, and otherwise an empty one."""
    return preview if preview and len(text) <= text_max_bytes and has_link(text, preview["URL"]) else {}
