// SPDX-License-Identifier: Apache-2.0
// Shows the effect that a Placement or Rollout document has now.
import { PlacementCard, usePlacement } from "../models/placement.js";
import { RolloutCard, useRollouts } from "../rollouts/card.js";
import { Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";

const TARGET_COLUMNS = [
  {
    title: "Model",
    cell: ({ name, version }) => html`
      <a href=${link("models", { model: name })}>${name} v${version}</a>
    `,
  },
  {
    title: "Ready",
    cell: ({ copies }) => copies.filter(({ state, not_counted }) => state === "READY" && !not_counted).length,
  },
  { title: "Minimum", cell: ({ minimum }) => minimum },
];

function PlacementState({ name }) {
  function show(placement) {
    const targets = placement.models.filter(({ placements }) => placements.includes(name));
    const notes = placement.notes.filter((note) => note.startsWith(`Placement/${name} `));
    return html`
      <section class="card">
        <${Table}
          label="Placed models"
          columns=${TARGET_COLUMNS}
          rows=${targets.map((target, id) => ({ ...target, id }))}
          empty="It applies to no model now."
        />
      </section>
      <${PlacementCard} placement=${placement} targets=${targets} notes=${notes} />
    `;
  }
  return html`
    <${Polled} poll=${usePlacement()} show=${show} />
  `;
}

function RolloutState({ name }) {
  const show = ({ rollouts }) =>
    rollouts
      .filter(({ model }) => model === name)
      .map(
        (rollout) => html`
          <${RolloutCard} rollout=${rollout} />
        `,
      );
  return html`
    <${Polled} poll=${useRollouts()} show=${show} />
  `;
}

export function ResourceState({ resource: { kind, name } }) {
  const State = { Placement: PlacementState, Rollout: RolloutState }[kind];
  return State
    ? html`
        <${State} name=${name} />
      `
    : null;
}
