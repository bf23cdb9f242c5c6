"""Draws the README's plot: our posts, replies and mixed load beside other systems' writes."""

from __future__ import annotations

from collections.abc import Mapping

from bench.peers.systems import ETCD, OURS, POSTGRES, Load

_LEFT, _BAR_MAX, _BAR_HEIGHT, _GAP, _TOP = 130, 320, 18, 14, 44
_BARS = {
    (OURS, "posts"): "#4757c4",
    (POSTGRES, "inserts"): "#646a75",
    (ETCD, "puts"): "#b4b9c2",
    (OURS, "replies"): "#4757c4",
    (POSTGRES, "replies"): "#646a75",
    (OURS, "mixed"): "#4757c4",
    (POSTGRES, "mixed"): "#646a75",
}
"""The colour of each system's workload, in the order of drawing."""


def svg(rates: Mapping[Load, float]) -> str:
    """Draw a group of bars for each number of connections. Each has its own scale, or the first would vanish."""
    parts = ['<text x="12" y="24" font-weight="bold">Writes a second, flushed on two of three nodes</text>']
    y = _TOP
    for count in sorted({count for system, work, count in rates if (system, work) in _BARS}):
        bars = [(*bar, rates[load]) for bar in _BARS if (load := Load(*bar, count)) in rates]
        parts.append(f'<text x="12" y="{y + 13}">{count} connection{"s" * (count > 1)}</text>')
        for system, work, rate in bars:
            width, fill = round(_BAR_MAX * rate / max(rate for _, _, rate in bars)), _BARS[system, work]
            parts.append(f'<rect x="{_LEFT}" y="{y}" width="{width}" height="{_BAR_HEIGHT - 2}" fill="{fill}"/>')
            parts.append(f'<text x="{_LEFT + width + 6}" y="{y + 13}">{round(rate, -1):,.0f} {system} {work}</text>')
            y += _BAR_HEIGHT
        y += _GAP
    parts.append(f'<text x="12" y="{y + 8}" fill="#555">Each group has its own scale.</text>')
    height = y + 20
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="640" height="{height}" font-family="sans-serif"'
    return "\n".join([f'{head} font-size="13">', '<rect width="100%" height="100%" fill="#fff"/>', *parts, "</svg>\n"])
