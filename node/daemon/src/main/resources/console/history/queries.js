// SPDX-License-Identifier: Apache-2.0
// Reads the reports and events of a scope.
import { readPatiently } from "../api/client.js";
import { scopeQuery } from "./scope.js";
import { MINUTE_MILLIS } from "./series.js";

const MAX_STEPS = 150;
const MAX_EVENTS = 2000;

/** With the outages, the node also lists the returns of sites that nobody recorded. */
export const readEvents = (scope) =>
  readPatiently("admin/v1/events", { ...scopeQuery(scope), with_outages: true, limit: MAX_EVENTS });

function readSteps(query) {
  const minutes = ((query.to_millis || Date.now()) - query.from_millis) / MINUTE_MILLIS;
  return readPatiently("admin/v1/reports", { ...query, by_site: true, step_minutes: Math.ceil(minutes / MAX_STEPS) });
}

/** Narrows the span of a mesh that is younger than it, whose graphs would otherwise be a few points at the edge. */
async function readReports(scope) {
  const query = { ...scopeQuery(scope), model: scope.model };
  const answer = await readSteps(query);
  if (scope.from || answer.reports.length === 0) return answer;
  const start = Math.min(answer.reports[0].minute * MINUTE_MILLIS, ...answer.missing.map((gap) => gap.from_millis));
  return start > answer.from_millis ? readSteps({ ...query, from_millis: start }) : answer;
}

export async function readHistory(scope) {
  const [answer, { events, outages }] = await Promise.all([readReports(scope), readEvents(scope)]);
  return { answer, events, outages };
}
