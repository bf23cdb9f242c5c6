// Makes the small picture that stands for a photo in a list of messages.

import { groundOf } from "./ground.js";
import { boxOf, isTall } from "./kinds.js";
import { encode, examine, withDecoded } from "./previews.js";

export { examine };

// The limits of a thumbnail, which keep thirty photos below 600 KB. A screenshot gets more, because its text must stay legible.
const PHOTO = { pixels: 640 * 480, bytes: 18_000 };
const DRAWING = { pixels: 840 * 600, bytes: 48_000 };
const QUALITY = 0.55;

/**
 * Makes a thumbnail from a preview. Resolves to null if the preview is small enough itself, or cannot be read.
 * @param {Blob} preview @returns {Promise<Blob | null>}
 */
export async function thumbnailOf(preview) {
  const isPhoto = preview.type === "image/jpeg";
  const { pixels, bytes } = isPhoto ? PHOTO : DRAWING;
  if (preview.size <= bytes) return null;
  /** @param {HTMLImageElement} image @param {number} width @param {number} wholeHeight */
  async function shrink(image, width, wholeHeight) {
    const whole = { Width: width, Height: wholeHeight };
    const [across, down] = boxOf(whole);
    const height = isTall(whole) ? (width * down) / across : wholeHeight;
    // WebP is smaller than JPEG, but Safari cannot write it. Its PNG of these few bytes would be a blur.
    const opaque = (isPhoto || !groundOf(image)) && (await encode(image, [1, 1], {})).type !== "image/webp";
    for (let scale = Math.min(1, Math.sqrt(pixels / (width * height))); ; ) {
      /** @type {[number, number]} */
      const size = [Math.ceil(width * scale), Math.ceil(height * scale)];
      const made = await encode(image, size, { place: [0, 0, width, height, 0, 0, ...size], opaque, quality: QUALITY });
      if (made.size <= bytes) return made;
      scale *= 0.95 * Math.sqrt(bytes / made.size);
    }
  }
  return withDecoded("img", preview, shrink).catch(() => null);
}
