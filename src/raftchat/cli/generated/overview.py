"""The texts that `raft-chat --help` shows, so that it need not import the commands.

`make reference` writes this file from the commands' docstrings and the options of `serve`.
"""
# ruff: noqa: E501
# fmt: off

SUMMARIES = {
    "audit-limit": {
        "help": "Show or change how long the audit log keeps records."
    },
    "backup": {
        "short_help": "Copy a node's data directory, also while it runs."
    },
    "bot": {
        "help": "Create and manage bots, such as Slack's Bolt programs."
    },
    "bucket": {
        "help": "Show, claim or leave the bucket for files."
    },
    "calls": {
        "help": "Show or change the settings of calls."
    },
    "certificate": {
        "help": "Show and order the certificates of --domain."
    },
    "dismiss": {
        "short_help": "Dismiss a hint or a problem that is intended."
    },
    "dns": {
        "short_help": "Show which DNS records to add, change or delete."
    },
    "domain": {
        "help": "Show and drop former values of --domain."
    },
    "import": {
        "short_help": "Create a new cluster from Slack, Mattermost or an export."
    },
    "invite": {
        "help": "Create, list and revoke invite links."
    },
    "emoji": {
        "help": "Add, list and remove the team's own emoji."
    },
    "export": {
        "short_help": "Write the chat as JSON Lines, or as pages to read."
    },
    "hook": {
        "help": "Let programs post to a room, or get its messages."
    },
    "key": {
        "help": "Create the cluster key."
    },
    "mail": {
        "help": "Set up and test the sending of mail."
    },
    "member": {
        "help": "List and change the members of the cluster."
    },
    "note": {
        "help": "Print the note of ROOM, or change it."
    },
    "post": {
        "help": "Post a message to ROOM, and print its ID."
    },
    "assistants": {
        "help": "Show or change whether AI assistants can log in."
    },
    "previews": {
        "help": "Show or change whether links get previews."
    },
    "recover": {
        "short_help": "Go on with this node after the majority is lost."
    },
    "rights": {
        "help": "Show or change what members may do."
    },
    "restart": {
        "short_help": "Restart this machine's node when the others can spare it."
    },
    "restore": {
        "short_help": "Create a new cluster from a copy."
    },
    "room": {
        "help": "List and create rooms, and manage their settings and members."
    },
    "search": {
        "help": "Find messages, or the best conversations."
    },
    "serve": {
        "help": "Run a node. This is the default command."
    },
    "service": {
        "help": "Install or remove the systemd service."
    },
    "set-time-back": {
        "short_help": "Correct the chat's time after a clock was ahead."
    },
    "status": {
        "short_help": "Show the cluster's health, and the progress of every member."
    },
    "tail": {
        "help": "Print the messages of some or all rooms as they arrive."
    },
    "team": {
        "help": "Open the team to guests, or close it."
    },
    "token": {
        "help": "Log in and out; create, list and revoke tokens."
    },
    "trust": {
        "short_help": "Accept a copied data directory as the original."
    },
    "user": {
        "help": "List and change accounts."
    },
    "factor": {
        "help": "Set up, require and remove second factors."
    },
    "verify": {
        "short_help": "Check every byte of a data directory."
    },
    "version": {
        "help": "Show the version."
    }
}

USUAL_OPTIONS = {
    "--id NUMBER": "This node's id: its position in --cluster, from 1.  [default: 1; x>=1]",
    "--cluster URL,URL": "Peer URLs of all members, in order of id. This node listens for peers on its own URL, or behind NAT on all addresses. Leave the positions of removed ids empty: URL1,URL2,,URL4. Once a node has a data directory, only its own position matters.  [default: http://127.0.0.1:9021]",
    "--port NUMBER": "Port of the HTTP API and web client; 0: any free port.  [default: 9121; 0<=x<=65535]",
    "--host ADDRESS,ADDRESS": "Addresses of the HTTP API, separated by commas; :: for all, 0.0.0.0 for all of IPv4.  [default: 127.0.0.1]",
    "--data-dir DIRECTORY": "The node's data directory.  [default: ./raft-chat-<id>]",
    "--join": "Never create a cluster: wait until the other nodes in --cluster have added this node. Without this flag, a node also joins their cluster if it already exists.",
    "--config FILE": "TOML file with any of these options, as in  election-timeout = \"2s\"; - for stdin."
}
