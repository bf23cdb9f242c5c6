"""Translations of what members read. Each language is one gettext file in `catalogs/`, for the page and the server.

| module | does |
|---|---|
| `choice` | lists the languages, and picks one for a browser |
| `po_file` | reads a catalog, and leaves out the translations that cannot be used |
| `pseudo` | makes the pseudo-language, which shows unmarked and cut-off texts |
| `catalog` | translates the server's own texts |
"""
