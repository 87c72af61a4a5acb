// SPDX-License-Identifier: Apache-2.0
// Counts the requests of a span by model, with those that a model answered as a fallback.
import { count, latency, sum, whole } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { Table } from "../ui/table.js";
import { failedCount } from "./series.js";

const describeFallbacks = ({ in_place_of = {} }) =>
  Object.entries(in_place_of)
    .map(([asked, requests]) => `${whole(requests)} for ${asked}`)
    .join(", ");

const figure = (title, valueOf, format = whole) => ({ title, sortBy: valueOf, cell: (row) => format(valueOf(row)) });

const COLUMNS = [
  { title: "Model", cell: ({ model }) => model, sortBy: ({ model }) => model },
  figure("Served", ({ succeeded }) => succeeded),
  figure("Failed", failedCount),
  figure("99th percentile", (row) => row.latency?.p99_micros || -1, latency),
];
const FALLBACK_COLUMN = { title: "As a fallback", cell: (row) => describeFallbacks(row) || "–" };

export function Totals({ answer }) {
  const models = answer.total?.models ?? [];
  const served = sum(models, ({ succeeded }) => succeeded);
  return html`
    <section class="card" aria-label="Requests by model">
      <h2>${whole(served)} served, ${count(sum(models, failedCount), "failure")}</h2>
      <${Table}
        label="Requests by model"
        columns=${models.some(describeFallbacks) ? [...COLUMNS, FALLBACK_COLUMN] : COLUMNS}
        rows=${models.map((row) => ({ ...row, id: row.model }))}
        descendingBy="Served"
        empty="The reports of this time have no request."
      />
    </section>
  `;
}
