"""The table: sorted rows in immutable mapped files, with only the recent changes in memory (docs/dev/log-format.md).

It is a log-structured merge tree. `layers` has its files and its memory, `table` reads them as one, and `keyspace`
makes tuples of the bytes. Does not know what a row means, where a file lies, or when to write one.
"""
