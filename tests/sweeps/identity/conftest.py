"""Fixtures for a closed team beside a provider of single sign-on."""

from tests.support.server.company import company, new_company

__all__ = ["company", "new_company"]
