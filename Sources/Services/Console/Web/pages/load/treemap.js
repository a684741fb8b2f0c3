// Draws a treemap of two levels. It is for the eye and the mouse: the table beside it has the same links for the keyboard.

import { fill, h } from "../../lib/dom.js";
import { visible } from "../../lib/visible.js";
import { squarify } from "./squarify.js";

/** @typedef {import("./squarify.js").Box} Box */

/**
 * @typedef {object} Tile
 * @property {number} weight
 * @property {Uint8Array | string} label
 * @property {string} amount
 * @property {string} [title]
 * @property {string} [href]
 * @property {number} [historyShare] of its area; without it, the tile is neither live data nor history
 * @property {Tile[]} [parts] the largest first; they may weigh less than the tile
 */

/** In pixels. */
const GAP = 3;
const HEAD_HEIGHT = 24;
const LABEL_WIDTH_MIN = 44;
const PART_AREA_MIN = 200;
/** A map with no more rectangles above this share is drawn flat, and leaves its room to the table. */
const FEW = { count: 4, share: 0.02 };

export class Treemap {
  #tiles = [];
  element = h("div.treemap", { "aria-hidden": "true" });

  /** @param {AbortSignal} signal */
  constructor(signal) {
    const observer = new ResizeObserver(() => this.#draw());
    observer.observe(this.element);
    signal.addEventListener("abort", () => observer.disconnect());
  }

  /** @param {Tile[]} tiles @param {boolean} isComplete whether they have their parts */
  setTiles(tiles, isComplete) {
    this.#tiles = tiles;
    const whole = tiles.reduce((sum, tile) => sum + tile.weight, 0);
    const large = tiles.flatMap((tile) => (tile.parts?.length > 0 ? tile.parts : [tile])).filter(({ weight }) => weight > whole * FEW.share);
    const isMostOfIt = large.reduce((sum, tile) => sum + tile.weight, 0) > whole / 2;
    this.element.classList.toggle("flat", isComplete && isMostOfIt && large.length <= FEW.count);
    this.#draw();
  }

  #draw() {
    const { clientWidth: width, clientHeight: height } = this.element;
    if (width === 0) return;
    const boxes = squarify(this.#tiles.map((tile) => tile.weight), { x: 0, y: 0, width: width + GAP, height: height + GAP });
    fill(this.element, this.#tiles.map((tile, index) => {
      const box = shrink(boxes[index], GAP);
      return h("div.tile", { style: position(box) }, face("tile-face", tile, box), parts(tile, box));
    }));
  }
}

/** Parts too small to see are left out; their room stays empty. @param {Tile} tile @param {Box} box */
function parts(tile, { width, height }) {
  const room = { x: GAP, y: HEAD_HEIGHT, width: width - 2 * GAP + 1, height: height - HEAD_HEIGHT - GAP + 1 };
  if (room.width < LABEL_WIDTH_MIN || room.height < HEAD_HEIGHT) return null;
  const shown = (tile.parts ?? []).filter((part) => (part.weight / tile.weight) * room.width * room.height >= PART_AREA_MIN);
  const weights = shown.map((part) => part.weight);
  const rest = weights.reduce((left, weight) => left - weight, tile.weight);
  const boxes = squarify(rest > 0 ? [...weights, rest] : weights, room).map((box) => shrink(box, 1));
  return shown.map((part, index) => face("tile-part", part, boxes[index], position(boxes[index])));
}

/** @param {string} className @param {Tile} tile @param {Box} box @param {object} [style] */
function face(className, { label, amount, title, href, historyShare }, { width, height }, style) {
  const hasLabel = width >= LABEL_WIDTH_MIN && height >= HEAD_HEIGHT;
  const colours = historyShare == null ? { "--live": "var(--line-input)" } : { "--live-share": `${(1 - historyShare) * 100}%` };
  return h("a", { class: className, href, title, style: { ...style, ...colours }, tabindex: -1 },
    hasLabel && h("span.tile-label", { class: height < 2 * HEAD_HEIGHT && "one-line" },
      h("span.clip.mono", visible(label, { bytesMax: 100 })), h("span.tile-amount", amount)));
}

const shrink = (box, gap) => ({ ...box, width: Math.max(0, box.width - gap), height: Math.max(0, box.height - gap) });
const position = ({ x, y, width, height }) => ({ left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` });
