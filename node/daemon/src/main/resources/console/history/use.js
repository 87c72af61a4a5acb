// SPDX-License-Identifier: Apache-2.0
// Lists the requests, tokens, failures and latency of a span by key or by tenant.
import { readPatiently } from "../api/client.js";
import { latency, sum, whole } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Choice, Problem } from "../ui/widgets.js";
import { scopeQuery } from "./scope.js";
import { failedCount, MINUTE_MILLIS, percentile } from "./series.js";

/** The fields that name a row, for each choice. */
const GROUPS = {
  key: ["tenant", "key", "key_id"],
  "key and model": ["tenant", "key", "key_id", "model"],
  tenant: ["tenant"],
  "tenant and model": ["tenant", "model"],
};
const TITLES = { tenant: "Tenant", key: "Key", key_id: "Id", model: "Model" };

const time = (micros) => latency(micros ?? -1);

const FIGURES = [
  { field: "requests", title: "Requests", format: whole },
  { field: "failed", title: "Failed", format: whole },
  { field: "input_tokens", title: "Tokens in", format: whole },
  { field: "output_tokens", title: "Tokens out", format: whole },
  { field: "p50_micros", title: "Median", format: time },
  { field: "p99_micros", title: "99th percentile", format: time },
  { field: "first_token_p99_micros", title: "First token, 99th", format: time },
];

/** Sums the keys of a report into one row for each combination of the named fields. */
function sumUse({ keys = [] }, names) {
  const entries = keys.flatMap(({ tenant, name, id, models }) =>
    models.map((model) => ({ ...model, tenant, key: name, key_id: id })),
  );
  const groups = Map.groupBy(entries, (entry) => JSON.stringify(names.map((name) => entry[name])));
  return [...groups].map(([id, own]) => {
    const micros = (field, share) => {
      const histograms = own.map((entry) => entry[field]);
      const value = percentile(histograms, share);
      return value && Math.round(value);
    };
    return {
      id,
      ...Object.fromEntries(names.map((name) => [name, own[0][name]])),
      requests: sum(own, (entry) => entry.succeeded + failedCount(entry)),
      failed: sum(own, failedCount),
      input_tokens: sum(own, (entry) => entry.input_tokens),
      output_tokens: sum(own, (entry) => entry.output_tokens),
      p50_micros: micros("latency", 0.5),
      p99_micros: micros("latency", 0.99),
      first_token_p99_micros: micros("first_token", 0.99),
    };
  });
}

/** An apostrophe keeps a spreadsheet from evaluating a name as a formula. */
const csvCell = (value) =>
  typeof value === "string" ? `"${value.replace(/^\s*[=+@-]/, "'$&").replaceAll('"', '""')}"` : (value ?? "");

function toCsv(rows, names) {
  const fields = [...names, ...FIGURES.map(({ field }) => field)];
  const lines = [fields, ...rows.map((row) => fields.map((field) => csvCell(row[field])))];
  return lines.map((cells) => `${cells.join(",")}\n`).join("");
}

export function Use({ scope }) {
  const [by, setBy] = useState("key");
  const read = () => readPatiently("admin/v1/reports", { ...scopeQuery(scope), model: scope.model, by_key: true });
  const { data, error } = usePoll(read, scope, MINUTE_MILLIS);
  // The answer for one model also has the sums that may contain it, which must show as such.
  const names = [...new Set([...GROUPS[by], ...(scope.model ? ["model"] : [])])];
  const rows = data ? sumUse(data.total, names) : [];
  const columns = [
    ...names.map((name) => ({ title: TITLES[name], cell: (row) => row[name] || "–", sortBy: (row) => row[name] })),
    ...FIGURES.map(({ field, title, format }) => ({
      title,
      cell: (row) => format(row[field]),
      sortBy: (row) => row[field] ?? -1,
    })),
  ];
  return html`
    <section class="card" aria-label="Use by app">
      <div class="row spread">
        <h2>Use by app</h2>
        <${Choice} label="Rows by" options=${Object.keys(GROUPS)} value=${by} onChoose=${setBy} />
        <a download="use.csv" href="data:text/csv,${encodeURIComponent(toCsv(rows, names))}">Download CSV</a>
      </div>
      <${Problem} error=${error} />
      ${
        data?.missing.length > 0 &&
        html`
          <p class="muted">Some reports of this time are missing, so the figures may be too low.</p>
        `
      }
      <${Table}
        label="Use by app"
        columns=${columns}
        rows=${rows}
        descendingBy="Requests"
        empty=${data ? "The reports of this time have no request." : "No figures yet."}
      />
    </section>
  `;
}
