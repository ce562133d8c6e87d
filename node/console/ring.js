// The token ring, clockwise from the top. The outer band is each range's first replica.

/** @import { ClusterNode, Ring } from "./api.js" */
import { RED, colour, legend, show, svg } from "./elements.js";
import { count, percent } from "./format.js";

const RADIUS = 110;
const ALL_BANDS_WIDTH = 54;

/** @param {number} radius @param {number} from @param {number} to in turns */
function arc(radius, from, to) {
  /** @param {number} turns */
  const point = (turns) => {
    const angle = 2 * Math.PI * turns;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  const gap = Math.min(0.001, (to - from) / 8);
  const large = Number(to - from - 2 * gap > 0.5);
  return `M${point(from + gap)}A${radius} ${radius} 0 ${large} 1 ${point(to - gap)}`;
}

/** One path per node keeps large rings cheap. @param {Ring} ring @param {number} bandWidth */
function pathsByNode({ ranges }, bandWidth) {
  /** @type {Map<string, string>} */
  const paths = new Map();
  let from = Number(ranges.at(-1)?.token) / 2 ** 64 - 1;
  for (const { token, replicas } of ranges) {
    const to = Number(token) / 2 ** 64;
    for (const [band, name] of replicas.entries()) {
      paths.set(name, (paths.get(name) ?? "") + arc(RADIUS - (band + 0.5) * bandWidth, from, to));
    }
    from = to;
  }
  return paths;
}

/** @param {ClusterNode} node @param {number} index */
export function nodeColour(node, index) {
  return node.state === "down" ? RED : colour(index);
}

/** @param {Ring} ring @param {ClusterNode[]} nodes */
export function showRing(ring, nodes) {
  const bands = ring.ranges.reduce((most, range) => Math.max(most, range.replicas.length), 2);
  const bandWidth = ALL_BANDS_WIDTH / bands;
  const paths = pathsByNode(ring, bandWidth);
  const arcs = nodes.map((node, index) => svg(
    "path",
    {
      d: paths.get(node.name) ?? "",
      stroke: nodeColour(node, index),
      "stroke-width": bandWidth * (node.state === "down" ? 0.25 : 0.85),
    },
    svg("title", {}, `${node.name} is ${node.state} and owns ${percent(node.owns ?? 0)}`),
  ));
  const viewBox = `${-RADIUS} ${-RADIUS} ${2 * RADIUS} ${2 * RADIUS}`;
  show(
    "ring",
    svg("svg", { viewBox, role: "img", "aria-label": "The replicas of each token range" },
      ...arcs,
      svg("text", { class: "count", y: 3 }, count(ring.ranges.length)),
      svg("text", { y: 20 }, "ranges")),
    legend(nodes.map((node, index) => ({ label: node.name, colour: nodeColour(node, index) }))),
  );
}
