// SPDX-License-Identifier: Apache-2.0
// The Upgrade view: the stage of each node on its way to a new release, and the operator's steps.
import { read } from "../api/client.js";
import { OperatorHint } from "../keys/view.js";
import { PlanButton } from "../policy/plan-button.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Copyable, Meter, WithCode } from "../ui/widgets.js";

const TONES = {
  RUNNING: "info",
  FETCHING: "info",
  READY: "info",
  SWITCHING: "info",
  PROVING: "info",
  COMPLETED: "good",
  DONE: "good",
  STOPPED: "warn",
  BLOCKED: "warn",
  FAILED: "bad",
};

const COLUMNS = [
  { title: "Node", cell: ({ name }) => name },
  { title: "Site", cell: ({ site }) => site || "–" },
  { title: "Wave", cell: ({ wave }) => wave },
  {
    title: "Stage",
    cell: ({ stage, present }) => html`
      <span class="status ${TONES[stage] ?? "muted"}">${stage.toLowerCase()}${present ? "" : " (away)"}</span>
    `,
  },
  {
    title: "Detail",
    cell: ({ detail }) => html`
      <p><${WithCode} text=${detail || "–"} /></p>
    `,
  },
];

/** Plans the step with other fields. It has no effect on another upgrade that has begun meanwhile. */
function plan({ step, step_version }, fields) {
  const changed = { ...JSON.parse(step), ...fields };
  const document = { kind: "UpgradeStep", name: "mesh", version: Number(step_version), spec: changed };
  return read("admin/v1/policy/plan", { json: { yaml: JSON.stringify(document) } });
}

/** Nobody can take this step back, so the nodes accept it only with the operator's own key. */
function Finish({ finish, finish_obstacle }) {
  const text = {
    DUE: "Every node has left release 0.6. The mesh still writes its formats, so that it can go back.",
    BLOCKED: `It cannot be finished yet: ${finish_obstacle}`,
  }[finish];
  if (!text) return null;
  return html`
    <section class="card" aria-label="Finish">
      <h2>The upgrade from release 0.6</h2>
      <p><${WithCode} text=${text} /></p>
      ${
        finish === "DUE" &&
        html`
          <p>Once you no longer need the way back, run this with the operator's key. It cannot be undone.</p>
          <${Copyable} label="command" text="rhizome upgrade finish" />
        `
      }
    </section>
  `;
}

function showUpgrade(upgrade) {
  const { phase, version, wave, waves, waiting_for, nodes, policy_version } = upgrade;
  if (phase === "NONE")
    return html`
      <p class="card empty">No upgrade is running. An operator starts one with “rhizome upgrade PACKAGE”.</p>
    `;
  const done = nodes.filter(({ stage }) => stage === "DONE" || stage === "PROVING").length;
  const stop = () => plan(upgrade, { verdict: "stop" });
  const resume = () => plan(upgrade, { verdict: undefined, attempt: Number(policy_version) + 1 });
  return html`
    <section class="card" aria-label="Upgrade">
      <div class="row spread">
        <div class="row">
          <h2>Release ${version}</h2>
          <span class="badge ${TONES[phase]}">${phase.toLowerCase()}, wave ${wave} of ${waves}</span>
        </div>
        <div class="row">
          <${OperatorHint} task="stop it" />
          ${
            phase !== "STOPPED" &&
            html`
              <${PlanButton} key="stop" text="Stop" makePlan=${stop} />
            `
          }
          ${
            (phase === "STOPPED" || phase === "FAILED") &&
            html`
              <${PlanButton} key="resume" text="Resume" makePlan=${resume} />
            `
          }
        </div>
      </div>
      <${Meter} share=${done / nodes.length} text="${done} of ${nodes.length} nodes run it" />
      ${
        waiting_for &&
        html`
          <p class="muted">Waiting: ${waiting_for}</p>
        `
      }
      <${Table} label="Nodes" columns=${COLUMNS} rows=${nodes.map((node, id) => ({ ...node, id }))} />
    </section>
  `;
}

export function UpgradeView() {
  const poll = usePoll(() => read("admin/v1/upgrade"), null, MEDIUM_POLL_MILLIS);
  return html`
    <${Heading} title="Upgrade" summary="A new release of Rhizome, node by node." poll=${poll} />
    <${Polled} poll=${poll} show=${showUpgrade} />
    <${Finish} ...${poll.data} />
  `;
}
