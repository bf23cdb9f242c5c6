"""The REST API: one module for each noun, with its handlers and their OpenAPI description.

The rules that other drivers share are in `server/core/actions/`. Knows requests and the chat state. Does not know how
a request arrived.
"""
