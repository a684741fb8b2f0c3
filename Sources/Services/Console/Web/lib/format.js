// Numbers as text. The API sends 64-bit numbers as decimal strings, and leaves out zeros. Ids, revisions and counts never pass through a float.

/** @typedef {string | number | bigint | undefined} Integer */

/** What stands in for a value that is not known. */
export const UNKNOWN = "–";

/** "1,234,567", exactly. @param {Integer} value @returns {string} */
export function count(value = 0) {
  return BigInt(typeof value === "number" ? Math.round(value) : value).toLocaleString("en-US");
}

/** "1 key", "2 keys". @param {Integer} value @param {string} one @param {string} [many] @returns {string} */
export function plural(value, one, many = `${one}s`) {
  return `${count(value)} ${count(value) === "1" ? one : many}`;
}

/** A member's or lease's id as etcdctl prints it. @param {Integer} id @param {number} [digits] leases have 16 @returns {string} */
export function hexID(id = 0, digits = 0) {
  return BigInt(id) < 0n ? `-${hexID(-BigInt(id), digits - 1)}` : BigInt(id).toString(16).padStart(digits, "0");
}

/** "1.5 MiB". @param {Integer} bytes @returns {string} */
export function size(bytes = 0) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
  let [value, unit] = [Number(bytes), 0];
  for (; value >= 1000; unit++) value /= 1024;
  return `${unit === 0 ? Math.round(value) : short(value)} ${units[unit]}`;
}

/** A measured number: "0.25", "12.5", "1,250". @param {number} value @returns {string} */
export function short(value) {
  return value.toLocaleString("en-US", { maximumFractionDigits: value < 1 ? 2 : value < 100 ? 1 : 0 });
}

/** "12%". @param {number} fraction @returns {string} */
export function percent(fraction) {
  return fraction > 0 && fraction < 0.01 ? "<1%" : `${Math.round(fraction * 100)}%`;
}

/** "0.4 ms", "1.2 s". @param {number} seconds @returns {string} */
export function latency(seconds) {
  return seconds < 1 ? `${short(seconds * 1000)} ms` : `${short(seconds)} s`;
}

/** "45 s", "3 min 20 s", "2 d 4 h". @param {Integer} seconds @returns {string} */
export function duration(seconds = 0) {
  const total = Math.max(0, Math.round(Number(seconds)));
  const parts = [[Math.floor(total / 86400), "d"], [Math.floor(total / 3600) % 24, "h"], [Math.floor(total / 60) % 60, "min"], [total % 60, "s"]];
  const first = parts.findIndex(([amount]) => amount > 0);
  if (first < 0) return "0 s";
  return parts.slice(first, first + 2).filter(([amount]) => amount > 0).map(([amount, unit]) => `${count(amount)} ${unit}`).join(" ");
}

/** The local time of day, "14:05:09". @param {number} milliseconds since 1970 @returns {string} */
export function clock(milliseconds) {
  return new Date(milliseconds).toLocaleTimeString("en-GB");
}

/** The local time with its offset, as `--at` takes it: "2026-12-21 14:05:09+01:00". @param {number} milliseconds since 1970 @returns {string} */
export function instant(milliseconds) {
  const east = -new Date(milliseconds).getTimezoneOffset() * 60_000;
  const zone = east === 0 ? "Z" : `${east < 0 ? "-" : "+"}${new Date(Math.abs(east)).toISOString().slice(11, 16)}`;
  return new Date(milliseconds + east).toISOString().slice(0, 19).replace("T", " ") + zone;
}
