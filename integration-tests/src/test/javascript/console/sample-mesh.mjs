// SPDX-License-Identifier: Apache-2.0
// Invented responses for a mesh that is larger and further apart than one machine can run.
const GIB = 2 ** 30;

const SITES = [
  { site: "factory", prefix: "line", millis: [0, 0], runMillis: 38 },
  { site: "frankfurt", prefix: "fra", millis: [11, 0], runMillis: 9, gpu: true },
  { site: "virginia", prefix: "iad", millis: [92, 12], runMillis: 8, gpu: true },
  { site: "warehouse", prefix: "dock", millis: [4, 21], runMillis: 55 },
];

const NO_ESTIMATE = { items: 0, cost: 0, start_millis: 0, end_millis: 0 };
const ESTIMATE = { items: 5, cost: 1.25, start_millis: 1000, end_millis: 9000 };
const UNUSED = { excluded: "", items: 0, run_seconds: 0, moved_bytes: 0, compute_cost: 0, transfer_cost: 0 };
const JOB = {
  id: "june",
  model: "detector",
  state: "RUNNING",
  outcome: "running",
  done: 3,
  items: 8,
  waiting: [],
  submitted_millis: 0,
  cost: 0.75,
  estimated_cost: 2,
  end_millis: 9000,
  sites: [
    { ...UNUSED, site: "frankfurt", alone: ESTIMATE, planned: ESTIMATE, items: 3, compute_cost: 0.75 },
    { ...UNUSED, site: "virginia", alone: NO_ESTIMATE, planned: NO_ESTIMATE, excluded: "it cannot be reached" },
  ],
};

const idOf = (index) => String(index).padStart(52, "a");

function sampleNode(index, size) {
  const { site, prefix, millis, runMillis, gpu } = SITES[index % SITES.length];
  const name = `${prefix}-${Math.floor(index / SITES.length) + 1}`;
  const inFlight = ((index * 3 + 6) % 7) + 1;
  const perSecond = inFlight * (gpu ? 31 : 7);
  const peer = index + [1, 1, size, -2][index % SITES.length];
  const links =
    peer < size
      ? [
          {
            peer: idOf(peer),
            rtt_micros: -1,
            requests_per_second: gpu ? 4 : perSecond,
          },
        ]
      : [];
  const models = ["detector", ...(gpu ? ["llama3.2-3b"] : ["minilm"])].map((model) => ({
    name: model,
    version: 1,
    manifest_id: "",
    state: "READY",
    shown_state: "ready",
  }));
  return {
    name,
    site,
    info: {
      node_id: idOf(index),
      status: index === 7 ? "SUSPECT" : "ALIVE",
      self: index === 0,
      labels: { site, tier: gpu ? "core" : "edge" },
      mesh_address: `${name}.example:7700`,
      rtt_micros: Math.hypot(...millis) * 1000 + 400,
      models,
    },
    coordinate_micros: millis.map((value) => value * 1000),
    height_micros: 200,
    report_age_millis: 400,
    report_error: "",
    health: index === 7 ? "suspect" : "healthy",
    warnings: [],
    report: {
      status: {
        version: "0.3.0",
        uptime_millis: 5e8,
        in_flight: inFlight,
        limit: 8,
        queue_micros: Math.max(0, inFlight - 3) * runMillis * 250,
        service_micros: runMillis * 1000,
        rss_bytes: 0.4 * GIB,
        cores: 4,
        warnings: [],
        gpus: gpu
          ? [
              {
                name: "NVIDIA L4",
                memory_total_bytes: 24 * GIB,
                memory_used_bytes: 9 * GIB,
                busy_percent: inFlight * 11,
              },
            ]
          : [],
      },
      inventory: { memory_total_bytes: 16 * GIB, memory_free_bytes: (13 - inFlight) * GIB },
      served_per_second: perSecond,
      forwarded_per_second: links[0]?.requests_per_second ?? 0,
      failed_per_second: 0,
      links,
      models: models.map((model) => ({
        ...model,
        failed: 0,
        requests_per_second: perSecond / 2,
        mean_micros: runMillis * 1000,
      })),
      transfers:
        index === 1
          ? [{ name: "minilm", version: 1, stage: "FETCHING", bytes_done: GIB / 4, bytes_total: GIB, peers: 3 }]
          : [],
    },
  };
}

