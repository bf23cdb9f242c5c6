"""`NO_TLS`, the `verify` argument for requests over plain HTTP.

Without it every httpx client, and each `httpx2.get` creates one, first loads the system's certificates. That costs many
times more than the request.
"""

from __future__ import annotations

import ssl

NO_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
