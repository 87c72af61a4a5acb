// SPDX-License-Identifier: Apache-2.0
// Turns the reports of sites into the lines of graphs.
import { compareText, sum } from "../ui/format.js";

export const MINUTE_MILLIS = 60_000;

/** The lines of a graph, which is also the number of colours. */
const MAX_LINES = 6;
const OTHERS = "(others)";
const BUCKET_GROWTH = 1.02;

export const failedCount = ({ failed }) => sum(Object.values(failed), Number);
const requestCount = (entry) => entry.succeeded + failedCount(entry);

/** Returns one entry for each model in each report. */
export function entriesOf(reports) {
  return reports.flatMap(({ minute, site, region, reported_minutes, models }) =>
    models.map((model) => ({ ...model, minute, site, region, seconds: 60 * Math.max(1, reported_minutes) })),
  );
}

/** Returns a percentile of merged histograms in microseconds, or null if they are empty. */
export function percentile(histograms, share) {
  const buckets = histograms.flatMap(({ steps, counts }) => {
    let index = 0;
    return steps.map((step, i) => ({ index: (index += step), count: counts[i] }));
  });
  let remaining = Math.ceil(share * sum(buckets, ({ count }) => count));
  const bucket = buckets.sort((a, b) => a.index - b.index).find(({ count }) => (remaining -= count) <= 0);
  return bucket ? (2 * BUCKET_GROWTH ** bucket.index) / (1 + BUCKET_GROWTH) : null;
}

/** Each measure maps the entries of one line and step to a value. */
export const MEASURES = {
  requests: (entries) => sum(entries, (entry) => requestCount(entry) / entry.seconds),
  failures: (entries) => sum(entries, (entry) => failedCount(entry) / entry.seconds),
  latency: (entries) =>
    percentile(
      entries.map((entry) => entry.latency),
      0.99,
    ),
};

/** Returns the names that get a line of their own: those with the most failures, then the busiest. */
function leadingNames(entries, by) {
  const ranked = [...Map.groupBy(entries, (entry) => entry[by])]
    .map(([name, own]) => ({ name, failed: sum(own, failedCount), requests: sum(own, requestCount) }))
    .sort((a, b) => b.failed - a.failed || b.requests - a.requests);
  const shown = ranked.length > MAX_LINES ? ranked.slice(0, MAX_LINES - 1) : ranked;
  return shown.map(({ name }) => name).sort(compareText);
}

/**
 * Groups an answer by "site", "region" or "model". Returns the start of each step, and for each line the entries of
 * each step. A step without a report has null, which differs from a step without requests.
 */
export function linesOf({ from_millis, to_millis, step_minutes, reports }, by) {
  const stepMillis = step_minutes * MINUTE_MILLIS;
  const times = Array.from(
    { length: Math.ceil((to_millis - from_millis) / stepMillis) },
    (_, i) => from_millis + i * stepMillis,
  );
  const stepOf = ({ minute }) => Math.floor((minute * MINUTE_MILLIS - from_millis) / stepMillis);
  const entries = entriesOf(reports);
  const leading = leadingNames(entries, by);
  const nameOf = (item) => (leading.includes(item[by]) ? item[by] : OTHERS);
  const groups = Map.groupBy(entries, nameOf);
  const lines = [...new Set([...leading, ...groups.keys()])].map((name) => {
    const own = Map.groupBy(groups.get(name) ?? [], stepOf);
    const reported = new Set(
      reports
        .filter((report) => report.reported_minutes > 0 && (by === "model" || nameOf(report) === name))
        .map(stepOf),
    );
    return { name: name || `no ${by}`, steps: times.map((_, i) => own.get(i) ?? (reported.has(i) ? [] : null)) };
  });
  return { times, stepMillis, lines };
}
