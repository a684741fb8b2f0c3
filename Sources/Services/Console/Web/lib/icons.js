// Line icons on a grid of 16 by 16.

import { svg } from "./dom.js";

/** @param {number} x @param {number} y @param {number} radius @returns {string} */
const circle = (x, y, radius) => `M${x - radius} ${y}a${radius} ${radius} 0 1 0 ${2 * radius} 0a${radius} ${radius} 0 1 0 ${-2 * radius} 0`;

const PATHS = {
  alert: "M8 2 1.5 13.5h13zM8 6.5v3M8 11.5v.1",
  check: "m3 8.5 3.2 3.2L13 4.5",
  clock: `${circle(8, 8, 6)}M8 4.5V8l2.3 1.5`,
  close: "m4 4 8 8M12 4l-8 8",
  cluster: `${circle(8, 3.5, 2)}${circle(3.5, 12, 2)}${circle(12.5, 12, 2)}M7 5.3l-2.5 4.9M9 5.3l2.5 4.9M5.5 12h5`,
  copy: "M5.5 5.5h8v8h-8zM10.5 3V2.5h-8v8H3",
  down: "m4 6 4 4 4-4",
  download: "M8 2v8M4.5 7 8 10.5 11.5 7M2.5 13.5h11",
  edit: "m2.5 13.5.7-3.2 8-8 2.5 2.5-8 8z",
  file: "M3.5 2h5.5l3.5 3.5V14h-9zM9 2v3.5h3.5",
  folder: "M2 3.5h4l1.5 2H14V13H2z",
  help: `${circle(8, 8, 6)}M6.3 6.5a1.7 1.7 0 1 1 2.5 1.5c-.5.3-.8.6-.8 1.1M8 11.2v.1`,
  info: `${circle(8, 8, 6)}M8 7.5V11M8 5.2v.1`,
  key: `${circle(5, 11, 3)}M7.2 8.8 13.5 2.5M11.5 4.5l2 2`,
  left: "m10 4-4 4 4 4",
  load: "M2 2h12v12H2zM9 2v12M9 8h5M2 10h7",
  lock: "M3.5 7h9v7h-9zM5.5 7V4.5a2.5 2.5 0 0 1 5 0V7",
  logout: "M6.5 2.5h-4v11h4M6.5 8H14M11 5l3 3-3 3",
  moon: "M13.5 9.5a5.8 5.8 0 1 1-7-7 5 5 0 0 0 7 7",
  plus: "M8 3v10M3 8h10",
  refresh: "M13.5 8a5.5 5.5 0 1 1-1.8-4.1L13.5 5.5M13.5 2v3.5H10",
  right: "m6 4 4 4-4 4",
  search: `${circle(7, 7, 4.5)}M10.5 10.5 14 14`,
  sun: `${circle(8, 8, 2.5)}M8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7`,
  system: "M2 3h12v8H2zM5.5 14h5M8 11v3",
  trash: "M2.5 4h11M6 4V2h4v2M4 4l.5 10h7L12 4",
  user: `${circle(8, 5, 2.8)}M2.5 14a5.5 4.5 0 0 1 11 0`,
};

/** An icon is hidden from screen readers: a button without text needs an `aria-label`. @param {keyof typeof PATHS} name @returns {SVGElement} */
export function icon(name) {
  return svg("svg.icon", { viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: PATHS[name] }));
}
