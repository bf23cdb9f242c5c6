// Line icons on a 24 × 24 grid, in the colour of the text. They are decoration: the control carries the label.

import { isRightToLeft } from "../text/i18n.js";
import { html } from "./render.js";

const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

// A closed outline that repeats `corners`, each [degrees, radius], `times` times around the centre.
function radial(times, corners) {
  const points = Array.from({ length: times }, (_, n) =>
    corners.map(([degrees, radius]) => {
      const angle = 2 * Math.PI * (n / times + degrees / 360);
      return `${(12 + radius * Math.sin(angle)).toFixed(1)} ${(12 - radius * Math.cos(angle)).toFixed(1)}`;
    }),
  );
  return `M${points.flat().join("L")}z`;
}

const BELL = "M4.5 17h15L18 14v-4a6 6 0 0 0-12 0v4zM10 20.5h4";
const SHEET = "M6 3h8l5 5v13H6zM14 3v5h5";
const PATHS = {
  archive: "M3.5 5h17v4h-17zM5 9v10h14V9M10 13h4",
  at: `${circle(12, 12, 3.5)}M15.5 8.5V13a2.75 2.75 0 0 0 5.5 0v-1a9 9 0 1 0-4 7.5`,
  bell: BELL,
  "bell-off": `${BELL}M4 3l16 18`,
  bold: "M7 5h6a3.5 3.5 0 0 1 0 7H7zM7 12h7a3.5 3.5 0 0 1 0 7H7z",
  bookmark: "M6 4h12v16.5l-6-4.5-6 4.5z",
  bot: "M5 8h14v11H5zM12 8V4.5M9.5 12.5v2M14.5 12.5v2M2.5 12v3M21.5 12v3",
  box: "M4 4h16v16H4z",
  calendar: "M4 6h16v14H4zM4 10.5h16M8.5 3.5V7M15.5 3.5V7",
  check: "M5 12.5l5 5L19 7",
  clock: `${circle(12, 12, 9)}M12 7v5l3.5 2`,
  close: "M6 6l12 12M18 6L6 18",
  code: "M9 7l-5 5 5 5M15 7l5 5-5 5",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  down: "M7 10l5 5 5-5",
  download: "M12 4v11M7 10.5l5 5 5-5M5 20h14",
  edit: "M4 20l1-5L16 4l4 4L9 19zM13.5 6.5l4 4",
  eye: `M2.5 12C7 4.5 17 4.5 21.5 12 17 19.5 7 19.5 2.5 12z${circle(12, 12, 2.5)}`,
  file: SHEET,
  filter: "M4 7h16M7 12h10M10 17h4",
  format: "M2.5 18L8 5.5 13.5 18M4.5 14h7M21 11v7" + circle(18, 15, 3),
  forward: "M15 5l5 5-5 5M20 10h-9a7 7 0 0 0-7 7v2",
  gear: radial(8, [[-15, 7], [-9, 9.5], [9, 9.5], [15, 7]]) + circle(12, 12, 3),
  globe: `${circle(12, 12, 9)}h18M12 3q-8 9 0 18q8-9 0-18`,
  hash: "M10.5 4l-3 16M16.5 4l-3 16M5 9h15M4 15h15",
  help: `${circle(12, 12, 9)}M9.5 9.5a2.5 2.5 0 1 1 2.5 2.5v1.5M12 16.5v.5`,
  image: "M4 5h16v14H4zM4 16l5-5 7 8M15 9.5h1",
  inbox: "M3.5 13L6 5h12l2.5 8v6h-17zM3.5 13h5l1.5 2.5h4l1.5-2.5h5",
  italic: "M10 5h8M6 19h8M14 5l-4 14",
  leave: "M10 4H5v16h5M10 12h10M16 8l4 4-4 4",
  link: "M9.5 14.5l5-5M11 7l2-2a4.2 4.2 0 0 1 6 6l-2 2M13 17l-2 2a4.2 4.2 0 0 1-6-6l2-2",
  list: "M9 6.5h11M9 12h11M9 17.5h11M4 6.5h1M4 12h1M4 17.5h1",
  lock: "M5.5 11h13v9h-13zM8 11V8a4 4 0 0 1 8 0v3",
  mail: "M4 5h16v14H4zM4 7l8 6 8-6",
  menu: "M4 6.5h16M4 12h16M4 17.5h16",
  microphone: "M9 6a3 3 0 0 1 6 0v5a3 3 0 0 1-6 0zM5.5 11a6.5 6.5 0 0 0 13 0M12 17.5V21",
  more: circle(5, 12, 0.75) + circle(12, 12, 0.75) + circle(19, 12, 0.75),
  note: "M4.5 4.5h15V14L14 19.5H4.5zM14 19.5V14h5.5M8 9h8M8 12.5h3",
  pdf: `${SHEET}M10 18v-6h3a2 2 0 0 1 0 4h-3`,
  phone: "M4 4h4.5l2 5L8 11a11 11 0 0 0 5 5l2-2.5 5 2V20C11 20.5 3.5 13 4 4z",
  pin: "M8 3.5h8M9.5 3.5V10L6 15h12l-3.5-5V3.5M12 15v6",
  next: "M9 5l7 7-7 7",
  plus: "M12 5v14M5 12h14",
  previous: "M15 5l-7 7 7 7",
  quote: "M10 12H4V6h6v7q0 4-4 5M20 12h-6V6h6v7q0 4-4 5",
  poll: "M6 20v-9M12 20V4M18 20v-6M3 20h18",
  react: "M19.4 12A8.5 8.5 0 1 1 12 4.6M8 10.5v1M14 10.5v1M7.5 15.5q3.5 3 7 0M19 2v6M16 5h6",
  reply: "M9 5l-5 5 5 5M4 10h9a7 7 0 0 1 7 7v2",
  retry: "M19.5 13a7.5 7.5 0 1 1-1.5-5.5M19 3.5V8h-4.5",
  search: `${circle(10.5, 10.5, 6.5)}M15.5 15.5L20 20`,
  send: "M4 4l17 8-17 8 3-8zM7 12h6",
  server: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25h1M7.5 16.75h1",
  smile: `${circle(12, 12, 9)}M9 9.5v1M15 9.5v1M8.5 14.5q3.5 3.5 7 0`,
  star: radial(5, [[0, 9.5], [36, 4.7]]),
  struck: "M4 12h16M16.5 7c-2-3.5-9-2.5-9 1q0 1 1 2M7 17c2.5 3.5 10 2.5 9.5-2",
  table: "M4 5h16v14H4zM4 10h16M4 14.5h16M10 5v14",
  task: "M4 4h16v16H4zM8 12.5l3 3 5-6",
  text: `${SHEET}M9 13h7M9 17h5`,
  thread: "M4 4.5h16v12h-9l-4 4v-4H4zM8 9h8M8 12.5h5",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5",
  unread: `M12 6H4v13h15v-6M8 11h4M8 15h7${circle(18.5, 6.5, 2.5)}`,
  up: "M7 14l5-5 5 5",
  user: `${circle(12, 8, 4)}M5 20c1-6.5 13-6.5 14 0`,
  users: `${circle(9, 8, 3.5)}M3 19.5c.5-6.5 11.5-6.5 12 0M16 5a3.3 3.3 0 0 1 0 6M18 15q2.7 1.2 3 4.5`,
  video: "M3 6.5h12.5v11H3zM15.5 10.5L21 7.5v9l-5.5-3",
};

const DIRECTIONAL = /forward|leave|list|next|previous|reply|send/;

export const icon = (name) =>
  html`<svg class=${isRightToLeft && DIRECTIONAL.test(name) ? "icon mirrored" : "icon"} viewBox="0 0 24 24" aria-hidden="true"><path d=${PATHS[name]}></path></svg>`;
