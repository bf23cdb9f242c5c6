"""Incoming webhooks in a worker: their URL, the formats that it takes, and their logs."""
