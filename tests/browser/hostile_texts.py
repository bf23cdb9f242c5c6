"""Messages that would run a script if the page took them for HTML."""

from __future__ import annotations

RUN = "attacked=1"
ELEMENTS = [
    "img src=x",
    "svg",
    "body",
    "video src=x",
    "iframe src=x",
    "input autofocus",
    "details open",
    "object data=x",
]
EVENTS = ["onerror", "onload", "onfocus", "ontoggle", "onpageshow", "onanimationstart"]
LINKS = ["javascript:", "JaVaScRiPt:", "data:text/html,<script>", "vbscript:", "https://x.org/javascript:"]
ATTACKS = [
    f"<script>{RUN}</script>",
    f"\"'><iframe srcdoc='<script>parent.{RUN}</script>'></iframe>",
    f"https://example.org/\"onmouseover='{RUN}'",
    f"{{{{constructor.constructor('{RUN}')()}}}}",
    f"<math><mtext></form><form><mglyph><style></math><img src onerror={RUN}>",
    f"<noscript><p title='</noscript><img src=x onerror={RUN}>'>",
    f"<template><script>{RUN}</script></template>",
    f"<a href=javascript:{RUN}>here</a>",
    f"&lt;img src=x onerror={RUN}&gt;",
    f"<img src=`x`onerror={RUN}>",
    *(
        f"<{element} {event}={quote}{RUN}{quote}>"
        for element in ELEMENTS
        for event in EVENTS
        for quote in ("", "'", '"')
    ),
    *(f"[here]({link}{RUN})" for link in LINKS),
    *(f"{link}{RUN}" for link in LINKS),
    *(
        f"<{each}>{RUN}</{each}>"
        for each in ("script", "style", "title", "xmp", "noembed", "svg><script", "math><script")
    ),
    *(f"![x]({link}{RUN})" for link in LINKS),
    *(f"`<{each} onerror={RUN}>`" for each in ("img", "svg", "video", "audio", "source", "embed", "base", "meta")),
    *(
        f"**<{each} onload={RUN}>**"
        for each in ("img", "svg", "body", "iframe", "style", "link", "frameset", "marquee")
    ),
    *(f"> <{each} onclick={RUN}>" for each in ("a", "b", "button", "label", "form", "p", "div", "area")),
]
