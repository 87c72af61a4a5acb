// SPDX-License-Identifier: Apache-2.0
// Derives the values that the views show from the response of admin/v1/mesh.
import { compareText, sum } from "../ui/format.js";
import { STALE_MILLIS } from "../ui/page.js";

export function parseMesh(response) {
  const listed = response.nodes.map(parseNode);
  const nodes = listed.toSorted((a, b) => compareText(a.name, b.name));
  return {
    listed,
    nodes,
    sites: response.totals.sites,
    modelNames: response.totals.models,
    summaries: new Map((response.totals.model_summaries ?? []).map((model) => [model.name, model])),
    matching: response.totals.matching,
    siteReports: response.sites,
    byId: new Map(nodes.map((node) => [node.id, node])),
    self: nodes.find((node) => node.info.self),
    slowest: nodes.filter((node) => node.responseMicros > 0).sort((a, b) => b.responseMicros - a.responseMicros)[0],
  };
}

function parseNode(entry) {
  const { info } = entry;
  const up = info.status === "ALIVE" || info.status === "SUSPECT";
  // An old report must not appear as live traffic.
  const report = up && entry.report_age_millis >= 0 && !isOutdated(entry) ? entry.report : null;
  const status = report?.status;
  const { memory_total_bytes, memory_free_bytes } = report?.inventory ?? {};
  const rttMicros = info.self ? 0 : info.rtt_micros;
  return {
    ...entry,
    id: info.node_id,
    up,
    report,
    rttMicros,
    health: lookOf(entry.health),
    load: status?.limit ? status.in_flight / status.limit : 0,
    memory: memory_total_bytes ? 1 - memory_free_bytes / memory_total_bytes : -1,
    servedRate: report?.served_per_second ?? 0,
    links: report?.links ?? [],
    gpus: status?.gpus ?? [],
    responseMicros: status ? Math.max(0, rttMicros) + status.queue_micros + status.service_micros : -1,
  };
}

const isOutdated = (entry) => entry.report_error !== "" && entry.report_age_millis > STALE_MILLIS;

const LOOKS = [
  { tone: "good", symbol: "", texts: ["healthy"] },
  { tone: "bad", symbol: "×", texts: ["dead", "absent", "out of reach"] },
  { tone: "muted", symbol: "–", texts: ["left", "paused", "drained"] },
  { tone: "warn", symbol: "!", texts: ["warning"] },
];

/** Adds the colour and the symbol to the node's word for a health. */
function lookOf(text) {
  const { tone = "warn", symbol = "?" } = LOOKS.find(({ texts }) => texts.includes(text)) ?? {};
  return { text, tone, symbol };
}

function measuredRtt(from, to) {
  return from.info.self ? to.rttMicros : from.links.find(({ peer }) => peer === to.id)?.rtt_micros;
}

/** Returns the round trip between two nodes: measured if possible, else from their network coordinates, else -1. */
export function rttBetween(a, b) {
  const measured = [measuredRtt(a, b), measuredRtt(b, a)].filter((micros) => micros > 0);
  if (measured.length) return sum(measured, Number) / measured.length;
  if (!a.coordinate_micros.length || !b.coordinate_micros.length) return -1;
  const distance = Math.hypot(...a.coordinate_micros.map((value, i) => value - b.coordinate_micros[i]));
  return distance + a.height_micros + b.height_micros;
}
