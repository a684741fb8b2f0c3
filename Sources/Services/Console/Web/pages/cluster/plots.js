// Plots of the last minutes, with a line for each member, and above them a mark for each event of the timeline.

import { h, svg } from "../../lib/dom.js";
import { clock, duration, latency, short, size } from "../../lib/format.js";
import { visible } from "../../lib/visible.js";
import { card, emptyState } from "../../lib/widgets.js";
import { nameOf } from "./model.js";
import { TONES } from "./timeline.js";

/** @typedef {import("./model.js").Sample} Sample */
/**
 * @typedef {object} Measure
 * @property {string} field of a sample
 * @property {string} title
 * @property {(value: number) => string} format
 * @property {number} least the scale reaches at least so far
 * @property {number} [base] of the round numbers on the scale
 */

const MINUTE = 60_000;
const KEPT_MILLISECONDS = 10 * MINUTE;
/** A line is not drawn across a longer time without samples. */
const GAP_MILLISECONDS = 25_000;
const COLOURS = 7;
/** While the user points at a time, the events so near to it are named. */
const NEAR_MILLISECONDS = 5000;

/** @type {Measure[]} */
const MEASURES = [
  { field: "writes", title: "Writes per second", format: short, least: 2 },
  { field: "reads", title: "Reads per second", format: short, least: 2 },
  { field: "write_seconds", title: "Mean write latency", format: latency, least: 0.001 },
  { field: "read_seconds", title: "Mean read latency", format: latency, least: 0.001 },
  { field: "sync_seconds", title: "Disk sync", format: latency, least: 0.001 },
  { field: "lag", title: "Lag in entries", format: short, least: 10 },
  { field: "db_size", title: "Database file", format: size, least: 1024, base: 2 },
  { field: "watchers", title: "Watchers", format: short, least: 2 },
];

export class Plots {
  /** @type {Sample[]} */
  samples = [];
  /** The time that the user points at in all plots. @type {number | null} */
  #pointedAt = null;
  #redraw;

  /** @param {() => void} redraw */
  constructor(redraw) {
    this.#redraw = redraw;
  }

  /** @returns {number} */
  get newestAt() {
    return this.samples.at(-1)?.at ?? 0;
  }

  /** @param {Sample[]} samples those after `newestAt` */
  add(samples) {
    const all = [...this.samples, ...samples];
    this.samples = all.filter((sample) => sample.at >= all.at(-1).at - KEPT_MILLISECONDS);
  }

