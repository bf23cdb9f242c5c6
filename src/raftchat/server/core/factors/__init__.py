"""The protocols of second factors: TOTP, recovery codes and WebAuthn. Their libraries are imported on first use.

Does not know whether a code or a challenge was used before: the log decides that (`chat/accounts/factors.py`).
"""
