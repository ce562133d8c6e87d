// Numbers as an operator reads them: few digits and a unit.

export const MISSING = "–";
const threeDigits = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** @param {number} value */
export function count(value) {
  return value.toLocaleString("en", { maximumFractionDigits: Math.abs(value) < 10 ? 1 : 0 });
}

/** @param {number} fraction */
export function percent(fraction) {
  return `${Math.round(fraction * 100)}%`;
}

/** @param {number} value */
export function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${threeDigits.format(value / 1024 ** power)} ${units[power]}`;
}

/** @param {number} microseconds */
export function duration(microseconds) {
  const units = Object.entries({ d: 864e8, h: 36e8, min: 6e7, s: 1e6 });
  const [unit, size] = units.find((each) => Math.abs(microseconds) >= each[1]) ?? ["ms", 1e3];
  const value = microseconds / size;
  return `${Math.abs(value) < 1 ? Number(value.toFixed(2)) : count(value)} ${unit}`;
}

/** @param {number} unixMs */
export function time(unixMs) {
  return new Date(unixMs).toLocaleTimeString("en-GB");
}
