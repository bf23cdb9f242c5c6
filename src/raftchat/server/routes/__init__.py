"""The REST API: one module for each noun, with its handlers, their rules and their OpenAPI description.

Knows requests and the chat state. Does not know how a request arrived.
"""
