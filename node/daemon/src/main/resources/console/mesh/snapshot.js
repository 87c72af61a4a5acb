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
    health: health(entry),
    load: status?.limit ? status.in_flight / status.limit : 0,
    memory: memory_total_bytes ? 1 - memory_free_bytes / memory_total_bytes : -1,
    servedRate: report?.served_per_second ?? 0,
    links: report?.links ?? [],
    gpus: status?.gpus ?? [],
    responseMicros: status ? Math.max(0, rttMicros) + status.queue_micros + status.service_micros : -1,
  };
}

const isOutdated = (entry) => entry.report_error !== "" && entry.report_age_millis > STALE_MILLIS;

/** Every node reports the absent nodes and their models, which are no fault of its own. */
export function ownWarnings(status) {
  const ofOthers = (status?.problems ?? []).filter(({ kind }) => /^(node-absent|site-absent|model-down)$/.test(kind));
  return (status?.warnings ?? []).filter((text) => !ofOthers.some(({ summary }) => text.includes(summary)));
}

function health({ info, report, report_error }) {
  if (info.status === "DEAD") return { text: "dead", tone: "bad", symbol: "×" };
  if (info.status === "ABSENT") return { text: "absent", tone: "bad", symbol: "×" };
  if (info.status === "LEFT") return { text: "left", tone: "muted", symbol: "–" };
  if (info.out_of_reach) return { text: "out of reach", tone: "bad", symbol: "×" };
  if (info.status === "SUSPECT") return { text: "suspect", tone: "warn", symbol: "?" };
  if (info.labels.paused) return { text: "paused", tone: "muted", symbol: "–" };
  if (info.labels.drained) return { text: "drained", tone: "muted", symbol: "–" };
  if (report_error) return { text: "no report", tone: "warn", symbol: "?" };
  if (ownWarnings(report?.status).length > 0) return { text: "warning", tone: "warn", symbol: "!" };
  return { text: "healthy", tone: "good", symbol: "" };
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
