// The parts of /api/cluster and /api/ring that the console reads. Only the type checker uses this.

export type Tone = "good" | "warning" | "critical" | "";

export interface Problem {
  severity: "warning" | "critical";
  kind: string;
  node: string | null;
  text: string;
  /** Missing from nodes of 0.2.0. */
  action?: string;
}

export interface Timing {
  per_s: number;
  p50_us: number;
  p99_us: number;
}

export interface Activity extends Record<"send" | "read" | "write" | "commit", Timing> {
  uptime_ms: number;
  rss_bytes: number;
  cpu: number;
  clients: number;
  disk_free_bytes: number;
  disk_total_bytes: number;
  errors_per_s: number;
}

export interface ClusterNode {
  name: string;
  address: string;
  datacenter: string;
  rack: string;
  state: "up" | "suspect" | "down" | "left" | "unknown";
  load_bytes: number | null;
  owns: number | null;
  version: string | null;
  clock_offset_ms: number | null;
  clock_wrong: boolean;
  disk_full: boolean;
  rebuilding: boolean;
  joining: boolean;
  leaving: boolean;
  hints: number | null;
  activity: Activity | null;
}

export interface Task {
  node: string;
  kind: string;
  state: string;
  done: number;
  total: number | null;
  left_s: number | null;
  begun_ms: number;
  ended_ms: number | null;
  error: string | null;
  text: string | null;
  waits_for: string | null;
}

/** A conversation or user. Without the token, both fields are null. */
export interface Named {
  id: string | null;
  name: string | null;
}

export interface TopEntry extends Named {
  per_s: number;
  share: number;
}

export interface SlowRequest {
  node: string;
  at_ms: number;
  type: string;
  total_us: number;
  error: string | null;
  waited_for: string | null;
  conversation: Named | null;
  user: Named | null;
  stages: { name: string; us: number }[];
}

export interface Cluster {
  cluster: string;
  keyspace: string;
  node: string;
  topology_version: number;
  authorized: boolean;
  ranges: { total: number; under_replicated: number; at_risk: number; unavailable: number };
  problems: Problem[];
  nodes: ClusterNode[];
  tasks: Task[];
  top: { conversations: TopEntry[]; users: TopEntry[] };
  slow: SlowRequest[];
}

export interface Ring {
  /** Ascending by token, a decimal 64-bit number at which the range ends. */
  ranges: { token: string; replicas: string[] }[];
}
