// SPDX-License-Identifier: Apache-2.0
// The Jobs view: the progress of this site's batch jobs.
import { read } from "../api/client.js";
import { dateTime } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Meter } from "../ui/widgets.js";
import { JobCosts, costOf } from "./costs.js";
import { ResultsButton } from "./results.js";

const TONES = { running: "info", done: "good", "done with failures": "warn", failed: "bad" };

const column = (title, field, cell = (job) => job[field]) => ({ title, cell, sortBy: (job) => job[field] });

const COLUMNS = [
  column("Job", "id"),
  column("Model", "model", ({ model, version }) => (version ? `${model} v${version}` : model)),
  column("Tenant", "tenant", ({ tenant }) => tenant || "–"),
  column(
    "State",
    "outcome",
    ({ outcome, waiting, late }) => html`
      <span class="status ${TONES[outcome] ?? "muted"}">${outcome}</span>
      ${
        late &&
        html`
          <span class="status bad">late</span>
        `
      }
      ${waiting.map(
        (reason) => html`
          <p class="warn">${reason}</p>
        `,
      )}
    `,
  ),
  column(
    "Progress",
    "done",
    ({ done, items }) => html`
      <${Meter} share=${done / items} text="${done} of ${items}" />
    `,
  ),
  column("Running", "running"),
  column(
    "Failed",
    "failed",
    ({ failed }) => html`
      <span class=${failed ? "bad" : ""}>${failed}</span>
    `,
  ),
  column("Cost", "cost", costOf),
  column("Priority", "priority"),
  column("Submitted", "submitted_millis", (job) => dateTime(job.submitted_millis)),
  {
    title: "",
    cell: (job) =>
      job.done > 0 &&
      html`
        <${ResultsButton} job=${job} />
      `,
  },
];

function showJobs({ jobs }) {
  if (jobs.length === 0)
    return html`
      <p class="card empty">There are no jobs to show. Start one with “rhizome job submit”.</p>
    `;
  return html`
    <section class="card">
      <${Table} label="Jobs" columns=${COLUMNS} rows=${jobs} descendingBy="Submitted" />
    </section>
    <${JobCosts} jobs=${jobs} />
  `;
}

export function JobsView() {
  const poll = usePoll(() => read("admin/v1/jobs"));
  return html`
    <${Heading}
      title="Jobs"
      summary="Batch jobs at this node's site. The jobs of tenants need a viewer's key."
      poll=${poll}
    />
    <${Polled} poll=${poll} show=${showJobs} />
  `;
}
