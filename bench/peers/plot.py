"""Draws the README's plot: our posts a second beside etcd's puts, by the number of connections."""

from __future__ import annotations

from collections.abc import Mapping

_LEFT, _BAR_MAX, _BAR_HEIGHT, _GROUP_HEIGHT, _TOP = 140, 350, 18, 50, 44
_COLOURS = "#4757c4", "#9aa0ab"


def svg(rates: Mapping[int, tuple[float, float]], other: str) -> str:
    """`rates`: ours and the other system's."""
    scale, height = _BAR_MAX / max(map(max, rates.values())), _TOP + len(rates) * _GROUP_HEIGHT
    parts = ['<text x="12" y="24" font-weight="bold">Writes a second, flushed on two of three nodes</text>']
    for group, (count, pair) in enumerate(rates.items()):
        y = _TOP + group * _GROUP_HEIGHT
        parts.append(f'<text x="12" y="{y + 23}">{count} connection{"s" * (count > 1)}</text>')
        for name, rate, colour in zip(("raft-chat", other), pair, _COLOURS, strict=True):
            width = round(rate * scale)
            parts.append(f'<rect x="{_LEFT}" y="{y}" width="{width}" height="{_BAR_HEIGHT - 2}" fill="{colour}"/>')
            parts.append(f'<text x="{_LEFT + width + 6}" y="{y + 13}">{round(rate, -1):,.0f} {name}</text>')
            y += _BAR_HEIGHT
    head = f'<svg xmlns="http://www.w3.org/2000/svg" width="640" height="{height}" font-family="sans-serif"'
    return "\n".join([f'{head} font-size="13">', '<rect width="100%" height="100%" fill="#fff"/>', *parts, "</svg>\n"])
