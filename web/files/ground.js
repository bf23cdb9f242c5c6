// The ground that a picture with transparent parts needs: black lines vanish on a dark one, and white ones on a light one.

const SAMPLE_PX = 128;
const LIGHT_INK = 0.7; // of white

/**
 * Returns "" if the pixels are opaque. It goes by what borders on transparency, because a diagram's black arrows need a
 * light ground even if its boxes are filled with white.
 * @param {{ data: ArrayLike<number>, width: number }} pixels @returns {"" | "light" | "dark"}
 */
export function groundFor({ data, width }) {
  let [edges, light, isOpaque] = [0, 0, true];
  for (let at = 0; at < data.length; at += 4) {
    isOpaque &&= data[at + 3] === 255;
    for (const other of [at - 4, at - 4 * width]) {
      if (other < 0) continue;
      const [step, ink] = [Math.abs(data[at + 3] - data[other + 3]), data[at + 3] > data[other + 3] ? at : other];
      edges += step;
      light += (step * (0.3 * data[ink] + 0.6 * data[ink + 1] + 0.1 * data[ink + 2])) / 255;
    }
  }
  if (isOpaque) return "";
  return light > LIGHT_INK * edges ? "dark" : "light";
}

/** Like `groundFor`. Returns null for a picture from another node, whose pixels the page may not read. @param {HTMLImageElement} image */
export function groundOf(image) {
  const canvas = Object.assign(document.createElement("canvas"), { width: SAMPLE_PX, height: SAMPLE_PX });
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d", { willReadFrequently: true }));
  try {
    Object.assign(pen, { imageSmoothingQuality: "medium" }).drawImage(image, 0, 0, SAMPLE_PX, SAMPLE_PX);
    return groundFor(pen.getImageData(0, 0, SAMPLE_PX, SAMPLE_PX));
  } catch {
    return null;
  }
}

/** Gives a loaded picture its ground. @param {HTMLImageElement} image */
export function setGround(image) {
  const { file } = /** @type {any} */ (image.closest(".file-picture") ?? image);
  // Most drawings have dark lines.
  image.dataset.ground = groundOf(image) ?? (file?.Type === "image/jpeg" ? "" : "light");
}
