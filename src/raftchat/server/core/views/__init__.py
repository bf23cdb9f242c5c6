"""What more than one driver shows: pages of messages, the answer to a post, accounts and rooms.

Knows the chat state and the API's JSON. Changes nothing, and does not know how a request arrived.
"""
