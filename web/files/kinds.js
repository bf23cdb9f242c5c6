// What the page makes of a file's type, name and size. No DOM.

const PICTURE = /^image\/(png|jpeg|gif|webp|avif|bmp)\b/;
const BOX = { width: 420, height: 300, least: 48 };
const TALL_BOX = [200, 300];

// picture, video, audio, or other. SVG is "other": it can hold scripts, so servers send it only as a download.
export function kindOf({ Type = "", Preview, Thumbnail }) {
  if (PICTURE.test(Type) || ((Preview || Thumbnail) && Type.startsWith("image/"))) return "picture";
  return /^(video|audio)\//.exec(Type)?.[1] ?? "other";
}

// Whether every browser can show the file itself. Otherwise there is only its preview.
export const isCommonPicture = ({ Type }) => PICTURE.test(Type);

// Direction marks could make "gpj.exe" read as "exe.jpg".
export const shownName = ({ Name }) => Name.replace(/[\p{Bidi_Control}\p{Cc}]/gu, "\ufffd");

// [width, height] within the limits, in proportion, never enlarged.
function fitted(width, height, widthMax, heightMax) {
  const scale = Math.min(1, widthMax / width, heightMax / height);
  return [width, height].map((side) => Math.max(1, Math.round(side * scale)));
}

// A screenshot of a whole page would be a sliver. So a message shows its top, and the viewer scrolls.
export const isTall = ({ Width, Height }) => Height > 3 * Width && Width >= TALL_BOX[0];

// The place that a picture or video takes in a message. With dimensions, nothing moves when it arrives.
export function boxOf({ Width, Height }) {
  if (!Width || !Height) return [320, 200];
  if (isTall({ Width, Height })) return TALL_BOX;
  return fitted(Width, Height, BOX.width, BOX.height).map((side) => Math.max(side, BOX.least));
}
