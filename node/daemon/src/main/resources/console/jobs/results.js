// SPDX-License-Identifier: Apache-2.0
// Shows why the items of a job failed, and the way to its results.
import { firstJobResults } from "../api/inference.js";
import { Dialog, DialogButton } from "../ui/dialog.js";
import { shellWord } from "../ui/format.js";
import { html, useEffect } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Copyable, Problem } from "../ui/widgets.js";

const MAX_ITEMS = 200;
const MAX_NAMED_ITEMS = 5;

const COLUMNS = [
  {
    title: "Reason",
    cell: ({ id }) => html`
      <p>${id}</p>
    `,
  },
  { title: "Items", cell: ({ items }) => items.length },
  {
    title: "Such as",
    cell: ({ items }) =>
      items
        .slice(0, MAX_NAMED_ITEMS)
        .map(({ id, custom_id, item }) => custom_id ?? id ?? item)
        .join(", "),
  },
];

/** An item of an OpenAI batch has its error in an object, or in the engine's response. */
const reasonOf = ({ error, response }) => error?.message ?? error ?? response?.body?.error?.message ?? "unknown";

/** A reason names the item's own row, which would give each item a group of its own. */
const groupOf = (item) => String(reasonOf(item)).replace(/(?<=^|: )(row|text|image) \d+\b/, "$1 N");

export function ResultsButton({ job }) {
  const show = (close) => html`
    <${ResultsDialog} job=${job} onClose=${close} />
  `;
  return html`
    <${DialogButton} text="Results" show=${show} />
  `;
}

function ResultsDialog({ job, onClose }) {
  const failures = useAction(() => firstJobResults(job.id, { failed_only: true }, MAX_ITEMS));
  useEffect(() => {
    if (job.failed > 0) failures.run();
  }, []);
  const rows = [...Map.groupBy(failures.data ?? [], groupOf)].map(([id, items]) => ({ id, items }));
  const tenant = job.tenant && ` To see them, enter a client's key of the tenant ${job.tenant} under Keys.`;
  return html`
    <${Dialog} title="Results of ${job.id}" closeText="Close" onClose=${onClose}>
      ${
        failures.data &&
        html`
          <h3>${job.failed > MAX_ITEMS ? `The first ${MAX_ITEMS} of ${job.failed} failed items` : "Failed items"}</h3>
          <${Table} label="Failed items" columns=${COLUMNS} rows=${rows} />
        `
      }
      <${Problem}
        error=${failures.error && { message: `The reasons are unknown: ${failures.error.message}.${tenant}` }}
      />
      <h3>To get all results</h3>
      <${Copyable} label="command" text="rhizome job results ${shellWord(job.id)}" />
    <//>
  `;
}
