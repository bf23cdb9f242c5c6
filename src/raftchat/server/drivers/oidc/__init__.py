"""Single sign-on: this node as a client of an OpenID Connect provider, by the authorization code flow.

`server/drivers/routes/sign_on.py` drives it, and `chat/accounts/sign_on.py` keeps who is who.
"""
