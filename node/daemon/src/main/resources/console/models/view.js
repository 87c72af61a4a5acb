// SPDX-License-Identifier: Apache-2.0
// The Models view: a list of all models that can be searched, or the page of one.
import { columnOf } from "../machines/engine-models.js";
import { RolloutBadge, useRollouts } from "../rollouts/card.js";
import { bytes, count, includesText, rate } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useEffect, useState } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Meter, NoModels, Problem, Search } from "../ui/widgets.js";
import { catalogueOf, isAttached, isReady } from "./catalogue.js";
import { ModelDetails } from "./details.js";
import { factColumns, useEngineFacts } from "./engine-facts.js";
import { PlacementCard, PlacementLinks, usePlacement } from "./placement.js";
import { NODE_COLUMN } from "./version.js";

const MAX_NAMED_MACHINES = 3;

function machinesOf({ replicas }) {
  const names = [...new Set(replicas.map(({ node }) => node.name))];
  return names.length > MAX_NAMED_MACHINES ? count(names.length, "machine") : names.join(", ");
}

function describeVersions({ replicas, current_version: current, waiting_version: waiting }) {
  if (replicas.every(isAttached) || !current) return "–";
  return `v${current}${waiting ? `, v${waiting} waits` : ""}`;
}

/** The models of engines have no versions and no placement, so they need only the columns that are `common`. */
const MODEL_COLUMNS = [
  {
    title: "Model",
    common: true,
    cell: ({ name, facts }) => html`
      <a href=${link("models", { model: name })}>${facts[0]?.own_name ?? name}</a>
    `,
    sortBy: ({ name }) => name,
  },
  {
    title: "State",
    common: true,
    cell: ({ state }) => html`
      <span class="status ${state.tone}">${state.text}</span>
    `,
    sortBy: ({ state }) => state.rank,
  },
  { title: "Machines", common: true, cell: machinesOf },
  {
    title: "Loaded on",
    common: true,
    cell: ({ replicas }) => machinesOf({ replicas: replicas.filter(isReady) }) || "–",
  },
  { title: "Current", cell: describeVersions },
  {
    title: "Ready",
    cell: ({ ready }) => ready,
    sortBy: ({ ready }) => ready,
  },
  { title: "Minimum", cell: ({ minimum }) => minimum ?? "–" },
  { title: "Pinned", cell: ({ pinned }) => pinned || "–" },
  {
    title: "Placement",
    cell: ({ placements }) =>
      placements.length
        ? html`
            <${PlacementLinks} names=${placements} />
          `
        : "–",
  },
  { title: "Requests", common: true, cell: (model) => rate(model.rate), sortBy: (model) => model.rate },
  {
    title: "Rollout",
    cell: ({ rollout }) =>
      rollout
        ? html`
            <${RolloutBadge} rollout=${rollout} />
          `
        : "–",
  },
];

const TRANSFER_COLUMNS = [
  NODE_COLUMN,
  { title: "Model", cell: ({ name, version }) => `${name} v${version}` },
  { title: "Stage", cell: ({ stage }) => stage.toLowerCase() },
  {
    title: "Progress",
    cell: ({ bytes_done, bytes_total }) => html`
      <${Meter} share=${bytes_done / bytes_total} text="${bytes(bytes_done)} of ${bytes(bytes_total)}" />
    `,
  },
  { title: "Sources", cell: ({ peers }) => count(peers, "peer") },
];

function summarise(models) {
  const states = [...Map.groupBy(models, ({ state }) => state.text)].map(([text, own]) => `${own.length} ${text}`);
  return [count(models.length, "model"), ...states].join(" · ");
}

export function ModelsView({ mesh, parameters }) {
  const placement = usePlacement();
  const rollouts = useRollouts();
  const facts = useEngineFacts(mesh.data?.nodes ?? []);
  const models = (mesh.data ? catalogueOf(mesh.data, placement.data, rollouts.data?.rollouts) : []).map((model) => ({
    ...model,
    facts: facts.get(model.name) ?? [],
  }));
  const selected = models.find(({ name }) => name === parameters.model);
  // Placement is polled slowly, but a load or an unload changes its pins at once.
  useEffect(placement.refresh, [selected?.replicas.map(({ shown_state }) => shown_state).join()]);
  const show = ({ nodes }) => html`
    <${Problem} error=${!mesh.error && (placement.error ?? rollouts.error)} />
    <${Transfers} nodes=${nodes} />
    ${
      selected
        ? html`
            <${ModelDetails} key=${selected.name} model=${selected} nodes=${nodes} placement=${placement.data} />
          `
        : html`
            <${ModelList} models=${models} placement=${placement.data} />
          `
    }
  `;
  return html`
    <${Heading} title="Models" summary=${mesh.data && summarise(models)} poll=${mesh} />
    <${Polled} poll=${mesh} show=${show} />
  `;
}

function searchTexts({ name, facts, state, placements, rollout, replicas }) {
  return [
    name,
    ...facts.map(({ own_name }) => own_name),
    state.text,
    rollout?.phase ?? "",
    ...placements,
    ...replicas.flatMap(({ node }) => [node.name, node.site]),
  ];
}

function ModelList({ models, placement }) {
  const [search, setSearch] = useState("");
  if (models.length === 0)
    return html`
      <${NoModels} />
    `;
  const stored = models.some(({ replicas }) => !replicas.every(isAttached));
  const columns = [...MODEL_COLUMNS.filter(({ common }) => common || stored), ...factColumns(models)];
  columns.push(...columnOf(models, "Falls back to", ({ fallbacks }) => fallbacks.join(", ")));
  const rows = models.filter((model) => includesText(searchTexts(model), search));
  return html`
    <section class="card">
      <${Search} label="Search models" placeholder="Model, state, node or site" value=${search} onSearch=${setSearch} />
      <${Table} label="Models" columns=${columns} rows=${rows} descendingBy="State" empty="No model matches." />
    </section>
    ${
      stored &&
      placement &&
      html`
        <${PlacementCard}
          placement=${placement}
          targets=${rows.flatMap(({ targets }) => targets)}
          notes=${placement.notes}
        />
      `
    }
  `;
}

function Transfers({ nodes }) {
  const rows = nodes.flatMap((node) =>
    (node.report?.transfers ?? []).map((transfer, i) => ({ ...transfer, id: node.id + i, node })),
  );
  if (rows.length === 0) return null;
  return html`
    <section class="card">
      <h2>Transfers</h2>
      <${Table} label="Transfers" columns=${TRANSFER_COLUMNS} rows=${rows} />
    </section>
  `;
}
