// Nodes, top lists, tasks and slow requests. The node decides what counts as a problem; these
// tables highlight the figure that shows it.

/** @import { Cluster, ClusterNode, Named, Problem, SlowRequest, Task, Timing, Tone, TopEntry } from "./api.js" */
import { badge, colour, detailed, dot, flagged, html, legend, meter, segment, show, table } from "./elements.js";
import { MISSING, bytes, count, duration, percent, time } from "./format.js";
import { nodeColour } from "./ring.js";

/** @param {Problem[]} problems @param {string[]} kinds @returns {Tone} */
function toneOf(problems, ...kinds) {
  return problems.find(({ kind }) => kinds.includes(kind))?.severity ?? "";
}

/** @param {ClusterNode} node */
function stateBadge(node) {
  if (node.state !== "up") return badge(node.state, node.state === "down" ? "critical" : "warning");
  if (node.disk_full) return badge("disk full", "critical");
  if (node.clock_wrong) return badge("wrong clock", "critical");
  if (node.rebuilding) return badge("rebuilding", "warning");
  if (node.joining) return badge("joining", "");
  return node.leaving ? badge("leaving", "") : badge("up", "good");
}

/** @param {Timing | undefined} timing @param {Tone} tone */
function latencyCell(timing, tone) {
  if (!timing?.per_s) return flagged(MISSING, tone);
  return detailed(flagged(duration(timing.p50_us), tone), `p99 ${duration(timing.p99_us)}`);
}

/** @param {ClusterNode} node @param {Tone} tone */
function diskCell({ activity }, tone) {
  if (!activity?.disk_total_bytes) return MISSING;
  const used = 1 - activity.disk_free_bytes / activity.disk_total_bytes;
  return html("div", "", flagged(`${bytes(activity.disk_free_bytes)} free`, tone), meter(used, tone));
}

/** A node reports its offset only when it is large. @param {ClusterNode} node */
function clockText({ state, clock_offset_ms: offsetMs }) {
  if (offsetMs) return `${offsetMs > 0 ? "+" : ""}${duration(offsetMs * 1000)}`;
  return state === "up" ? "ok" : MISSING;
}

const NODE_HEADINGS = [
  "Node", "State", "Version, rack", "Owns", "Sends/s", "Send p50", "Commit p50", "Disk",
  "CPU, memory", "Clock", "Hints",
];

/** @param {ClusterNode} node @param {number} index @param {Problem[]} allProblems */
function nodeRow(node, index, allProblems) {
  const { activity } = node;
  const problems = allProblems.filter((problem) => problem.node === node.name);
  return [
    detailed(html("strong", "", dot(nodeColour(node, index)), node.name), node.address),
    detailed(stateBadge(node), activity ? duration(activity.uptime_ms * 1000) : ""),
    detailed(node.version ?? MISSING, `${node.datacenter}/${node.rack}`),
    detailed(percent(node.owns ?? 0), node.load_bytes === null ? "" : bytes(node.load_bytes)),
    activity ? count(activity.send.per_s) : MISSING,
    latencyCell(activity?.send, ""),
    latencyCell(activity?.commit, toneOf(problems, "slow_disk")),
    diskCell(node, toneOf(problems, "disk_low", "disk_full")),
    activity ? detailed(percent(activity.cpu), bytes(activity.rss_bytes)) : MISSING,
    flagged(clockText(node), toneOf(problems, "clock_skew")),
    count(node.hints ?? 0),
  ];
}

/** @param {Named | null} named */
function nameCell(named) {
  if (!named) return MISSING;
  const name = named.name ?? named.id;
  if (name === null) return html("small", "", "hidden");
  const element = html("bdi", "name", name);
  element.title = name;
  return element;
}

/** @param {TopEntry[]} entries @param {Tone} toneOfFirst */
function topTable(entries, toneOfFirst) {
  const rows = entries.map((entry, index) => {
    const tone = index === 0 ? toneOfFirst : "";
    return [nameCell(entry), count(entry.per_s), flagged(percent(entry.share), tone), meter(entry.share, tone)];
  });
  return table(["Name", "Requests/s", "Share", ""], rows, "No recent requests");
}

/** @param {Task} task */
function progressCell(task) {
  if (task.error) return detailed(badge(task.state, "critical"), task.text ?? task.error);
  if (task.ended_ms) return badge(task.state, task.state === "done" ? "good" : "");
  const fraction = task.total ? task.done / task.total : 0;
  const parts = [task.total ? percent(fraction) : task.state];
  if (task.waits_for) parts.push(`waiting for ${task.waits_for}`);
  else if (task.left_s !== null) parts.push(`${duration(task.left_s * 1e6)} left`);
  return detailed(meter(fraction, ""), parts.join(", "));
}

/** Running tasks come first, then the newest. @param {Task[]} tasks */
function tasksTable(tasks) {
  const rows = [...tasks]
    .sort((a, b) => Number(!b.ended_ms) - Number(!a.ended_ms) || b.begun_ms - a.begun_ms)
    .map((task) => [task.kind, task.node, time(task.begun_ms), progressCell(task)]);
  return table(["Task", "Node", "Started", "Progress"], rows, "No recent tasks");
}

/** @param {SlowRequest[]} requests */
function slowTable(requests) {
  const names = [...new Set(requests.flatMap(({ stages }) => stages.map(({ name }) => name)))].sort();
  const rows = requests.map((request) => {
    const stages = request.stages.map(({ name, us }) => ({
      label: `${name} ${duration(us)}`,
      colour: colour(names.indexOf(name)),
      share: us / request.total_us,
    }));
    const bar = html("div", "meter", ...stages.map((stage) => segment(stage.share, stage.colour)));
    return [
      time(request.at_ms),
      request.node,
      html("div", "", request.type, " ", request.error ? badge(request.error, "critical") : ""),
      nameCell(request.conversation),
      nameCell(request.user),
      request.waited_for ?? MISSING,
      html("strong", "", duration(request.total_us)),
      html("div", "", bar, legend(stages)),
    ];
  });
  const headings = ["Time", "Coordinator", "Request", "Conversation", "User", "Waited for", "Total", "Stages"];
  return table(headings, rows, "No slow requests");
}

/** @param {Cluster} cluster */
export function showTables({ nodes, problems, top, tasks, slow }) {
  show("nodes", table(NODE_HEADINGS, nodes.map((node, index) => nodeRow(node, index, problems)), "No nodes"));
  show("conversations", topTable(top.conversations, toneOf(problems, "hot_conversation")));
  show("users", topTable(top.users, ""));
  show("tasks", tasksTable(tasks));
  show("slow", slowTable(slow));
}
