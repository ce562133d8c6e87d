// Line charts of the samples taken since the page was opened. Nodes keep no history.

/** @import { Activity, ClusterNode } from "./api.js" */
import { RED, colour, legend, show, svg } from "./elements.js";
import { MISSING, count, duration, time } from "./format.js";
import { nodeColour } from "./ring.js";
import { total } from "./summary.js";

/** @typedef {{atMs: number, nodes: ClusterNode[]}} Sample */
/** @typedef {{label: string, colour: string, value: (nodes: ClusterNode[]) => number | null}} Series */
/** @typedef {(value: number) => number} Scale */
/** @typedef {(value: number) => string} Format */

const WINDOW_MIN_MS = 60_000;
const WINDOW_MAX_MS = 600_000;
// Samples further apart are not joined: the page was paused, or the node did not respond.
const GAP_MS = 10_000;
const PLOT = { left: 50, right: 416, top: 10, bottom: 122 };

/** @type {Sample[]} */
let samples = [];

/** A round number, whose half is round too, at or above the value. @param {number} value */
function axisMaximum(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 3, 4, 6, 8].find((step) => step * power >= value) ?? 10);
}

/** @param {Series} series @param {Scale} x @param {Scale} y */
function line(series, x, y) {
  let path = "";
  let previousMs = 0;
  for (const { atMs, nodes } of samples) {
    const value = series.value(nodes);
    if (value !== null) path += `${atMs - previousMs > GAP_MS ? "M" : "L"}${x(atMs)} ${y(value)}h0`;
    previousMs = value === null ? 0 : atMs;
  }
  return svg("path", { d: path, stroke: series.colour });
}

/** @param {Series} series @param {Sample} sample @param {Format} format */
function reading(series, sample, format) {
  const value = series.value(sample.nodes);
  return `${series.label} ${value === null ? MISSING : format(value)}`;
}

/** @param {string} id @param {Series[]} series @param {Format} format @param {Sample} latest */
function showChart(id, series, format, latest) {
  const { left, right, top, bottom } = PLOT;
  const startMs = Math.min((samples[0] ?? latest).atMs, latest.atMs - WINDOW_MIN_MS);
  const peaks = series.map((each) => Math.max(...samples.map(({ nodes }) => each.value(nodes) ?? 0)));
  const maximum = axisMaximum(Math.max(10, ...peaks));
  /** @type {Scale} */
  const x = (atMs) => left + ((right - left) * (atMs - startMs)) / (latest.atMs - startMs);
  /** @type {Scale} */
  const y = (value) => bottom - ((bottom - top) * value) / maximum;

  const grid = [0, maximum / 2, maximum].flatMap((value) => [
    svg("line", { x1: left, x2: right, y1: y(value), y2: y(value) }),
    svg("text", { x: left - 7, y: y(value) + 4, "text-anchor": "end" }, format(value)),
  ]);
  const tooltips = samples.map((sample) => svg(
    "rect",
    { x: x(sample.atMs) - 5, y: top, width: 10, height: bottom - top },
    svg("title", {}, [time(sample.atMs), ...series.map((each) => reading(each, sample, format))].join("\n")),
  ));
  show(
    id,
    svg("svg", { viewBox: `0 0 ${right + 4} ${bottom + 24}`, "aria-hidden": "true" },
      ...grid,
      svg("text", { x: left, y: bottom + 16 }, time(startMs)),
      svg("text", { x: right, y: bottom + 16, "text-anchor": "end" }, time(latest.atMs)),
      ...series.map((each) => line(each, x, y)),
      ...tooltips),
    legend(series.map((each) => ({ colour: each.colour, label: reading(each, latest, format) }))),
  );
}

/**
 * @param {ClusterNode[]} nodes @param {"send" | "commit"} operation @param {"p50_us" | "p99_us"} quantile
 * @returns {Series[]}
 */
function latencies(nodes, operation, quantile) {
  return nodes.map((node, index) => ({
    label: node.name,
    colour: nodeColour(node, index),
    value(sampled) {
      const timing = sampled.find(({ name }) => name === node.name)?.activity?.[operation];
      return timing?.per_s ? timing[quantile] : null;
    },
  }));
}

/**
 * @param {string} label @param {string} stroke @param {(activity: Activity) => number} rate
 * @returns {Series}
 */
function clusterRate(label, stroke, rate) {
  return { label, colour: stroke, value: (nodes) => total(nodes, rate) };
}

/** Records a sample and redraws the charts. @param {ClusterNode[]} nodes */
export function showCharts(nodes) {
  // The browser's clock, because the node's may be what is wrong.
  const latest = { atMs: Date.now(), nodes };
  samples = [...samples.filter(({ atMs }) => latest.atMs - atMs < WINDOW_MAX_MS), latest];
  const rates = [
    clusterRate("sends", colour(0), (activity) => activity.send.per_s),
    clusterRate("reads", colour(1), (activity) => activity.read.per_s),
    clusterRate("writes", colour(2), (activity) => activity.write.per_s),
    clusterRate("errors", RED, (activity) => activity.errors_per_s),
  ];
  showChart("throughput", rates, count, latest);
  showChart("latency", latencies(nodes, "send", "p99_us"), duration, latest);
  showChart("commits", latencies(nodes, "commit", "p50_us"), duration, latest);
}
