// Building blocks of the page. Strings always become text nodes, so names are never parsed as HTML.

/** @import { Tone } from "./api.js" */
/** @typedef {Node | string} Content */

// No red or amber: those mean trouble.
const PALETTE = ["#5558e6", "#14b8a6", "#38a9f5", "#a96cf0", "#7cb82f", "#2b6a9e", "#d98ad6", "#7d8aa5"];
export const RED = "var(--critical)";

/** @param {number} index */
export function colour(index) {
  return PALETTE[index] ?? `hsl(${90 + ((index * 83) % 210)} 55% 55%)`;
}

/** @param {string} tag @param {string} className @param {Content[]} children */
export function html(tag, className, ...children) {
  const element = document.createElement(tag);
  element.className = className;
  element.append(...children);
  return element;
}

/**
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @param {Content[]} children
 */
export function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/** @param {string} id */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`index.html has no element #${id}`);
  return element;
}

/**
 * Unchanged content stays in place, which keeps selections and tooltips.
 * @param {string} id @param {Node[]} children
 */
export function show(id, ...children) {
  const parent = byId(id);
  const old = [...parent.childNodes];
  if (old.length !== children.length || children.some((child, i) => !old[i]?.isEqualNode(child))) {
    parent.replaceChildren(...children);
  }
}

/** @param {string} text @param {Tone} tone */
export function badge(text, tone) {
  return html("span", `badge ${tone}`, text);
}

/** Plain text, or a badge if it has a tone. @param {string} text @param {Tone} tone */
export function flagged(text, tone) {
  return tone ? badge(text, tone) : text;
}

/** @param {Content} main @param {string} detail */
export function detailed(main, detail) {
  return html("div", "", main, html("small", "", detail));
}

/** @param {string} fill */
export function dot(fill) {
  const element = html("span", "dot");
  element.style.background = fill;
  return element;
}

/** @param {{label: string, colour: string}[]} entries */
export function legend(entries) {
  return html("ul", "legend", ...entries.map((each) => html("li", "", dot(each.colour), each.label)));
}

/** A part of a meter. @param {number} fraction */
export function segment(fraction, fill = "") {
  const element = html("span", "");
  element.style.width = `${fraction * 100}%`;
  element.style.background = fill;
  return element;
}

/** @param {number} fraction @param {Tone} tone */
export function meter(fraction, tone) {
  return html("div", `meter ${tone}`, segment(fraction));
}

/** @param {string[]} headings @param {Content[][]} rows @param {string} whenEmpty */
export function table(headings, rows, whenEmpty) {
  if (rows.length === 0) return html("p", "empty", whenEmpty);
  /** @param {string} tag @param {Content[]} cells */
  const row = (tag, cells) => html("tr", "", ...cells.map((cell) => html(tag, "", cell)));
  const body = html("tbody", "", ...rows.map((cells) => row("td", cells)));
  return html("table", "", html("thead", "", row("th", headings)), body);
}
