// SPDX-License-Identifier: Apache-2.0
// Shows one version of a model with its holders, and lets an operator load and unload it.
import { command } from "../api/changes.js";
import { useKeys } from "../keys/store.js";
import { ActionButton } from "../machines/action-button.js";
import { NodeLink } from "../mesh/node-details.js";
import { latency, percent, rate, sum } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Choice, Meter, Problem } from "../ui/widgets.js";
import { isAttached, isReady, requestRate, toneOf } from "./catalogue.js";

export const NODE_COLUMN = {
  title: "Node",
  cell: ({ node }) => html`
    <${NodeLink} node=${node} />
  `,
};

function CopyState({ node, shown_state, copy }) {
  if (!node.up)
    return html`
      <span class="status bad">node is ${node.health.text}</span>
    `;
  const remark = copy?.failure || (copy?.not_counted && `not counted: ${copy.not_counted}`);
  return html`
    <span class="status ${toneOf(shown_state)}">
      ${copy?.standby && shown_state === "idle" ? "standby" : shown_state}
    </span>
    ${
      copy?.pinned &&
      html`
        ${" "}
        <span class="badge muted" title="Placement does not unload this copy.">pinned</span>
      `
    }
    ${
      remark &&
      html`
        <p class="warn">${remark}</p>
      `
    }
  `;
}

const HOLDER_COLUMNS = [
  NODE_COLUMN,
  { title: "Site", cell: ({ node }) => node.site || "–" },
  {
    title: "State",
    cell: CopyState,
  },
  { title: "Requests", cell: (replica) => rate(requestRate(replica)), sortBy: requestRate },
  { title: "Mean time", cell: ({ traffic }) => latency(traffic?.mean_micros || -1) },
  { title: "Failed", cell: ({ traffic }) => traffic?.failed ?? "–" },
];

export function Version({ replicas, current, neededCopies, modelRate, nodes }) {
  const { operator } = useKeys();
  const [{ name, version }] = replicas;
  const attached = isAttached(replicas[0]);
  const controllable = operator && !attached;
  const ready = new Set(replicas.filter(isReady).map(({ node }) => node));
  const targets = nodes.filter((node) => node.up && !node.info.labels.paused && !ready.has(node));
  const share = sum(replicas, requestRate) / modelRate;
  const [unloading, setUnloading] = useState();
  const control = useAction(async (action, node, { keeperId = "", ...overrides } = {}) => {
    setUnloading(action === "unload" && node);
    if (keeperId) await command("load", keeperId, { name, version });
    await command(action, node.id, { name, version, ...overrides });
    return `${node.name} has ${action}ed ${name} v${version}.`;
  });

  const actions = {
    title: "Action",
    cell: ({ node, shown_state }) =>
      ["ready", "idle"].includes(shown_state) &&
      html`
        <${ActionButton}
          text="Unload"
          node=${node}
          preview=${{ action: "unload", models: name, version }}
          busy=${control.busy}
          onConfirm=${(keeperId) => control.run("unload", node, { keeperId })}
        />
      `,
  };
  return html`
    <div class="row">
      <span class="badge">${attached ? "attached engine" : `version ${version}`}</span>
      ${
        current &&
        !attached &&
        html`
          <span class="badge good">current</span>
        `
      }
      ${
        neededCopies &&
        html`
          <span class="badge warn">becomes current with ${neededCopies} loaded</span>
        `
      }
      ${
        modelRate > 0
          ? html`
              <${Meter} share=${share} text="${percent(share)} of ${rate(modelRate)}" />
            `
          : html`
              <span class="muted">no requests</span>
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
    ${
      unloading &&
      control.error?.message.includes("--replace-vectors") &&
      html`
        <button class="danger" onClick=${() => control.run("unload", unloading, { replace_vectors: true })}>
          Unload, and replace the vectors
        </button>
      `
    }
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
