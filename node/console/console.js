// Polls the node that served the page. While that fails, the last picture stays, greyed out.

/** @import { Cluster, Ring } from "./api.js" */
import { showCharts } from "./charts.js";
import { byId } from "./elements.js";
import { time } from "./format.js";
import { showRing } from "./ring.js";
import { showProblems, showSummary } from "./summary.js";
import { showTables } from "./tables.js";

const POLL_MS = 1000;
const TIMEOUT_MS = 5000;

/** @type {{version: number, ring: Ring} | undefined} */
let topology;
let paused = false;

/** Moves the token out of the address bar, where it would be seen and bookmarked. */
function storeToken() {
  const token = /^#token=(\w+)$/.exec(location.hash)?.[1];
  if (!token) return;
  sessionStorage.setItem("token", token);
  history.replaceState(null, "", location.pathname);
}

/** @param {string} path @returns {Promise<unknown>} */
async function get(path) {
  const token = sessionStorage.getItem("token");
  const response = await fetch(path, {
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  return response.json();
}

/** @param {Cluster} cluster @param {Ring} ring */
function render(cluster, ring) {
  const problems = cluster.problems.length;
  document.title = `${problems > 0 ? `(${problems}) ` : ""}${cluster.cluster} · Columba console`;
  byId("cluster").textContent = `${cluster.cluster} / ${cluster.keyspace}`;
  byId("source").textContent = `As seen by ${cluster.node} at ${time(Date.now())}`;
  byId("locked").hidden = cluster.authorized;
  byId("offline").hidden = true;
  byId("panels").hidden = false;
  showProblems(cluster);
  showSummary(cluster);
  showRing(ring, cluster.nodes);
  showCharts(cluster.nodes);
  showTables(cluster);
}

async function refresh() {
  const cluster = /** @type {Cluster} */ (await get("api/cluster"));
  if (topology?.version !== cluster.topology_version) {
    topology = { version: cluster.topology_version, ring: /** @type {Ring} */ (await get("api/ring")) };
  }
  cluster.nodes = cluster.nodes
    .filter(({ state }) => state !== "left")
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  if (!paused) render(cluster, topology.ring);
}

/** @param {unknown} error */
function showFailure(error) {
  const reason = error instanceof Error ? error.message : String(error);
  document.title = "Offline · Columba console";
  byId("offline").textContent =
    `No data from the node at ${location.host} (${reason}). Retrying; any other node serves this console too.`;
  byId("offline").hidden = false;
}

async function poll() {
  if (!paused) await refresh().catch(showFailure);
  setTimeout(() => void poll(), POLL_MS);
}

byId("pause").addEventListener("click", () => {
  paused = !paused;
  byId("pause").textContent = paused ? "Resume" : "Pause";
});
addEventListener("hashchange", storeToken);
storeToken();
void poll();
