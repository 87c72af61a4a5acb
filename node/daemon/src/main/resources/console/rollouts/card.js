// SPDX-License-Identifier: Apache-2.0
// Shows one rollout with its waves, and the operator's steps.
import { read } from "../api/client.js";
import { OperatorHint } from "../keys/view.js";
import { PlanButton } from "../policy/plan-button.js";
import { bytes } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Meter, WithCode } from "../ui/widgets.js";

const MAX_NAMED_SITES = 12;

const nameSome = (sites) =>
  sites.slice(0, MAX_NAMED_SITES).join(", ") +
  (sites.length > MAX_NAMED_SITES ? ` and ${sites.length - MAX_NAMED_SITES} more` : "");

const TONES = {
  RUNNING: "info",
  TRIAL: "info",
  COMPLETED: "good",
  PROMOTED: "good",
  REVERTED: "bad",
  WAITING: "muted",
};

const WAVE_COLUMNS = [
  {
    title: "Wave",
    cell: ({ id, sites }) => html`
      <p>${id}: ${nameSome(sites) || "all other sites"}</p>
    `,
  },
  {
    title: "State",
    cell: ({ state, skipped }) => html`
      <span class="status ${skipped ? "muted" : TONES[state]}">${skipped ? "skipped" : state.toLowerCase()}</span>
    `,
  },
  { title: "Nodes", cell: ({ nodes }) => nodes },
  { title: "Old copies", cell: ({ old_copies }) => old_copies },
  { title: "New copies", cell: ({ new_copies }) => new_copies },
  {
    title: "Outcome",
    cell: ({ outcome }) => html`
      <p>${outcome || "–"}</p>
    `,
  },
];

export const useRollouts = () => usePoll(() => read("admin/v1/rollouts"), null, MEDIUM_POLL_MILLIS);

export function RolloutBadge({ rollout: { from_version, to_version, phase, unapproved_wave } }) {
  const [tone, text] = unapproved_wave ? ["warn", "awaits approval"] : [TONES[phase], phase.toLowerCase()];
  return html`
    <span class="badge ${tone}">v${from_version} → v${to_version} ${text}</span>
  `;
}

/** `action` is approve, complete or revert. */
function RolloutButton({ model, action, text }) {
  const makePlan = () => read("admin/v1/rollouts/plan", { json: { model, action } });
  return html`
    <${PlanButton} text=${text} primary=${action === "approve"} makePlan=${makePlan} />
  `;
}

export function RolloutCard({ rollout }) {
  const { model, phase, reason, waiting_for, waves, fetches, unapproved_wave, ended_by_operator } = rollout;
  const button = (action, text) => html`
    <${RolloutButton} key=${action} model=${model} action=${action} text=${text} />
  `;
  return html`
    <section class="card" aria-label="Rollout of ${model}">
      <div class="row spread">
        <div class="row">
          <h2>
            ${"Rollout of "}
            <a href=${link("models", { model })}>${model}</a>
          </h2>
          <${RolloutBadge} rollout=${rollout} />
        </div>
        <div class="row">
          <${OperatorHint} task="steer it" />
          ${unapproved_wave > 0 && button("approve", `Approve wave ${unapproved_wave}`)}
          ${phase !== "COMPLETED" && button("complete", "Complete")}
          ${phase !== "REVERTED" && button("revert", "Revert")}
          ${phase === "REVERTED" && !ended_by_operator && button("revert", "Accept the revert")}
        </div>
      </div>
      ${
        reason &&
        html`
          <p class=${phase === "REVERTED" ? "bad" : ""}><${WithCode} text=${reason} /></p>
        `
      }
      ${
        waiting_for &&
        html`
          <p class="muted"><${WithCode} text=${"Waiting: " + waiting_for} /></p>
        `
      }
      <${Table} label="Waves" columns=${WAVE_COLUMNS} rows=${waves.map((wave, i) => ({ ...wave, id: i + 1 }))} />
      ${fetches.map(
        ({ node, bytes_done, bytes_total, bytes_per_second }) => html`
          <${Meter}
            share=${bytes_done / bytes_total}
            text="${node} has fetched ${bytes(bytes_done)} of ${bytes(bytes_total)}, at ${bytes(bytes_per_second)}/s"
          />
        `,
      )}
    </section>
  `;
}
