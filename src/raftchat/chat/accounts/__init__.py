"""Accounts and their ways in: names, profiles, sessions, reset links and sign-on."""
