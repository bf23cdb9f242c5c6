"""The cluster's health: what counts as a problem, and how administrators are told.

members' reports ──▶ checks/ ────▶ report.py ──▶ GET /team/health, `status`, /metrics, the web client
                                        └──────▶ watch.py ──▶ notices.py ──▶ the administrators' inboxes
"""
