"""Pictures that compress like photos, posted through the page."""

from __future__ import annotations

from playwright.sync_api import Page, expect

from tests.support.browser.page import enter

# Noise of every scale, with some sharp edges.
_PASTE = """async ([first, count, width]) => {
  const clipboardData = new DataTransfer();
  const height = (width * 3) / 4;
  for (let n = first; n < first + count; n++) {
    let seed = 7919 * (n + 1);
    const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647;
    const pen = new OffscreenCanvas(width, height).getContext("2d");
    for (const [side, alpha] of [[4, 1], [16, 0.3], [64, 0.17], [256, 0.12], [640, 0.08]]) {
      const [layer, noise] = [new OffscreenCanvas(side, side), new ImageData(side, side)];
      for (let at = 0; at < noise.data.length; at++) noise.data[at] = at % 4 === 3 ? 255 : random() * 255;
      layer.getContext("2d").putImageData(noise, 0, 0);
      pen.globalAlpha = alpha;
      pen.drawImage(layer, 0, 0, width, width);
      pen.globalAlpha = 0.6;
      for (let k = 0; k < 12; k++) {
        pen.fillStyle = `hsl(${random() * 360} 40% ${random() * 100}%)`;
        pen.fillRect(random() * width, random() * height, (random() * width) / 6, (random() * height) / 4);
      }
    }
    const blob = await pen.canvas.convertToBlob({ type: "image/jpeg", quality: 0.95 });
    clipboardData.items.add(new File([blob], `IMG_${n}.jpg`, { type: blob.type }));
  }
  document.getElementById("message").dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
}"""


def post_photos(page: Page, count: int, *, first: int = 0, width: int = 1600) -> None:
    """Post one message with that many photos to the open room, as a guest."""
    page.evaluate(_PASTE, [first, count, width])
    expect(page.locator('[data-upload="done"]')).to_have_count(count, timeout=120_000)
    enter(page, "", "Ada")
    expect(page.locator("[data-id]").get_by_alt_text(f"IMG_{first}.jpg")).to_be_attached()
