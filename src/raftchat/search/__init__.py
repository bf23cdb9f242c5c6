"""Finds messages by their terms: words, author, room, thread, mentions, files and links.

| module | does |
|---|---|
| `folding.py`, `_terms.pyx` | turn a record into its terms |
| `spelling.py` | knows words as programmers write them |
| `orthography.py` | knows a word without its signs, and its spellings in Hindi and Persian |
| `variants.py`, `stems.py` | know the other forms of a word, compounds with it, and typos |
| `names.py` | finds people by a part of their names |
| `query.py` | turns what a person typed into conditions on terms |
| `filters.py` | asks the chat state for pins, reactions, replies and tasks |
| `_runs.pyx`, `index_file.py` | write and read a segment's term index (docs/dev/log-format.md) |
| `indexer.py` | keeps the indexes of a log up to date |
| `_match.pyx`, `find.py` | search a log, newest first |
| `listed.py` | searches among the messages that a filter lists, without the log's index |
| `in_files.py`, `entry_words.py`, `file_passages.py` | find messages by the text inside their files, and quote that |
| `ranked_words.py`, `_passages.pyx`, `passage_search.py` | collect the texts that have any word of a query |
| `_proposals.pyx`, `combinations.py` | find the conversations of all history in which those words come together |
| `_scores.pyx`, `conversations.py`, `ranking.py` | order conversations by relevance |
| `notes.py` | searches the notes of rooms, which are not in the log |
| `keyword_patterns.py`, `inflection.py` | turn a keyword into the phrases that ring for it |
| `_phrases.pyx`, `keywords.py` | find everybody's keywords in a text |

The index only proposes candidates. Each is compared with its record and with the chat state, and whatever has no index
is scanned. So a missing, old or damaged index changes the speed of a search, never its result.

Does not know HTTP, Raft, or who may read which room.
"""
