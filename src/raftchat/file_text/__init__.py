"""Reads the text of a document for search, in a child process (`__main__.py`).

| module | does |
|---|---|
| `pdf.py`, `office.py`, `plain.py` | each read one family of formats, piece by piece |
| `_system_calls.pyx` | cuts the child off from files, the network and other processes |
| `output.py` | caps the text, and defines what the child writes |

Does not know messages, rooms or the log.
"""
