"""Single messages: their fields, idempotency keys, edits, pages and saved lists."""
