// Makes smaller pictures in the browser, as servers decode none. A canvas holds only pixels, so they carry no location.

import { t } from "../text/i18n.js";
import { mayMove } from "./animation.js";
import { groundOf } from "./ground.js";

const PREVIEW_PX = 1600;
const NARROW_PX = 720; // a long picture keeps so much of its short side, or its text would be lost
const LONG_PX = 16_000; // WebP holds no more
const SQUARE_PX = 256;
const QUALITY = 0.82;
const SMALL_BYTES = 256 * 1024; // a preview would save little
const ANIMATION_BYTES = 4 * 1024 * 1024; // a larger one moves only in the viewer
const VIDEO_PATIENCE_MS = 5000;

// `place`: where the source goes, as for `drawImage`.
export async function encode(source, [width, height], { place = [0, 0, width, height], opaque = false, quality = QUALITY }) {
  const canvas = Object.assign(document.createElement("canvas"), { width, height });
  Object.assign(canvas.getContext("2d"), { imageSmoothingQuality: "high" }).drawImage(source, ...place);
  // Browsers that cannot write WebP give PNG, which keeps transparency too.
  return new Promise((resolve) => canvas.toBlob(resolve, opaque ? "image/jpeg" : "image/webp", quality));
}

// Loads the blob into an <img> or <video>, which also turn it as its camera said.
export async function withDecoded(tag, blob, use) {
  const media = document.createElement(tag);
  const url = URL.createObjectURL(blob);
  try {
    await new Promise((resolve, reject) => {
      const fail = () => reject(new Error(t("This is not a picture that your browser can read.")));
      media.addEventListener(tag === "img" ? "load" : "seeked", resolve);
      media.addEventListener("error", fail);
      if (tag === "video") {
        // The very first frame is often black.
        media.addEventListener("loadedmetadata", () => (media.currentTime = Math.min(0.5, media.duration / 2)));
        Object.assign(media, { muted: true, playsInline: true, preload: "auto" });
        setTimeout(fail, VIDEO_PATIENCE_MS);
      }
      media.src = url;
    });
    return await use(media, media.naturalWidth ?? media.videoWidth, media.naturalHeight ?? media.videoHeight);
  } finally {
    media.removeAttribute("src");
    URL.revokeObjectURL(url);
  }
}

export function previewSize(width, height) {
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const scale = Math.min(1, LONG_PX / long, Math.max(PREVIEW_PX / long, NARROW_PX / short));
  return [width, height].map((side) => Math.max(1, Math.round(side * scale)));
}

async function needsPreview(blob, isLarge) {
  if (await mayMove(blob)) return blob.size > ANIMATION_BYTES;
  return !/^image\/(png|webp)$/.test(blob.type) || blob.size > SMALL_BYTES || isLarge;
}

// { Width, Height, preview: a Blob or null }; empty for what is no picture or video, or cannot be read.
export async function examine(blob) {
  const tag = { image: "img", video: "video" }[/^(image|video)\/(?!svg)/.exec(blob.type)?.[1]];
  if (!tag) return {};
  return withDecoded(tag, blob, async (media, Width, Height) => {
    if (!Width || !Height) return {};
    const size = previewSize(Width, Height);
    if (!(await needsPreview(blob, size[0] < Width))) return { Width, Height, preview: null };
    // A sticker in HEIC, or a PNG that is named like a photo, would turn black where it is transparent.
    const opaque = tag === "video" || (/jpeg|hei[cf]/.test(blob.type) && !groundOf(media));
    return { Width, Height, preview: await encode(media, size, { opaque }) };
  }).catch(() => ({}));
}

// A square for an avatar or a logo. crop: fill the square, instead of showing the whole picture.
export function square(blob, crop) {
  return withDecoded("img", blob, (image, width, height) => {
    const scale = SQUARE_PX / (crop ? Math.min(width, height) : Math.max(width, height));
    const size = [width * scale, height * scale];
    return encode(image, [SQUARE_PX, SQUARE_PX], { place: [...size.map((side) => (SQUARE_PX - side) / 2), ...size] });
  });
}
