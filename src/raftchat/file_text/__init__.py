"""Reads the text of a document for search, in a child process (`__main__.py`).

| module | does |
|---|---|
| `pdf.py`, `office.py`, `plain.py` | each read one family of formats, piece by piece |
| `output.py` | caps the text, and defines what the child writes |

Does not know messages, rooms or the log.
"""
