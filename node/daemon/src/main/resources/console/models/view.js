// SPDX-License-Identifier: Apache-2.0
// The Models view: transfers, and each model's versions with their holders and traffic.
import { toHex, utf8 } from "../api/bytes.js";
import { controlModel } from "../api/changes.js";
import { useKeys } from "../keys/store.js";
import { OperatorHint } from "../keys/view.js";
import { NodeLink } from "../mesh/node-details.js";
import { bytes, compareText, count, latency, percent, rate, sum } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Choice, Meter, NoModels, Problem } from "../ui/widgets.js";

// EngineResidency starts the manifest id of an attached engine's model with these bytes.
const ENGINE_MARK = toHex(utf8("engine\0\0"));

const NODE_COLUMN = {
  title: "Node",
  cell: ({ node }) => html`
    <${NodeLink} node=${node} />
  `,
};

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

const HOLDER_COLUMNS = [
  NODE_COLUMN,
  { title: "Site", cell: ({ node }) => node.site || "–" },
  {
    title: "State",
    cell: ({ state }) => html`
      <span class="status ${state === "READY" ? "good" : "muted"}">${state.toLowerCase()}</span>
    `,
  },
  { title: "Requests", cell: (replica) => rate(requestRate(replica)), sortBy: requestRate },
  { title: "Mean time", cell: ({ traffic }) => latency(traffic?.mean_micros || -1) },
  { title: "Failed", cell: ({ traffic }) => traffic?.failed ?? "–" },
];

function requestRate(replica) {
  return replica.traffic?.requests_per_second ?? 0;
}

function replicasOn(node) {
  return node.info.models.map((model) => {
    const traffic = node.report?.models.find(({ name, version }) => name === model.name && version === model.version);
    return { ...model, id: node.id, node, traffic };
  });
}

export function ModelsView({ mesh }) {
  return html`
    <${Heading} title="Models" summary="Holders, versions and traffic." poll=${mesh} />
    <${Polled}
      poll=${mesh}
      show=${({ nodes }) => html`
        <${Catalogue} nodes=${nodes.filter((node) => node.up)} />
      `}
    />
  `;
}

function Catalogue({ nodes }) {
  const replicas = nodes.flatMap(replicasOn).sort((a, b) => compareText(a.name, b.name) || b.version - a.version);
  const models = [...Map.groupBy(replicas, (replica) => replica.name)];
  const transfers = nodes.flatMap((node) =>
    (node.report?.transfers ?? []).map((transfer, i) => ({ ...transfer, id: node.id + i, node })),
  );
  if (models.length === 0)
    return html`
      <${NoModels} />
    `;
  return html`
    <${OperatorHint} task="load and unload models" />
    ${
      transfers.length > 0 &&
      html`
        <section class="card">
          <h2>Transfers</h2>
          <${Table} label="Transfers" columns=${TRANSFER_COLUMNS} rows=${transfers} />
        </section>
      `
    }
    ${models.map(
      ([name, own]) => html`
        <${Model} key=${name} name=${name} replicas=${own} nodes=${nodes} />
      `,
    )}
  `;
}

function Model({ name, replicas, nodes }) {
  const versions = [...Map.groupBy(replicas, (replica) => replica.version)];
  const modelRate = sum(replicas, requestRate);
  return html`
    <section class="card model" aria-label=${name}>
      <div class="row spread">
        <h2>${name}</h2>
        <span class="row">
          <a href=${link("try", { model: name })}>Try it</a>
          <a href=${link("why", { model: name })}>Why</a>
        </span>
      </div>
      ${versions.map(
        ([version, own]) => html`
          <${Version} key=${version} replicas=${own} modelRate=${modelRate} nodes=${nodes} />
        `,
      )}
    </section>
  `;
}

function Version({ replicas, modelRate, nodes }) {
  const { operator } = useKeys();
  const [{ name, version, manifest_id }] = replicas;
  const attached = manifest_id.includes(ENGINE_MARK);
  const controllable = operator && !attached;
  const ready = new Set(replicas.filter(({ state }) => state === "READY").map(({ node }) => node));
  const targets = nodes.filter((node) => !ready.has(node));
  const share = sum(replicas, requestRate) / modelRate;
  const control = useAction(async (action, node) => {
    await controlModel(action, node.id, { name, version });
    return `${node.name} has ${action}ed ${name} v${version}.`;
  });

  function unload(node) {
    if (ready.size > 1 || confirm(`Only ${node.name} serves ${name} v${version}. Unload it?`))
      control.run("unload", node);
  }

  const actions = {
    title: "Action",
    cell: ({ node }) =>
      ready.has(node) &&
      html`
        <button aria-disabled=${control.busy} onClick=${() => unload(node)}>Unload</button>
      `,
  };
  return html`
    <div class="row">
      <span class="badge">${attached ? "attached engine" : `version ${version}`}</span>
      ${
        modelRate > 0
          ? html`
              <${Meter} share=${share} text="${percent(share)} of ${rate(modelRate)}" />
            `
          : html`
              <span class="muted">idle</span>
            `
      }
    </div>
    <${Table}
      label="Holders of version ${version}"
      columns=${controllable ? [...HOLDER_COLUMNS, actions] : HOLDER_COLUMNS}
      rows=${replicas}
    />
    ${
      controllable &&
      targets.length > 0 &&
      html`
        <${LoadControl} targets=${targets} control=${control} />
      `
    }
    ${
      (control.busy || control.data) &&
      html`
        <p class="muted" role="status">${control.data ?? "Waiting for the node…"}</p>
      `
    }
    <${Problem} error=${control.error} />
  `;
}

function LoadControl({ targets, control }) {
  const [chosen, setChosen] = useState();
  const target = targets.find(({ id }) => id === chosen) ?? targets[0];
  return html`
    <div class="controls">
      <${Choice}
        label="Load on"
        options=${targets.map(({ id, name }) => [id, name])}
        value=${target.id}
        onChoose=${setChosen}
      />
      <button aria-disabled=${control.busy} onClick=${() => control.run("load", target)}>Load</button>
    </div>
  `;
}
