"""Sample payloads that five programs send to Slack. The shapes follow the named sources; the values are ours."""

from __future__ import annotations

from typing import Any, NamedTuple


class Sample(NamedTuple):
    payload: dict[str, Any]
    markdown: str


def plain(text: str) -> dict[str, str]:
    return {"type": "plain_text", "text": text}


def mrkdwn(text: str) -> dict[str, str]:
    return {"type": "mrkdwn", "text": text}


SAMPLES = {
    # grafana/alerting: receivers/slack/slack.go
    "Grafana": Sample(
        {
            "channel": "#alerts",
            "username": "Grafana",
            "attachments": [
                {
                    "pretext": "<!here|here>",
                    "title": "[FIRING:1] High load (web_1)",
                    "title_link": "https://g.example/alerting/list",
                    "text": "**Firing**\n\nValue: A=97.5\nLabels:\n - job = node_exporter\n",
                    "fallback": "[FIRING:1] High load (web_1)",
                    "image_url": "https://g.example/panel.png",
                    "footer": "Grafana v11.2.0",
                    "footer_icon": "https://g.example/icon.png",
                    "color": "#D63232",
                    "ts": 1790000000,
                    "mrkdwn_in": ["pretext"],
                }
            ],
        },
        "@here\n> 🔴 **[[FIRING:1] High load (web_1)](https://g.example/alerting/list)**\n> **Firing**\n>\n"
        "> Value: A=97.5\n> Labels:\n>  - job = node_exporter\n> [Image](https://g.example/panel.png)\n"
        "> Grafana v11.2.0",
    ),
    # prometheus/alertmanager: notify/slack/slack.go. Unless a template is configured, `text` is empty.
    "Alertmanager": Sample(
        {
            "username": "Alertmanager",
            "attachments": [
                {
                    "title": "[RESOLVED] DiskFull (db1:9100) ",
                    "title_link": "http://am.example/#/alerts?receiver=chat",
                    "text": "",
                    "fallback": "[RESOLVED] DiskFull (db1:9100) | http://am.example/#/alerts?receiver=chat",
                    "callback_id": "",
                    "actions": [
                        {"type": "button", "text": "Runbook :book:", "url": "https://wiki.example/Disk (full)"}
                    ],
                    "footer": "",
                    "color": "good",
                    "mrkdwn_in": ["fallback", "pretext", "text"],
                }
            ],
        },
        "> 🟢 **[[RESOLVED] DiskFull (db1:9100)](http://am.example/#/alerts?receiver=chat)**\n"
        "> [Runbook 📖](https://wiki.example/Disk%20(full))",
    ),
    # slackapi/slack-github-action: README.md. GitHub's own Slack app cannot be given a webhook URL.
    "GitHub": Sample(
        {
            "text": "Release 2.1: running",
            "blocks": [{"type": "section", "text": mrkdwn("*Release 2.1* :rocket:\nhttps://gh.example/shop/pull/7")}],
            "attachments": [{"color": "dbab09", "fields": [{"title": "Tests", "short": True, "value": "running"}]}],
        },
        "**Release 2.1** 🚀\nhttps://gh.example/shop/pull/7\n> 🟡 **Tests:** running",
    ),
    # gitlabhq/gitlabhq: app/models/integrations/chat_message/push_message.rb
    "GitLab push": Sample(
        {
            "text": "Zoe (zoe) pushed to branch <https://gl.example/-/commits/main|main> of <https://gl.example|Shop>",
            "attachments": [
                {"text": "<https://gl.example/-/commit/1a2b|1a2b>: Fix the cart - Zoe", "color": "#334455"}
            ],
        },
        "Zoe (zoe) pushed to branch [main](https://gl.example/-/commits/main) of [Shop](https://gl.example)\n"
        "> [1a2b](https://gl.example/-/commit/1a2b): Fix the cart - Zoe",
    ),
    # The same folder: pipeline_message.rb
    "GitLab pipeline": Sample(
        {
            "text": "",
            "attachments": [
                {
                    "fallback": "Shop: pipeline 81 failed",
                    "color": "danger",
                    "author_name": "Zoe (zoe)",
                    "author_link": None,
                    "title": "Pipeline #81 has failed in 02:10",
                    "title_link": "https://gl.example/-/pipelines/81",
                    "fields": [{"title": "Failed job", "value": "<https://gl.example/-/jobs/5|lint>", "short": True}],
                    "footer": "Shop",
                    "footer_icon": None,
                    "ts": 1790000000,
                }
            ],
        },
        "> 🔴 Zoe (zoe)\n> **[Pipeline #81 has failed in 02:10](https://gl.example/-/pipelines/81)**\n"
        "> **Failed job:** [lint](https://gl.example/-/jobs/5)\n> Shop",
    ),
    # louislam/uptime-kuma: server/notification-providers/slack.js
    "Uptime Kuma": Sample(
        {
            "text": "[Shop] is down <!channel>",
            "icon_emoji": ":bear:",
            "attachments": [
                {
                    "color": "#e01e5a",
                    "blocks": [
                        {"type": "header", "text": plain("Uptime Kuma Alert")},
                        {"type": "section", "fields": [mrkdwn("*Message*\ntimeout"), mrkdwn("*Time (UTC)*\n12:00:01")]},
                        {
                            "type": "actions",
                            "elements": [{"type": "button", "text": plain("Visit"), "url": "https://k.example/3"}],
                        },
                    ],
                }
            ],
        },
        "[Shop] is down @all\n> 🔴 **Uptime Kuma Alert**\n> **Message**\n> timeout\n> **Time (UTC)**\n> 12:00:01\n"
        "> [Visit](https://k.example/3)",
    ),
}
