// SPDX-License-Identifier: Apache-2.0
// The graphs of requests, failures and latency, with outages and missing reports marked.
import { count, latency, number, timeSpan } from "../ui/format.js";
import { html, useMemo, useState } from "../ui/preact.js";
import { TimeChart } from "./chart.js";
import { linesOf, MEASURES } from "./series.js";

const MAX_GAPS = 200;
const perSecond = (value) => `${number(value)}/s`;

const GRAPHS = [
  { title: "Requests", measure: MEASURES.requests, format: perSecond, least: 0.01 },
  { title: "Failures", measure: MEASURES.failures, format: perSecond, least: 0.01 },
  { title: "Latency, 99th percentile", measure: MEASURES.latency, format: latency, least: 100 },
];

export function describeGap({ site, region, nodes, reason, from_millis, to_millis }) {
  const names = nodes.length ? ` (${nodes.join(", ")})` : "";
  return `${site || region || "Nodes without a site"}, ${timeSpan(from_millis, to_millis)}: ${reason}${names}`;
}

function graphsOf(answer, by) {
  const { lines, ...axis } = linesOf(answer, by);
  return GRAPHS.map(({ measure, ...graph }) => ({
    ...graph,
    ...axis,
    lines: lines.map(({ name, steps }) => ({ name, values: steps.map((entries) => entries && measure(entries)) })),
  }));
}

export function Graphs({ answer, by, outages }) {
  const [pointed, setPointed] = useState();
  const graphs = useMemo(() => graphsOf(answer, by), [answer, by]);
  const gaps = answer.missing.slice(-MAX_GAPS);
  const bands = [
    ...gaps.map((gap) => ({ from: gap.from_millis, to: gap.to_millis, kind: "gap", text: describeGap(gap) })),
    // An outage with an unknown start or end is a line at the other.
    ...outages.map(({ from_millis, to_millis, ongoing, subject }) => ({
      from: from_millis || to_millis,
      to: ongoing ? Infinity : to_millis || from_millis,
      kind: "outage",
      text: `${subject} was away`,
    })),
  ].filter(({ from, to }) => from < answer.to_millis && to > answer.from_millis);
  return html`
    ${
      answer.reports.length === 0
        ? html`
            <p class="card empty">There are no reports for this time. The first follows a node's first whole minute.</p>
          `
        : html`
            <div class="thirds">
              ${graphs.map(
                (graph) => html`
                  <${TimeChart} ...${graph} bands=${bands} pointed=${pointed} onPoint=${setPointed} />
                `,
              )}
            </div>
            <p class="legend">
              <span>
                <i class="outage" />
                a site or node was away
              </span>
              <span>
                <i class="gap" />
                reports are missing, so the lines lack requests
              </span>
              <span>one point for ${count(answer.step_minutes, "minute")}</span>
            </p>
          `
    }
    ${
      gaps.length > 0 &&
      html`
        <details>
          <summary>${count(answer.missing.length, "gap")} in the reports</summary>
          ${gaps.toReversed().map(
            (gap) => html`
              <p class="muted">${describeGap(gap)}</p>
            `,
          )}
        </details>
      `
    }
  `;
}
