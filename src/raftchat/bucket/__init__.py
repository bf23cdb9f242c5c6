"""Talks to the S3 bucket of `--files-bucket`. Only a process with that option imports this package.

Below its prefix, the bucket has the marker (`markers.py`), and an object `files/DIGEST.GENERATION` for each file.
`chat/files/bucket.py` decides which objects are needed.
"""
