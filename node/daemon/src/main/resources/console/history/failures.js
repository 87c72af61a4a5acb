// SPDX-License-Identifier: Apache-2.0
// Lists the failed requests of a span by model and site.
import { sum, timeSpan } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { Table } from "../ui/table.js";
import { zoomLink } from "./outages.js";
import { entriesOf, failedCount, MINUTE_MILLIS } from "./series.js";

/** Returns one row for each run of consecutive steps in which a model failed at a site. */
export function findFailures({ reports, step_minutes, to_millis }) {
  const failing = entriesOf(reports).filter(failedCount);
  const runs = [];
  for (const entries of Map.groupBy(failing, ({ model, site }) => `${model}\n${site}`).values()) {
    entries.forEach((entry, i) => {
      if (i > 0 && entry.minute - entries[i - 1].minute <= step_minutes) runs.at(-1).push(entry);
      else runs.push([entry]);
    });
  }
  return runs.map((run, id) => {
    const reasons = Map.groupBy(
      run.flatMap((entry) => Object.entries(entry.failed)),
      ([reason]) => reason,
    );
    return {
      id,
      model: run[0].model,
      site: run[0].site,
      failed: sum(run, failedCount),
      reasons: [...reasons].map(
        ([reason, counts]) => `${sum(counts, ([, count]) => count)} ${reason.replaceAll("_", " ")}`,
      ),
      from: run[0].minute * MINUTE_MILLIS,
      to: Math.min(to_millis, (run.at(-1).minute + step_minutes) * MINUTE_MILLIS),
    };
  });
}

export function Failures({ answer, parameters }) {
  const columns = [
    {
      title: "Model",
      cell: ({ model }) => html`
        <strong>${model}</strong>
      `,
      sortBy: ({ model }) => model,
    },
    { title: "Entered at", cell: ({ site }) => site || "–", sortBy: ({ site }) => site },
    {
      title: "When",
      cell: ({ from, to }) => html`
        <a href=${zoomLink(parameters, from, to)}>${timeSpan(from, to)}</a>
      `,
      sortBy: ({ from }) => from,
    },
    {
      title: "Failed",
      cell: ({ reasons }) => html`
        <p class="bad">${reasons.join(", ")}</p>
      `,
      sortBy: ({ failed }) => failed,
    },
  ];
  return html`
    <section class="card" aria-label="Failed requests">
      <h2>Failed requests</h2>
      <${Table}
        label="Failed requests"
        columns=${columns}
        rows=${findFailures(answer)}
        descendingBy="Failed"
        empty="The reports of this time have no failed request."
      />
    </section>
  `;
}
