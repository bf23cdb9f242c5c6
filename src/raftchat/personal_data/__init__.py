"""One account's own data as a ZIP file: web pages to read, the same as JSON, and the files that it uploaded.

It has nobody else's messages, and no secret. Does not know HTTP: a worker streams it, and `raft-chat export` writes it
from a data directory. docs/admin/personal-data.md says what is stored.
"""
