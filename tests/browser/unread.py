"""What is unread on the cluster, and what was on screen."""

from tests.support.nodes.posting import post_all

# Notes each row that gets on screen, without the page's own arithmetic. It runs in every frame, so it must be cheap.
WATCH = """
const noted = new WeakMap();
const look = () => {
  for (const list of document.querySelectorAll(".scroll, #inbox")) {
    const view = list.closest(".scroll, .sheet").getBoundingClientRect();
    for (const row of list.getElementsByClassName("message")) {
      const id = row.getAttribute("data-id");
      if (!id || noted.get(row) === id) continue;
      const box = row.getBoundingClientRect();
      if (box.height && box.bottom > view.top && box.top < view.bottom) {
        noted.set(row, id);
        localStorage[`shown ${id}`] = 1;
      }
    }
  }
};
new MutationObserver(look).observe(document, { subtree: true, childList: true, attributes: true });
addEventListener("scroll", look, true);
(function again() { look(); requestAnimationFrame(again); })();
"""


def shown_ids(page):
    """In any tab that runs `WATCH`."""
    return {int(key.split()[1]) for key in page.evaluate("Object.keys(localStorage)") if key.startswith("shown ")}


def unread(ada):
    ids, path = [], "/me/inbox?unread=true&limit=100"
    while path:
        answer = ada("GET", path)
        ids += [item["Post"]["ID"] for item in answer.json()]
        path = answer.links.get("next", {}).get("url")
    return ids


def chatter(node, count):
    post_all(node, [("general", "somebody", f"line {number}") for number in range(count)])