  /** @param {import("./model.js").Cluster} cluster @param {import("./timeline.js").Event[]} events @returns {HTMLElement} */
  card(cluster, events) {
    const members = cluster.members.filter((member) => member.started);
    if (this.samples.length < 2) return card({ title: "Activity" }, emptyState("clock", "Collecting samples", "The plots begin in a few seconds."));
    const span = Math.ceil((this.newestAt - this.samples[0].at) / MINUTE) * MINUTE;
    const pointed = this.samples.find((sample) => sample.at === this.#pointedAt);
    const legend = members.map((member, index) => h("span.legend.clip", swatch(index), visible(nameOf(member))));
    const onkeydown = (event) => this.#step(event);
    const onblur = () => this.#point(null);
    const marks = events.filter(({ at }) => at >= this.newestAt - span && at <= this.newestAt);
    const near = marks.filter(({ at }) => Math.abs(at - pointed?.at) <= NEAR_MILLISECONDS).map(({ text }) => text);
    const note = pointed ? `At ${clock(pointed.at)}${near.length > 0 ? ": " : ""}${near.join("; ")}` : `Last ${duration(span / 1000)}`;
    return card({ title: "Activity", note: h("div.clip", note), actions: legend },
      h("div.plots", { tabindex: 0, role: "group", "aria-label": "Plots. The left and right arrow keys choose a time.", onkeydown, onblur },
        MEASURES.map((measure) => this.#plot(measure, members, span, marks, pointed))));
  }

  /**
   * @param {Measure} measure
   * @param {import("./model.js").Member[]} members
   * @param {number} span
   * @param {import("./timeline.js").Event[]} marks
   * @param {Sample} [pointed]
   * @returns {HTMLElement}
   */
  #plot(measure, members, span, marks, pointed) {
    const valueIn = (sample, member) => sample.members[member.id]?.[measure.field];
    const series = members.map((member) =>
      this.samples.map((sample) => [sample.at, valueIn(sample, member)]).filter(([, value]) => value != null));
    const top = roundUp(Math.max(measure.least, ...series.flat().map(([, value]) => value)), measure.base);
    const x = (at) => (100 - ((this.newestAt - at) / span) * 100).toFixed(2);
    const y = (value) => (100 - (value / top) * 100).toFixed(1);
    const isJoined = (points, index) => points[index]?.[0] - points[index - 1]?.[0] <= GAP_MILLISECONDS;
    const path = (points) => points.map(([at, value], index) => `${isJoined(points, index) ? "L" : "M"}${x(at)} ${y(value)}`).join("");
    const dots = (points) => points.filter((_, index) => !isJoined(points, index) && !isJoined(points, index + 1))
      .map(([at, value]) => `M${x(at)} ${y(value)}h0`).join("");
    const reading = (member, index) => {
      const value = valueIn(pointed ?? this.samples.at(-1), member);
      return value != null && h("span", swatch(index), h("span.unseen", visible(nameOf(member)), ": "), measure.format(value));
    };
    const readings = members.map(reading).filter(Boolean);
    const onpointermove = ({ currentTarget, clientX }) => {
      const { right, width } = currentTarget.getBoundingClientRect();
      const at = this.newestAt - ((right - clientX) / width) * span;
      this.#point(this.samples.reduce((best, sample) => (Math.abs(sample.at - at) < Math.abs(best.at - at) ? sample : best)).at);
    };
    const ticks = ticksOf(this.newestAt, span);
    const onpointerleave = () => this.#point(null);
    return h("figure",
      h("figcaption", measure.title),
      h("div.plot",
        h("div.scale", { "aria-hidden": "true" }, h("span", measure.format(top)), h("span", "0")),
        svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none", "aria-hidden": "true", onpointermove, onpointerleave },
          svg("path.grid", { d: `M0 0H100M0 50H100M0 100H100${ticks.map(({ at }) => `M${x(at)} 100v5`).join("")}` }),
          marks.map(({ at, severity }) => svg("path.mark", { class: TONES[severity], d: `M${x(at)} -11v6` })),
          series.map((points, index) => svg("path.line", { d: path(points), style: colour(index) })),
          series.map((points, index) => svg("path.lone", { d: dots(points), style: colour(index) })),
          pointed && svg("path.cursor", { d: `M${x(pointed.at)} -11V100` }))),
      h("div.axis", { "aria-hidden": "true" }, ticks.map(({ at, label }) => h("span", { style: { left: `${x(at)}%` } }, label))),
      h("div.readings", readings.length > 0 ? readings : pointed ? "Nothing measured then" : "Nothing measured now"));
  }

  /** @param {KeyboardEvent} event */
  #step(event) {
    const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!direction) return;
    event.preventDefault();
    const index = this.samples.findIndex((sample) => sample.at === (this.#pointedAt ?? this.newestAt));
    this.#point(this.samples[Math.max(0, index + direction)]?.at ?? null);
  }

  /** @param {number | null} at */
  #point(at) {
    if (at === this.#pointedAt) return;
    this.#pointedAt = at;
    this.#redraw();
  }
}

/** Two or three round times within a plot. @param {number} end @param {number} span @returns {{at: number, label: string}[]} */
function ticksOf(end, span) {
  const step = [0.5, 1, 2, 5].map((minutes) => minutes * MINUTE).find((step) => span / step <= 3) ?? span;
  const times = [0, 1, 2].map((back) => (Math.floor(end / step) - back) * step).filter((at) => at > end - span);
  return times.map((at) => ({ at, label: step < MINUTE ? clock(at) : clock(at).slice(0, -3) }));
}

/** The next round number, for the top of a scale. @param {number} value @param {number} [base] @returns {number} */
function roundUp(value, base = 10) {
  const power = base ** Math.floor(Math.log(value) / Math.log(base));
  return [1, 2, 4, 6, 8, 10].map((factor) => factor * power).find((round) => round >= value) ?? value;
}

/** @param {number} index @returns {Record<string, string>} */
function colour(index) {
  return { "--series": `var(--series-${index % COLOURS})` };
}

/** @param {number} index @returns {HTMLElement} */
function swatch(index) {
  return h("span.swatch", { style: colour(index) });
}
