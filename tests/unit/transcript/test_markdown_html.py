"""A message's Markdown becomes the elements that the chat shows, and no others."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from lxml import etree, html

from raftchat.transcript.markdown import Markdown

TAGS = "div p strong em s code pre a small bdi ul ol li span blockquote hr table tr th td img"
PIECES = (
    *("*", "**", "_", "~~", "`", "```", "\n", "> ", "- ", "1. ", "# ", "|", "|-|\n", " ", "a", "\\", "\0", "[", "]("),
    *(")", '"', "'", "<", ">", "<script>", "https://x.example/", "javascript:", " onclick=", "@ada", ":wave:", "&lt;"),
)


def outline(text):
    tree = html.fromstring(Markdown(["ada"], {"wave": "files/1.png"}).html(text))
    for element in tree.iter():
        element.attrib.clear()
    return html.tostring(tree, encoding=str).removeprefix("<div>").removesuffix("</div>")


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("**a _b_** ~~c~~ `<d>`", "<p><strong>a <em>b</em></strong> <s>c</s> <code>&lt;d&gt;</code></p>"),
        ("> a\nb", "<blockquote><p>a</p></blockquote><p>b</p>"),
        (
            "- [x] a\n- b",
            "<ul><li><span>☑</span><div><p>a</p></div></li><li><span>•</span><div><p>b</p></div></li></ul>",
        ),
        ("a|b\n-|-\n1|2", "<div><table><tr><th>a</th><th>b</th></tr><tr><td>1</td><td>2</td></tr></table></div>"),
        ("```py\n*a*\n```", "<pre><code>*a*</code></pre>"),
        ("[bank](https://a@evil.example/)", "<p><a>bank</a> <small><bdi>(evil.example)</bdi></small></p>"),
        ("@ada @bob :x:wave: `:wave:`", "<p><bdi>@ada</bdi> @bob :x<img> <code>:wave:</code></p>"),
    ],
)
def test_markdown_becomes_its_elements(text, shown):
    assert outline(text) == shown


@pytest.mark.slow
@settings(max_examples=300)
@given(st.lists(st.sampled_from(PIECES), max_size=25).map("".join))
def test_no_text_adds_markup_or_leaves_an_element_open(text):
    rendered = Markdown(["ada"], {"wave": "files/1.png"}).html(text)
    for element in html.fromstring(rendered).iter():
        assert element.tag in TAGS.split()
        assert set(element.attrib) <= {"class", "dir", "href", "rel", "tabindex", "src", "alt"}
        assert element.get("href", "https://").startswith("https://")
    # As XML, every element must be closed, in order.
    closed = rendered.replace("<hr>", "").replace("<tr>", "").replace(':wave:">', ':wave:"/>')
    assert etree.fromstring(closed).tag == "div"
