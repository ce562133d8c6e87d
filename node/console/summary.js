// The top of the page: what is wrong, and the cluster's totals.

/** @import { Activity, Cluster, ClusterNode, Tone } from "./api.js" */
import { html, show } from "./elements.js";
import { MISSING, bytes, count, duration } from "./format.js";

/** @param {ClusterNode[]} nodes @param {(activity: Activity) => number} value */
export function total(nodes, value) {
  return nodes.reduce((sum, { activity }) => sum + (activity ? value(activity) : 0), 0);
}

/** @param {Cluster} cluster */
export function showProblems({ problems }) {
  const banners = ["critical", "warning"]
    .flatMap((severity) => problems.filter((problem) => problem.severity === severity))
    .map(({ severity, text, action }) => html("li", severity, html("strong", "", text), action ?? ""));
  if (banners.length === 0) banners.push(html("li", "good", html("strong", "", "No problems detected")));
  show("problems", ...banners);
}

/** @param {string} label @param {string} value @param {string} detail @param {Tone} tone */
function tile(label, value, detail, tone = "") {
  const figure = html("dd", tone, html("strong", "", value), html("small", "", detail));
  return html("div", "", html("dt", "", label), figure);
}

/** @param {Cluster["ranges"]} ranges */
function rangesTile(ranges) {
  if (ranges.unavailable > 0) {
    return tile("Unavailable ranges", count(ranges.unavailable), `of ${count(ranges.total)}`, "critical");
  }
  const detail = `of ${count(ranges.total)}; quorum at risk in ${count(ranges.at_risk)}`;
  const tone = ranges.under_replicated > 0 ? "warning" : "";
  return tile("Under-replicated ranges", count(ranges.under_replicated), detail, tone);
}

/** @param {Cluster} cluster */
export function showSummary({ nodes, ranges }) {
  const live = nodes.filter(({ state }) => state === "up").length;
  const clients = total(nodes, (activity) => activity.clients);
  const sends = total(nodes, (activity) => activity.send.per_s);
  const reads = total(nodes, (activity) => activity.read.per_s);
  const errors = total(nodes, (activity) => activity.errors_per_s);
  const free = total(nodes, (activity) => activity.disk_free_bytes);
  const stored = nodes.reduce((sum, node) => sum + (node.load_bytes ?? 0), 0);
  const p99 = Math.max(...nodes.map(({ activity }) => activity?.send.p99_us ?? 0));
  show(
    "summary",
    tile("Live nodes", `${live} of ${nodes.length}`, `${count(clients)} client connections`,
      live < nodes.length ? "critical" : "good"),
    rangesTile(ranges),
    tile("Sends per second", count(sends), `and ${count(reads)} reads`),
    tile("Send latency", sends > 0 ? duration(p99) : MISSING, "p99 on the slowest node"),
    tile("Errors per second", count(errors), "on all nodes", errors > 0 ? "critical" : ""),
    tile("Stored", bytes(stored), `${bytes(free)} free`),
  );
}
