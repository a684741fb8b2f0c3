// Long lists in pages. The number of the page is the parameter `page` of the address.

import { h } from "./dom.js";
import { count } from "./format.js";
import { currentRoute, navigate } from "./router.js";

const PAGE_ROWS = 25;

/**
 * The rows of the present page, and a card's footer that leads to the others.
 * @template {{length: number, slice: Function}} List
 * @param {List} all
 * @returns {{rows: List, footer: HTMLElement | false}}
 */
export function paged(all) {
  const { name, params } = currentRoute();
  const last = Math.ceil(all.length / PAGE_ROWS);
  const page = Math.max(1, Math.min(parseInt(params.get("page")) || 1, last));
  const [start, end] = [(page - 1) * PAGE_ROWS, Math.min(page * PAGE_ROWS, all.length)];
  const button = (label, target) => {
    // A disabled button would lose the focus.
    const isPossible = target >= 1 && target <= last;
    const onclick = () => isPossible && navigate(name, params.with({ page: target }));
    return h("button.small", { "aria-disabled": String(!isPossible), onclick }, label);
  };
  const position = h("span.muted.grow", `${count(start + 1)}–${count(end)} of ${count(all.length)}`);
  return { rows: all.slice(start, end), footer: last > 1 && h("footer", position, button("Previous", page - 1), button("Next", page + 1)) };
}
