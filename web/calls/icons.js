// The icons that only a built-in call needs, drawn like those of ui/icons.js.

import { html } from "../ui/render.js";

const SLASH = "M4 3l16 18";
const drawn = (/** @type {string} */ path) => () => html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${path}></path></svg>`;

export const hangUpIcon = drawn("M2 12.5c5.5-5.5 14.5-5.5 20 0L19.5 16 15.5 14v-2.5a12 12 0 0 0-7 0V14l-4 2z");
export const mutedIcon = drawn(`M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM5.5 11a6.5 6.5 0 0 0 13 0M12 17.5V21${SLASH}`);
export const cameraOffIcon = drawn("M3 6.5h12.5v11H3zM15.5 10.5L21 7.5v9l-5.5-3M2 3l16 18");
export const screenIcon = drawn("M3 4.5h18v12H3zM8 20h8M12 13.5V8M9.5 10.5L12 8l2.5 2.5");
export const enlargeIcon = drawn("M14 4h6v6M20 4l-6 6M10 20H4v-6M4 20l6-6");
export const shrinkIcon = drawn("M20 10h-6V4M14 10l6-6M4 14h6v6M10 14l-6 6");
export const fullScreenIcon = drawn("M4 9V4h5M15 4h5v5M20 15v5h-5M9 20H4v-5");
export const warningIcon = drawn("M12 4l9.5 16h-19zM12 10v4.5M12 17v.5");
