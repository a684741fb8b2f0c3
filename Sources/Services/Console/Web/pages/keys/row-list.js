// A list of rows of equal height, of which only those in view are elements. It is one stop for the Tab key; the arrow keys move in it.

import { h, patch } from "../../lib/dom.js";

const SPARE_ROWS = 10;

/** @template Row */
export class RowList {
  /** @type {Row[]} */
  rows = [];
  #active = 0;
  #body = h("div.rows-body", { role: "none" });

  /**
   * @param {object} options
   * @param {"tree" | "listbox"} options.role
   * @param {string} options.label
   * @param {number} options.rowHeight in pixels
   * @param {(row: Row) => string} options.identify
   * @param {(row: Row) => HTMLElement} options.draw Enter clicks the element
   * @param {(key: string, row: Row) => boolean} [options.onKey] says whether it has handled the key
   */
  constructor(options) {
    this.options = options;
    this.element = h("div.rows", {
      role: options.role, "aria-label": options.label, tabindex: 0, style: { "--row-height": `${options.rowHeight}px` },
      onscroll: () => this.draw(), onkeydown: (event) => this.#onKey(event), onfocusin: (event) => this.#onFocus(event),
    }, this.#body);
    new ResizeObserver(() => this.draw()).observe(this.element);
  }

  /** @returns {Row | undefined} */
  get activeRow() {
    return this.rows[this.#active];
  }

  /** @returns {boolean} */
  get hasFocus() {
    return this.element.contains(document.activeElement);
  }

  /** The active row stays the same, wherever it is now. @param {Row[]} rows */
  setRows(rows) {
    const { identify } = this.options;
    const active = this.rows[this.#active] && identify(this.rows[this.#active]);
    const isAtActive = (row) => row && identify(row) === active;
    const found = !active || isAtActive(rows[this.#active]) ? -1 : rows.findIndex(isAtActive);
    this.rows = rows;
    this.#active = found >= 0 ? found : Math.max(0, Math.min(this.#active, rows.length - 1));
    this.draw();
  }

  /** Makes a row the active one, and scrolls to it. @param {number} index */
  moveTo(index) {
    const { element, options: { rowHeight } } = this;
    this.#active = Math.max(0, Math.min(index, this.rows.length - 1));
    const top = this.#active * rowHeight;
    element.scrollTop = Math.min(top, Math.max(element.scrollTop, top + rowHeight - element.clientHeight));
    this.draw();
  }

  draw() {
    const { element, options: { rowHeight, draw, identify, role } } = this;
    this.#body.style.height = `${this.rows.length * rowHeight}px`;
    const first = Math.max(0, Math.floor(element.scrollTop / rowHeight) - SPARE_ROWS);
    const shown = this.rows.slice(first, first + Math.ceil(element.clientHeight / rowHeight) + 2 * SPARE_ROWS);
    this.#body.style.paddingTop = `${first * rowHeight}px`;
    patch(this.#body, shown.map((row, offset) => {
      const drawn = draw(row);
      Object.assign(drawn, { id: `${role}-row-${first + offset}`, tabIndex: -1 });
      Object.assign(drawn.dataset, { key: identify(row), index: first + offset });
      drawn.classList.toggle("active", first + offset === this.#active);
      return drawn;
    }));
    element.setAttribute("aria-activedescendant", `${role}-row-${this.#active}`);
  }

  /** A row that was clicked hands the focus to the list, since the row's element goes when it is scrolled out of view. @param {FocusEvent} event */
  #onFocus(event) {
    const row = event.target.closest("[data-index]");
    if (!row) return;
    this.#active = Number(row.dataset.index);
    this.element.focus({ preventScroll: true });
    this.draw();
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey || this.rows.length === 0) return;
    // After a click the row has the focus, and the cursor would not be drawn.
    this.element.focus({ preventScroll: true });
    const page = Math.floor(this.element.clientHeight / this.options.rowHeight);
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -Infinity, End: Infinity, Enter: 0 }[event.key];
    if (step === undefined && !this.options.onKey?.(event.key, this.rows[this.#active])) return;
    event.preventDefault();
    if (step !== undefined) this.moveTo(this.#active + step);
    if (event.key === "Enter") this.#body.querySelector(".active").click();
  }
}
