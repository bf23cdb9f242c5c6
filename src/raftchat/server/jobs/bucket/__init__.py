"""The leader's work on the bucket: it keeps the claim, copies files, and deletes what is no longer needed.

`chat/files/bucket.py` has the rules. A node without `--files-bucket` does not import this package.
"""