function sampleHolder({ name, site, info, report: { status } }) {
  const excluded = site === "virginia";
  return {
    ...status,
    name,
    node_id: info.node_id,
    excluded,
    verdict: excluded ? "residencyZones [eu] exclude zone 'us'" : "slower",
    network_micros: info.self ? 0 : info.rtt_micros,
    transfer_micros: info.self ? 0 : site === "factory" ? 1100 : 5200,
    load_age_micros: 200_000,
  };
}

/** Returns the totals of a mesh whose nodes are all on one page. */
export function totalsOf(nodes) {
  const sites = [...new Set(nodes.map(({ site }) => site))].map((site) => {
    const own = nodes.filter((node) => node.site === site);
    const alive = own.filter(({ info }) => info.status === "ALIVE").length;
    const details = {
      present: alive,
      last_seen_millis: 0,
      releases: [],
      models: [],
      model_versions: 0,
      month_bytes: -1,
    };
    const state = alive === own.length ? "whole" : alive ? "degraded" : "away";
    return { site, state, nodes: own.length, alive, details };
  });
  const models = [...new Set(nodes.flatMap(({ info }) => info.models.map(({ name }) => name)))];
  const isReady = (model) =>
    nodes.some(({ info }) => info.models.some(({ name, shown_state }) => name === model && shown_state === "ready"));
  const summaryOf = (name) => ({ name, state: isReady(name) ? "ready" : "down", current_version: 1, fallbacks: [] });
  return { matching: nodes.length, sites, models, model_summaries: models.map(summaryOf) };
}

/** Adds the fields that nodes have gained since the recording. */
export function completeRecording(responses) {
  const mesh = responses["admin/v1/mesh"];
  for (const node of mesh.nodes) {
    const isAlive = node.info.status === "ALIVE";
    Object.assign(node, { health: isAlive ? "healthy" : "dead", warnings: [] });
    node.info.models.forEach((model) => (model.shown_state = isAlive ? "ready" : "away"));
  }
  mesh.totals = totalsOf(mesh.nodes);
  const history = responses["admin/v1/events"];
  const { subject, site, time_millis } = history.events.find(({ kind }) => kind === "site-away");
  history.outages = [{ level: "site", subject, site, from_millis: time_millis, to_millis: 0, ongoing: true }];
  return responses;
}

/** Returns the responses by path, for `startProxy`. */
export function sampleResponses(size) {
  const nodes = Array.from({ length: size }, (_, index) => sampleNode(index, size));
  const holders = nodes.slice(0, 5).map(sampleHolder);
  const millis = (holder) =>
    (holder.network_micros + holder.transfer_micros + holder.queue_micros + holder.service_micros) / 1000;
  const [chosen, ...others] = holders.filter((holder) => !holder.excluded).sort((a, b) => millis(a) - millis(b));
  const changes = others.map((holder) => ({
    node_id: holder.node_id,
    condition: `if the chosen node took ${(millis(holder) - millis(chosen)).toFixed(2)} ms longer`,
  }));
  return {
    "admin/v1/mesh": { nodes, sites: [], totals: totalsOf(nodes) },
    "admin/v1/jobs": { jobs: [JOB] },
    "admin/v1/explain": { router: "hot_cold", model: "detector", version: 1, chosen: chosen.node_id, holders, changes },
  };
}

/** Returns the first page of a fleet with two nodes at each site, of which every tenth is away. */
export function sampleFleet(size) {
  const sites = Array.from({ length: size }, (_, i) => {
    const alive = i % 10 ? 2 : 0;
    const details = {
      present: alive,
      last_seen_millis: alive ? 0 : 1.7e12,
      releases: ["0.6.0"],
      models: ["detector v2"],
      model_versions: 1,
      month_bytes: 1.5e9,
      monthly_cap_bytes: 1e11,
    };
    return { site: `ship-${i}`, state: alive ? "whole" : "away", nodes: 2, alive, details };
  });
  const nodes = Array.from({ length: 50 }, (_, index) => sampleNode(index, 50));
  return { nodes, sites: [], totals: { ...totalsOf(nodes), matching: 2 * size, sites } };
}
