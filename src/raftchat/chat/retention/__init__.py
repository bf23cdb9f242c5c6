"""Retention: the policies, and the plan of what they remove."""
