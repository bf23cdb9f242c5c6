"""Moves a team in and out: reads the exports of Slack, Mattermost and raft-chat, and writes raft-chat's own.

It works on files and data directories. It does not know a running node.
"""
