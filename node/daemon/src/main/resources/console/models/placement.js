// SPDX-License-Identifier: Apache-2.0
// Shows what placement wants for models, what it lacks, and the moves that it plans.
import { read } from "../api/client.js";
import { count } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Notices } from "../ui/widgets.js";

const MOVE_COLUMNS = [
  { title: "Move", cell: ({ action, model, version }) => `${action.toLowerCase()} ${model} v${version}` },
  { title: "Node", cell: ({ node }) => node },
  {
    title: "When",
    cell: ({ plan_only, deferred }) => (plan_only ? "plan only" : deferred ? "once others are warm" : "now"),
  },
  {
    title: "Why",
    cell: ({ explanation }) => html`
      <p>${explanation}</p>
    `,
  },
];

/** Polls slowly, because each call surveys all nodes. */
export const usePlacement = () => usePoll(() => read("admin/v1/placement"), null, SLOW_POLL_MILLIS);

export const PlacementLinks = ({ names }) =>
  names.map(
    (name, i) => html`
      ${i > 0 && ", "}
      <a href=${link("policy", { kind: "Placement", name })}>${name}</a>
    `,
  );

function describeShortage({ name, version, missing, obstacles }) {
  const reasons = Object.entries(obstacles).map(([obstacle, nodes]) => `${obstacle} (${count(nodes, "node")})`);
  return `${name} v${version} stays ${missing} below its minimum: ${reasons.join("; ") || "there is no other node"}`;
}

/** `targets` are the placed versions to show. */
export function PlacementCard({ placement, targets, notes = [] }) {
  const moves = placement.moves.filter(({ model }) => targets.some(({ name }) => name === model));
  return html`
    <section class="card" aria-label="Placement">
      <h2>Placement</h2>
      <${Notices} texts=${targets.filter(({ missing }) => missing > 0).map(describeShortage)} />
      <${Table}
        label="Moves"
        columns=${MOVE_COLUMNS}
        rows=${moves.map((move, id) => ({ ...move, id }))}
        empty="No move is planned."
      />
      <${Notices} tone="muted" texts=${notes} />
    </section>
  `;
}
