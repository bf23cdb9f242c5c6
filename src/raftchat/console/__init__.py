"""How a process reports to its operator: log lines, text that is safe for a terminal, and exit codes.

It does not know what is reported.
"""
