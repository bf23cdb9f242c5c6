"""The formats that an incoming hook takes besides Slack's. `choice.py` tells them apart."""
