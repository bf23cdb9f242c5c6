"""Draws the README's plot: our posts and replies a second beside other systems' writes."""

from __future__ import annotations

from collections.abc import Mapping

from bench.peers.systems import Load

_LEFT, _BAR_MAX, _BAR_HEIGHT, _GAP, _TOP = 130, 320, 18, 14, 44
_COLOURS = {"posts": "#4757c4", "replies": "#8f9cf0", "inserts": "#646a75", "puts": "#b4b9c2"}


def svg(rates: Mapping[Load, float]) -> str:
    """Draw a group of bars for each number of connections. Each has its own scale, or the first would vanish."""
    parts = ['<text x="12" y="24" font-weight="bold">Writes a second, flushed on two of three nodes</text>']
    y = _TOP
    for count in sorted({count for _, work, count in rates if work in _COLOURS}):
        bars = [(*load[:2], rate) for work in _COLOURS for load, rate in rates.items() if load[1:] == (work, count)]
        parts.append(f'<text x="12" y="{y + 13}">{count} connection{"s" * (count > 1)}</text>')
        for system, work, rate in bars:
            width, fill = round(_BAR_MAX * rate / max(rate for _, _, rate in bars)), _COLOURS[work]
            parts.append(f'<rect x="{_LEFT}" y="{y}" width="{width}" height="{_BAR_HEIGHT - 2}" fill="{fill}"/>')
            parts.append(f'<text x="{_LEFT + width + 6}" y="{y + 13}">{round(rate, -1):,.0f} {system} {work}</text>')
            y += _BAR_HEIGHT
        y += _GAP
    parts.append(f'<text x="12" y="{y + 8}" fill="#555">Each group has its own scale.</text>')
    height = y + 20
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="640" height="{height}" font-family="sans-serif"'
    return "\n".join([f'{head} font-size="13">', '<rect width="100%" height="100%" fill="#fff"/>', *parts, "</svg>\n"])
